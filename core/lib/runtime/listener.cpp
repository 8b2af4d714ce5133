#include "core/lib/runtime/listener.hpp"

#include <algorithm>
#include <boost/asio/ip/v6_only.hpp>

#include "core/lib/resources/resources.hpp"

namespace conductor {

namespace ip = boost::asio::ip;
using boost::system::error_code;
using ip::tcp;

tcp::endpoint preferred(const Endpoints& endpoints) {
    const auto ipv4 =
        std::ranges::find_if(endpoints, [](const auto& endpoint) { return endpoint.address().is_v4(); });
    return ipv4 == endpoints.end() ? endpoints.front() : *ipv4;
}

error_code listen_at(tcp::acceptor& acceptor, tcp::endpoint endpoint) {
    error_code error;
    if (endpoint.address().is_unspecified()) {
        acceptor.open(tcp::v6(), error);
        endpoint = {error ? tcp::v4() : tcp::v6(), endpoint.port()};  // a kernel may lack IPv6
    }
    if (!acceptor.is_open()) acceptor.open(endpoint.protocol(), error);
    if (error) return error;
    if (endpoint.address().is_unspecified() && endpoint.address().is_v6())
        acceptor.set_option(ip::v6_only{false}, error);
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address{true}, error);
    if (!error) acceptor.bind(endpoint, error);
    if (!error) acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
    if (error_code ignored; error) acceptor.close(ignored);  // the caller may try again
    return error;
}

void open_outgoing(tcp::socket& socket, const tcp::endpoint& to) {
    error_code error;
    socket.open(to.protocol(), error);
    if (free_spare_descriptors(error.value())) socket.open(to.protocol(), error);
    socket.set_option(tcp::socket::reuse_address{true}, error);
}

ip::address unmap_ipv4(const ip::address& address) {
    if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
    return ip::make_address_v4(ip::v4_mapped, address.to_v6());
}

}  // namespace conductor
