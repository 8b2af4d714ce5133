#include "core/daemon/plugins/observer_queue.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

using cluster_view::Delivery;

ObserverQueue::ObserverQueue(boost::asio::io_context& core, plugin::Instance& instance,
                             metrics::Metrics& metrics, const ObserverLimits& limits)
    : instance_{instance}, metrics_{metrics}, limits_{limits}, retry_timer_{core} {}

void ObserverQueue::begin() {
    for (const auto* result : {"handled", "lost"}) count(result, 0);
    running_ = std::make_shared<bool>();
    send();
}

void ObserverQueue::add(plugin::ObservedEvent event, Receipt receipt) {
    if (waiting_.size() >= limits_.events) lose(1, "the queue is full");
    waiting_.push_back({std::move(event), now(), std::move(receipt)});
    if (waiting_.size() == 1) send();
}

void ObserverQueue::end() {
    running_.reset();
    retry_timer_.cancel();
    while (!waiting_.empty()) lose(0, "the observer is stopped");
}

std::string ObserverQueue::trouble() const {
    const auto lost = "lost events: " + std::to_string(lost_);
    const auto error = failure();
    if (error.empty()) return lost_ == 0 ? "" : lost;
    return "waiting events: " + std::to_string(waiting_.size()) + ", " + lost + ", last error: " + error;
}

std::string ObserverQueue::failure() const {
    if (next_retry_ != Duration::zero()) return error_;
    return last_loss_ && now() < last_loss_->until ? last_loss_->error : "";
}

void ObserverQueue::send_after(Duration pause) {
    retry_timer_.expires_after(pause);
    retry_timer_.async_wait([this, running = std::weak_ptr{running_}](const auto& error) {
        if (!error && !running.expired()) send();
    });
}

void ObserverQueue::drop_outdated() {
    while (!waiting_.empty() && waiting_.front().receipt.outdated && waiting_.front().receipt.outdated()) {
        // The observer still counts as failing.
        if (std::exchange(next_retry_, {}) != Duration::zero())
            last_loss_ = {waiting_.front().event.kind, error_, now() + limits_.outage_counts_for};
        settle(0, Delivery::failed);
    }
}

void ObserverQueue::settle(std::size_t position, Delivery delivery) {
    const auto done = waiting_.begin() + static_cast<std::ptrdiff_t>(position);
    if (done->receipt.settled) done->receipt.settled(delivery);
    waiting_.erase(done);
}

void ObserverQueue::send() {
    if (running_) drop_outdated();
    if (!running_ || waiting_.empty()) return;
    sent_at_ = plugin::SteadyTime::clock::now();
    // Retry-After binds the following events too. The wait has steps, because a reload may replace the
    // instance.
    if (const auto free_at = instance_.server_free_at(); free_at > sent_at_)
        return send_after(std::min<Duration>(free_at - sent_at_, limits_.longest_retry));
    plugin::observe(instance_, waiting_.front().event, timeout_,
                    [this, running = std::weak_ptr{running_}](const auto& outcome) {
                        if (!running.expired()) sent(outcome);
                    });
}

void ObserverQueue::sent(const Result<conductor_status, plugin::CallError>& outcome) {
    error_ = outcome ? "" : outcome.error().text;
    if (outcome) {
        count("handled");
        // An observer also succeeds with the events that it does not select, and those prove nothing.
        if (last_loss_ &&
            (last_loss_->kind == waiting_.front().event.kind || instance_.server_free_at() >= sent_at_))
            last_loss_.reset();
        settle(0, *outcome == CONDUCTOR_ALREADY ? Delivery::filtered : Delivery::done);
    } else if (!may_pass(outcome.error()) || now() - waiting_.front().since >= limits_.retried_for) {
        last_loss_ = {
            waiting_.front().event.kind, error_,
            now() + (may_pass(outcome.error()) ? limits_.outage_counts_for : limits_.loss_counts_for)};
        lose(0, error_);
    } else {
        if (next_retry_ == Duration::zero())
            logging::warn("observer has failed, and gets the event again",
                          {{"plugin", instance_.name()}, {"err", error_}, {"event", "observer_retries"}});
        next_retry_ = std::clamp(2 * next_retry_, limits_.first_retry, limits_.longest_retry);
        return send_after(next_retry_);
    }
    next_retry_ = {};
    send();
}

void ObserverQueue::count(const char* result, std::size_t events) {
    metrics_.observer_events.add({{"observer", instance_.name()}, {"result", result}}, events);
}

// The line has the event, so that the log keeps what the observer has missed.
void ObserverQueue::lose(std::size_t position, const std::string& why) {
    logging::warn("observer misses an event", {{"plugin", instance_.name()},
                                               {"text", waiting_[position].event.line},
                                               {"err", why},
                                               {"event", "observer_lost"}});
    settle(position, Delivery::failed);
    ++lost_;
    count("lost");
}

}  // namespace conductor::daemon
