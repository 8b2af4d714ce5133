// Tells from its text whether an address leads to the caller's own host. Any thread.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <string>
#include <string_view>

#include "core/lib/base/text.hpp"

namespace conductor {

/// A name such as 127.example.org may resolve to any host, so only an address and `localhost` count.
[[nodiscard]] inline bool is_loopback_host(std::string_view host) {
    boost::system::error_code is_name;
    const auto address = boost::asio::ip::make_address(std::string{text::trim(host, "[]")}, is_name);
    return is_name ? host == "localhost" : address.is_loopback();
}

/// The same for `HOST:PORT`.
[[nodiscard]] inline bool is_loopback_address(std::string_view address) {
    return is_loopback_host(address.substr(0, address.rfind(':')));
}

}  // namespace conductor
