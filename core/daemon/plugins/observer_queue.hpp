// The events that wait for one observer (docs/plugins.md#observers). They go out in order, one at a time, on
// the observer's own thread. An observer that is slow or hangs only fills this queue. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <memory>
#include <string>

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/report/report.hpp"
#include "core/plugin/observer.hpp"

namespace conductor::daemon {

/// Adds the line for a person and the JSON. `sender` is this member; `network` may be empty.
[[nodiscard]] plugin::ObservedEvent observed(const cluster_view::Event& event, const std::string& sender,
                                             const std::string& network);

struct ObserverLimits {
    Duration call{std::chrono::seconds{10}};
    std::size_t events{256};  ///< beyond it, the oldest one that waits is lost
    Duration first_retry{std::chrono::milliseconds{500}};
    Duration longest_retry{std::chrono::seconds{10}};
    Duration retried_for{std::chrono::minutes{5}};  ///< from the arrival of the event
};

class ObserverQueue {
public:
    /// The references outlive this object.
    ObserverQueue(boost::asio::io_context& core, plugin::Instance& instance, metrics::Metrics& metrics,
                  const ObserverLimits& limits);
    ObserverQueue(const ObserverQueue&) = delete;
    ObserverQueue& operator=(const ObserverQueue&) = delete;

    /// The instance is open. Earlier events have waited.
    void begin();
    void add(plugin::ObservedEvent event);
    /// Counts and logs the events that still wait. Call before the instance is closed.
    void end();

    [[nodiscard]] bool idle() const { return waiting_.empty(); }
    /// For `conductor_plugins`; empty if all is well.
    [[nodiscard]] std::string trouble() const;

private:
    struct Waiting {
        plugin::ObservedEvent event;
        Instant since;
    };
    void send();
    void sent(const Result<conductor_status, plugin::CallError>& outcome);
    void count(const char* result, std::size_t events = 1);
    void lose(std::size_t position, const std::string& why);

    plugin::Instance& instance_;
    metrics::Metrics& metrics_;
    const ObserverLimits limits_;
    boost::asio::steady_timer retry_timer_;
    std::deque<Waiting> waiting_;  ///< the first one is being sent
    Duration next_retry_{};        ///< zero until the first one has failed
    std::string error_;            ///< of the last call
    std::uint64_t lost_{0};
    std::shared_ptr<void> running_;  ///< from begin() to end(); callbacks do nothing without it
};

}  // namespace conductor::daemon
