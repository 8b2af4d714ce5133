// The events that wait for one observer (docs/plugins.md#observers). They go out in order, one at a time, on
// the observer's own thread. An observer that is slow or hangs only fills this queue. Core thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/report/report.hpp"
#include "core/plugin/kinds/observer.hpp"
#include "core/tools/cluster_view/problem_feed.hpp"

namespace conductor::daemon {

struct ObserverLimits {
    std::size_t events{256};  ///< beyond it, the oldest one that waits is lost
    Duration first_retry{std::chrono::milliseconds{500}};
    Duration longest_retry{std::chrono::seconds{10}};
    Duration retried_for{std::chrono::minutes{5}};  ///< from the arrival of the event
    Duration loss_counts_for{std::chrono::hours{1}};
    /// For an error that may pass. No later event need come to show that the receiver is back.
    Duration outage_counts_for{std::chrono::seconds{30}};
};

/// For an event whose sender wants to know its fate. Both functions are optional.
struct Receipt {
    std::function<bool()> outdated{};  ///< it is asked before each attempt; such an event is dropped
    std::function<void(cluster_view::Delivery)> settled{};
};

class ObserverQueue {
public:
    /// The references outlive this object.
    ObserverQueue(boost::asio::io_context& core, plugin::Instance& instance, metrics::Metrics& metrics,
                  const ObserverLimits& limits = {});
    ObserverQueue(const ObserverQueue&) = delete;
    ObserverQueue& operator=(const ObserverQueue&) = delete;

    /// The instance is open. Earlier events have waited.
    void begin();
    void add(plugin::ObservedEvent event, Receipt receipt = {});
    /// Counts and logs the events that still wait. Call before the instance is closed.
    void end();

    void set_timeout(Duration timeout) { timeout_ = timeout; }
    /// After a reload, which may have corrected the cause: earlier losses no longer count as a failure.
    void forgive() { last_loss_.reset(); }

    /// An event is on its way for the first time.
    [[nodiscard]] bool delivers() const { return !waiting_.empty() && next_retry_ == Duration::zero(); }
    /// The error with which its events fail; empty if they do not.
    [[nodiscard]] std::string failure() const;
    /// For `conductor_plugins`; empty if all is well.
    [[nodiscard]] std::string trouble() const;

private:
    struct Waiting {
        plugin::ObservedEvent event;
        Instant since;
        Receipt receipt;
    };
    struct Loss {
        std::string kind;
        std::string error;
        Instant until;
    };

    void drop_outdated();
    void send();
    void settle(std::size_t position, cluster_view::Delivery delivery);
    void send_after(Duration pause);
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
    std::optional<Loss> last_loss_;  ///< until the observer is seen to work
    Duration timeout_{plugin::observer_timeout};
    plugin::SteadyTime sent_at_{};
    std::shared_ptr<void> running_;  ///< from begin() to end(); callbacks do nothing without it
};

}  // namespace conductor::daemon
