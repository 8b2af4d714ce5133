// Notices that the daemon's limit of tasks or of descriptors is exhausted, for the log, the status and reloads
// (docs/design/load.md#exhausted-limits). As process 1 it also reaps orphans. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <string>

namespace conductor::daemon {

class ShortageWatch {
public:
    explicit ShortageWatch(boost::asio::io_context& core) : timer_{core} {}

    /// Looks now, and then every second.
    void watch();
    /// Looks now. Returns `tasks`, `descriptors`, `tasks and descriptors`, or an empty text.
    const std::string& look();
    [[nodiscard]] const std::string& last_seen() const { return exhausted_; }

private:
    boost::asio::steady_timer timer_;
    std::string exhausted_;
};

}  // namespace conductor::daemon
