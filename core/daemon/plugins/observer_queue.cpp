#include "core/daemon/plugins/observer_queue.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/plugin/text.hpp"
#include "core/tools/cluster_view/history.hpp"

namespace conductor::daemon {

plugin::ObservedEvent observed(const cluster_view::Event& event, const std::string& sender,
                               const std::string& network) {
    using plugin::sanitize_text;
    plugin::ObservedEvent out{event.unix_ms,
                              event.term,
                              event.planned,
                              event.kind,
                              sanitize_text(event.member),
                              sanitize_text(event.reason),
                              sanitize_text(event.by)};
    out.line = sanitize_text((network.empty() ? "" : network + ": ") + describe(event));
    out.json = json::Object{}
                   .add("text", out.line)
                   .add("kind", out.kind)
                   .add("member", out.member)
                   .add("reason", out.reason)
                   .add("by", out.by)
                   .add("planned", out.planned)
                   .add("unixMs", out.unix_ms)
                   .add("term", out.term)
                   .add("sender", sender)
                   .add("network", network)
                   .text();
    return out;
}

ObserverQueue::ObserverQueue(boost::asio::io_context& core, plugin::Instance& instance,
                             metrics::Metrics& metrics, const ObserverLimits& limits)
    : instance_{instance}, metrics_{metrics}, limits_{limits}, retry_timer_{core} {}

void ObserverQueue::begin() {
    for (const auto* result : {"handled", "lost"}) count(result, 0);
    running_ = std::make_shared<bool>();
    send();
}

void ObserverQueue::add(plugin::ObservedEvent event) {
    if (waiting_.size() >= limits_.events) lose(1, "the queue is full");
    waiting_.push_back({std::move(event), now()});
    if (waiting_.size() == 1) send();
}

void ObserverQueue::end() {
    running_.reset();
    retry_timer_.cancel();
    while (!waiting_.empty()) lose(0, "the observer is stopped");
}

std::string ObserverQueue::trouble() const {
    const auto lost = "lost events: " + std::to_string(lost_);
    if (error_.empty()) return lost_ == 0 ? "" : lost;
    return "waiting events: " + std::to_string(waiting_.size()) + ", " + lost + ", last error: " + error_;
}

void ObserverQueue::send() {
    if (!running_ || waiting_.empty()) return;
    plugin::observe(instance_, waiting_.front().event, limits_.call,
                    [this, running = std::weak_ptr{running_}](const auto& outcome) {
                        if (!running.expired()) sent(outcome);
                    });
}

void ObserverQueue::sent(const Result<conductor_status, plugin::CallError>& outcome) {
    error_ = outcome ? "" : outcome.error().text;
    if (outcome) {
        count("handled");
        waiting_.pop_front();
    } else if (!may_pass(outcome.error()) || now() - waiting_.front().since >= limits_.retried_for) {
        lose(0, error_);
    } else {
        if (next_retry_ == Duration::zero())
            logging::warn("observer has failed, and gets the event again",
                          {{"plugin", instance_.name()}, {"err", error_}, {"event", "observer_retries"}});
        next_retry_ = std::clamp(2 * next_retry_, limits_.first_retry, limits_.longest_retry);
        retry_timer_.expires_after(next_retry_);
        retry_timer_.async_wait([this, running = std::weak_ptr{running_}](const auto& error) {
            if (!error && !running.expired()) send();
        });
        return;
    }
    next_retry_ = {};
    send();
}

void ObserverQueue::count(const char* result, std::size_t events) {
    metrics_.observer_events.add({{"observer", instance_.name()}, {"result", result}}, events);
}

// The line has the event, so that the log keeps what the observer has missed.
void ObserverQueue::lose(std::size_t position, const std::string& why) {
    const auto lost = waiting_.begin() + static_cast<std::ptrdiff_t>(position);
    logging::warn(
        "observer misses an event",
        {{"plugin", instance_.name()}, {"text", lost->event.line}, {"err", why}, {"event", "observer_lost"}});
    waiting_.erase(lost);
    ++lost_;
    count("lost");
}

}  // namespace conductor::daemon
