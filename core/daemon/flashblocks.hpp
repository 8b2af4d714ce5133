// Runs the flashblocks relay (core/relay) if `rollupboost.ws-url` is set. Core thread.
#pragma once

#include <functional>
#include <memory>

#include "core/base/result.hpp"
#include "core/config/settings.hpp"
#include "core/metrics/metrics.hpp"

namespace conductor::relay {
class Relay;
}

namespace conductor::daemon {

class Flashblocks {
public:
    Flashblocks();
    /// Waits until the clients are disconnected, at most about 1 s after stop().
    ~Flashblocks();
    Flashblocks(const Flashblocks&) = delete;
    Flashblocks& operator=(const Flashblocks&) = delete;

    /// The errors of start() that need no port: URLs and `rollupboost.ws-ca`.
    [[nodiscard]] static Result<void, ErrorText> check(const config::Settings& settings);
    /// The relay's thread uses `is_leader` and `metrics` until this object is destroyed.
    [[nodiscard]] Result<void, ErrorText> start(const config::Settings& settings,
                                                const std::function<bool()>& is_leader,
                                                metrics::Metrics& metrics);
    /// Returns at once.
    void stop();

private:
    std::unique_ptr<relay::Relay> relay_;
};

}  // namespace conductor::daemon
