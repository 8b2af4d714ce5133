// Runs an event loop in real time until a condition holds.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>

namespace conductor::raft_node::test {

/// Whether `condition` became true within `limit`. It is not called again afterwards, so it may have side
/// effects.
template <class Condition>
bool run_until(boost::asio::io_context& core, Condition condition, std::chrono::milliseconds limit) {
    const auto end = std::chrono::steady_clock::now() + limit;
    while (!condition()) {
        if (std::chrono::steady_clock::now() >= end) return false;
        core.restart();
        core.run_one_for(std::chrono::milliseconds{5});
    }
    return true;
}

}  // namespace conductor::raft_node::test
