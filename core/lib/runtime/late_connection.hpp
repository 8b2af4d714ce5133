// The check that a name still leads to the server with which a slow connection has ended up.
#pragma once

#include <algorithm>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/resolver.hpp"

namespace conductor {

/// A container that is being removed keeps its name for a moment, and answers no packet. The kernel repeats the
/// first packet for many seconds, and the next owner of the address may accept it. So a connection that has
/// taken that long since its lookup at `found_at` must not be used before `look_up()` confirms its address.
template <class LookUp>
boost::asio::awaitable<bool> address_has_moved(const boost::asio::ip::tcp::socket& socket, Instant found_at,
                                               const LookUp& look_up) {
    constexpr Duration before_a_repetition = std::chrono::milliseconds{500};
    if (now() < found_at + before_a_repetition) co_return false;
    const Result<Endpoints> again = co_await look_up();
    boost::system::error_code gone;
    const auto reached = socket.remote_endpoint(gone);
    co_return !gone && (!again || std::ranges::find(*again, reached) == again->end());
}

}  // namespace conductor
