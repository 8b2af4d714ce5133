// Notices changed certificate and credential files without a signal
// (docs/design/process.md#tls-and-token-authentication). It reads only the files of the options in effect, so a
// renewal never changes a mode. Core thread; the files are read on a thread of its own.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/daemon/security/lock_files.hpp"

namespace conductor::daemon {

class RenewalWatch {
public:
    /// They run on the core thread.
    struct Events {
        std::function<void(LockFiles)> usable;
        /// The files differ from those in effect, and cannot be used. Empty when that has ended.
        std::function<void(const std::vector<std::string>& problems)> refused;
    };
    RenewalWatch(boost::asio::io_context& core, Events events) : core_{core}, events_{std::move(events)} {}
    ~RenewalWatch() { stop(); }
    RenewalWatch(const RenewalWatch&) = delete;
    RenewalWatch& operator=(const RenewalWatch&) = delete;

    /// Call it with each set that takes effect. The results about an earlier set are dropped.
    void follow(const LockFiles& applied);
    /// No further event follows.
    void stop();

private:
    class Poll;
    boost::asio::io_context& core_;
    Events events_;
    std::shared_ptr<Poll> poll_;
};

}  // namespace conductor::daemon
