#include "core/conductor/member/leadership_history.hpp"

#include <algorithm>
#include <map>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/utf8.hpp"

namespace conductor::member {

namespace {

constexpr std::size_t longest_reason = 400;

// The text is one of op-conductor's, and says nothing about a check that has no result.
std::string health_reason(const control::HealthStatus& health) {
    if (health.only_faults) return health.detail;
    // A script's long output must not cut the name of its check off.
    const auto detail = health.detail.substr(0, longest_reason / 2);
    return health.text + (detail.empty() ? "" : ": " + detail) +
           (health.gate.empty() ? "" : " (check " + health.gate + ")");
}

// The sequencer may be healthy again by the time that it has stopped.
std::string reason_to_give_up(const control::Situation& situation, const std::string& last_fault) {
    using enum control::WaitReason;
    if (situation.stopping) return sentence_of(shutting_down);
    if (!situation.leads) return "it is not the leader";
    if (const auto reason = situation.idle_because()) return sentence_of(*reason);
    if (situation.node_chain == control::NodeChain::foreign) return sentence_of(other_chain);
    return situation.health.healthy ? last_fault : health_reason(situation.health);
}

}  // namespace

void LeadershipHistory::elected(bool by_transfer, std::optional<std::uint64_t> head_timestamp_s) {
    const auto previous = std::exchange(previous_leader_, {});
    const auto* const how = by_transfer ? "was handed leadership by " : "took over from ";
    auto& event = add(EventKind::elected, previous.empty() ? "won the election" : how + previous.text());
    event.planned = by_transfer;
    event.last_block_ms = last_block_ms_;
    if (last_block_ms_ == 0 && head_timestamp_s && std::cmp_less(*head_timestamp_s, event.unix_ms / 1000))
        event.last_block_ms = static_cast<std::int64_t>(*head_timestamp_s) * 1000;
    awaits_block_ = true;
}

// A new leader applies the last block of the old one only after its election, which says nothing of its time.
void LeadershipHistory::block_stored(bool own) {
    if (own || !followed_.empty()) last_block_ms_ = stamp_().unix_ms;
    if (!own || !std::exchange(awaits_block_, false)) return;
    const auto election = std::find_if(events_.rbegin(), events_.rend(),
                                       [](const auto& event) { return event.kind == EventKind::elected; });
    if (election != events_.rend()) election->first_block_ms = last_block_ms_;
    unsaved_ = true;
}

void LeadershipHistory::stepped_down(Term term, std::string reason) {
    add(EventKind::stepped_down, std::move(reason));
    events_.back().term = term.value();
}

void LeadershipHistory::leader_changed(const ServerId& leader, Duration silence) {
    if (leader == followed_) return;
    if (leader.empty()) {
        const auto earliest = events_.back().unix_ms;
        const auto silent_ms = std::chrono::floor<std::chrono::milliseconds>(silence).count();
        add(EventKind::leader_lost,
            silent_ms > 0 ? "no message for " + std::to_string(silent_ms) + " ms" : "an election has begun",
            followed_);
        events_.back().unix_ms = std::max(earliest, events_.back().unix_ms - silent_ms);
    }
    followed_ = leader.text() == stamp_().member ? ServerId{} : leader;
    if (followed_.empty()) return;
    previous_leader_ = leader;
    add(EventKind::new_leader, {}, leader);
}

void LeadershipHistory::operator_transfer(const ServerId& target, std::string choice, std::string by) {
    auto& event =
        add(EventKind::transfer, "requested by an operator" + (choice.empty() ? ", to " + target.text() : ""));
    event.target = target.text();
    event.choice = std::move(choice);
    event.planned = true;
    event.by = std::move(by);
}

// The strategy answers only after the transfer has begun, and the sequencer may have stopped meanwhile.
void LeadershipHistory::note_target(const ServerId& target, const std::string& choice) {
    const auto transfer = std::find_if(events_.rbegin(), events_.rend(),
                                       [](const auto& event) { return event.kind == EventKind::transfer; });
    if (transfer == events_.rend()) return;
    transfer->target = target.text();
    transfer->choice = choice;
    unsaved_ = true;
}

void LeadershipHistory::waits(control::WaitReason reason) {
    const auto is_known = [&, term = stamp_().term](const report::Event& event) {
        return event.kind == EventKind::waits && event.term == term && event.reason == sentence_of(reason);
    };
    if (std::ranges::none_of(events_, is_known)) add(EventKind::waits, sentence_of(reason));
}

void LeadershipHistory::members_changed(std::set<std::string> ids, bool leads) {
    for (const auto& id : members_)
        if (leads && !ids.contains(id)) removed_.insert(id);
    members_ = std::move(ids);
}

void LeadershipHistory::operator_call(std::string_view method, std::string_view params, std::string by) {
    static const std::map<std::string_view, EventKind> own_changes{
        {"conductor_pause", EventKind::paused},          {"conductor_resume", EventKind::resumed},
        {"conductor_bootstrap", EventKind::founded},     {"conductor_resetUnsafeHead", EventKind::head_reset},
        {"conductor_waivePeerCheck", EventKind::waived}, {"conductor_stop", EventKind::stopped}};
    static const std::map<std::string_view, EventKind> changes_of_members{
        {"conductor_addServerAsVoter", EventKind::voter_added},
        {"conductor_addServerAsNonvoter", EventKind::nonvoter_added},
        {"conductor_demoteVoter", EventKind::demoted},
        {"conductor_removeServer", EventKind::removed}};
    const auto arguments = json::View::parse(params).elements();
    const auto argument = [&](std::size_t at) { return at < arguments.size() ? arguments[at] : json::View{}; };
    report::Event* event = nullptr;
    if (const auto own = own_changes.find(method); own != own_changes.end()) {
        const auto order = argument(0);
        const bool drains = order["drain"].boolean() == true || order["hold"].boolean() == true;
        const auto only = order["only"].string();
        event =
            &add(drains ? EventKind::drained : own->second,
                 only ? "only its " + *only : order.string().value_or(order["reason"].string().value_or("")));
    } else if (const auto other = changes_of_members.find(method); other != changes_of_members.end()) {
        // As in op-conductor, these two calls also succeed for an id that is no member.
        const auto id = argument(0).string().value_or("");
        if (method == "conductor_removeServer" && removed_.erase(id) == 0) return;
        if (method == "conductor_demoteVoter" && !members_.contains(id)) return;
        event = &add(other->second, argument(1).string().value_or(""), ServerId{id});
    }
    if (event == nullptr) return;
    event->by = std::move(by);
    unsaved_ = true;
}

void LeadershipHistory::sequencer_stopped_by(std::string caller) {
    add(EventKind::sequencer_stopped, "requested by an operator").by = std::move(caller);
    unsaved_ = true;
}

void LeadershipHistory::restore(std::string_view saved) {
    events_ = report::read_events(saved);
    untaken_ = 0;
    if (events_.size() > capacity) events_.erase(events_.begin(), events_.end() - capacity);
}

std::optional<std::string> LeadershipHistory::take_unsaved() {
    if (!std::exchange(unsaved_, false)) return std::nullopt;
    auto text = report::events_json(events_);
    for (; text.size() > most_bytes; text = report::events_json(events_))
        events_.erase(events_.begin(), events_.begin() + 1 + std::ssize(events_) / 16);
    return text;
}

std::vector<report::Event> LeadershipHistory::take_new() {
    return {events_.end() - std::min(std::exchange(untaken_, 0), std::ssize(events_)), events_.end()};
}

void LeadershipHistory::observe(const control::Line& line, const control::Situation& situation) {
    using enum control::Milestone;
    const auto& health = situation.health;
    switch (line.milestone) {
        case none:
            return;
        case health_changed:
            if (health.healthy) return;
            last_fault_ = health_reason(health);
            if (situation.leads) add(EventKind::unhealthy, last_fault_);
            return;
        case start_given_up:
        case outranked:
            outranked_ = line.milestone == outranked;
            start_error_ = line.cause;
            return;
        case transfer_begun:
            add(EventKind::transfer, start_error_.empty() ? reason_to_give_up(situation, last_fault_)
                                                          : std::exchange(start_error_, {}))
                .planned = std::exchange(outranked_, false) || situation.stopping;
            return;
        case target_chosen:
            return note_target(line.target, line.cause);
        case leadership_lost:
            outranked_ = false;
            if (health.healthy) last_fault_.clear();
            return start_error_.clear();
        case sequencer_stopped:
            add(EventKind::sequencer_stopped,
                start_error_.empty() ? reason_to_give_up(situation, last_fault_) : start_error_);
            return;
        case sequencer_started:
            if (health.healthy) last_fault_.clear();
            add(EventKind::sequencer_started, {});
            return;
        case reorganised:
            add(EventKind::reorganisation, line.cause);
            return;
        case block_spared:
            add(EventKind::waits, line.cause);
            return;
        case override_set:
        case override_cleared:
            add(line.milestone == override_set ? EventKind::override_on : EventKind::override_off, {}).by =
                line.cause;
            return;
    }
}

report::Event& LeadershipHistory::add(EventKind kind, std::string reason, const ServerId& member) {
    auto event = stamp_();
    event.kind = kind;
    event.reason = std::move(reason);
    if (!member.empty()) event.member = member.text();
    // A caller chooses both texts, and a long one would displace all other events from the saved history.
    for (auto* words : {&event.reason, &event.member}) words->resize(text::cut(*words, longest_reason).size());
    // Retries of a failing transfer, or a script that repeats its call, must not displace the earlier events.
    if (!events_.empty() && (event.kind == EventKind::transfer || event.kind == EventKind::paused ||
                             event.kind == EventKind::resumed)) {
        auto& last = events_.back();
        if (last.kind == event.kind && last.term == event.term && last.reason == event.reason) return last;
    }
    unsaved_ = true;
    ++untaken_;
    if (added_) added_();
    if (events_.size() == capacity) events_.erase(events_.begin());
    return events_.emplace_back(std::move(event));
}

}  // namespace conductor::member
