#include "core/daemon/operator/leadership_history.hpp"

#include <algorithm>

namespace conductor::daemon {

namespace {

std::string reason_to_give_up(const control::Situation& situation) {
    if (situation.stopping) return "the conductor is shutting down";
    if (!situation.leads) return "it is not the leader";
    if (situation.paused) return "it is paused";
    if (!situation.ready) return "it is not ready";
    return situation.health.text;
}

}  // namespace

void LeadershipHistory::elected() {
    const auto previous = std::exchange(previous_leader_, {});
    add("elected", previous.empty() ? "won the election" : "took over from " + previous.text());
}

void LeadershipHistory::stepped_down(Term term, std::string reason) {
    add("stepped_down", std::move(reason));
    events_.back().term = term.value();
}

void LeadershipHistory::leader_changed(const ServerId& leader, Duration silence) {
    if (leader == followed_) return;
    if (leader.empty()) {
        const auto earliest = events_.back().unix_ms;
        const auto silent_ms = std::chrono::floor<std::chrono::milliseconds>(silence).count();
        add("leader_lost",
            silent_ms > 0 ? "no message for " + std::to_string(silent_ms) + " ms" : "an election has begun",
            followed_);
        events_.back().unix_ms = std::max(earliest, events_.back().unix_ms - silent_ms);
    }
    followed_ = leader.text() == stamp_().member ? ServerId{} : leader;
    if (followed_.empty()) return;
    previous_leader_ = leader;
    add("new_leader", {}, leader);
}

void LeadershipHistory::operator_transfer(const ServerId& target) {
    add("transfer", "requested by an operator" + (target.empty() ? "" : ", to " + target.text()));
}

void LeadershipHistory::observe(const control::Line& line, const control::Situation& situation) {
    using enum control::Milestone;
    const auto& health = situation.health;
    switch (line.milestone) {
        case none:
            return;
        case health_changed:
            if (situation.leads && !health.healthy)
                add("unhealthy", health.detail.empty() ? health.text : health.text + ": " + health.detail);
            return;
        case start_given_up:
            start_error_ = line.cause;
            return;
        case transfer_begun:
            return add("transfer",
                       start_error_.empty() ? reason_to_give_up(situation) : std::exchange(start_error_, {}));
        case leadership_lost:
            return start_error_.clear();
        case sequencer_stopped:
            return add("sequencer_stopped", reason_to_give_up(situation));
        case sequencer_started:
            return add("sequencer_started", {});
    }
}

void LeadershipHistory::add(std::string kind, std::string reason, const ServerId& member) {
    auto event = stamp_();
    event.kind = std::move(kind);
    event.reason = std::move(reason);
    if (!member.empty()) event.member = member.text();
    // Retries of a failing transfer must not displace the events that explain it.
    if (!events_.empty() && event.kind == "transfer") {
        const auto& last = events_.back();
        if (last.kind == event.kind && last.term == event.term && last.reason == event.reason) return;
    }
    if (events_.size() == capacity) events_.erase(events_.begin());
    events_.push_back(std::move(event));
}

}  // namespace conductor::daemon
