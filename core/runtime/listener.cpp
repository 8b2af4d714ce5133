#include "core/runtime/listener.hpp"

#include <algorithm>
#include <boost/asio/ip/v6_only.hpp>

namespace conductor {

namespace ip = boost::asio::ip;
using boost::system::error_code;
using ip::tcp;

tcp::endpoint preferred(const Endpoints& endpoints) {
    const auto four =
        std::ranges::find_if(endpoints, [](const auto& endpoint) { return endpoint.address().is_v4(); });
    return four == endpoints.end() ? endpoints.front() : *four;
}

error_code listen_at(tcp::acceptor& acceptor, tcp::endpoint place) {
    error_code error;
    if (place.address().is_unspecified()) {
        acceptor.open(tcp::v6(), error);
        place = {error ? tcp::v4() : tcp::v6(), place.port()};  // a kernel may lack IPv6
    }
    if (!acceptor.is_open()) acceptor.open(place.protocol(), error);
    if (error) return error;
    if (place.address().is_unspecified() && place.address().is_v6())
        acceptor.set_option(ip::v6_only{false}, error);
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address{true}, error);
    if (!error) acceptor.bind(place, error);
    if (!error) acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
    if (error_code ignored; error) acceptor.close(ignored);  // the caller may try again
    return error;
}

void open_outgoing(tcp::socket& caller, const tcp::endpoint& to) {
    error_code ignored;
    caller.open(to.protocol(), ignored);
    caller.set_option(tcp::socket::reuse_address{true}, ignored);
}

ip::address plain(const ip::address& address) {
    if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
    return ip::make_address_v4(ip::v4_mapped, address.to_v6());
}

}  // namespace conductor
