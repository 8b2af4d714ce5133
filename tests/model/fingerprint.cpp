// The state of the policy as text, so that the model checker recognizes states that it has visited. Only tests
// call these members, so they are not linked into the daemon.
#include <algorithm>

#include "core/conductor/control/policy.hpp"

namespace conductor::control {

std::string Policy::fingerprint(Instant now) const {
    std::string text;
    const auto put = [&](auto value) { text += std::to_string(value) + ","; };
    const auto until = [&](const std::optional<Instant>& when) {
        text += when ? std::to_string(std::max<std::int64_t>(0, (*when - now).count())) + "," : "-,";
    };
    const auto since = [&](const std::optional<Instant>& when, Duration cap) {
        text += when ? std::to_string(std::min(now - *when, cap).count()) + "," : "-,";
    };
    const auto& rules = settings_.rules;
    for (const bool flag : {s_.leads,
                            s_.leader_known,
                            s_.in_cluster,
                            s_.health.healthy,
                            s_.health.only_stale,
                            s_.health.only_partial,
                            s_.health.only_faults,
                            s_.prev.leader,
                            s_.prev.healthy,
                            s_.prev.active,
                            s_.paused,
                            s_.ready,
                            s_.stopping,
                            s_.sibling,
                            s_.needs_restart,
                            s_.transfer_failed,
                            s_.wait_is_over,
                            finished_,
                            s_.hears_leader,
                            refresh_due_,
                            awaits_active_,
                            stop_denied_,
                            waived_,
                            prev_presumed_,
                            elected_idle_,
                            yielded_,
                            resumes_.empty(),
                            entry_.leader,
                            entry_.healthy,
                            entry_.active})
        text += flag ? '1' : '0';
    put(static_cast<int>(s_.health.fault));
    put(static_cast<int>(s_.active));
    put(static_cast<int>(s_.started_by));
    put(static_cast<int>(plan_));
    put(static_cast<int>(action_));
    put(backoff_.tries());
    if (!s_.leader_known) since(s_.grace_from, rules.startup_grace_span);
    since(s_.waiting_since, rules.recovery_grace);
    if (s_.waiting_since) since(s_.progress_at, rules.progress_span);
    since(s_.fault_transfer_at, s_.health.fault_cooldown.value_or(rules.fault_cooldown_span));
    for (const auto* pending : {&node_, &raft_}) {
        if (!*pending) continue;
        text += name_of((*pending)->task);
        until((*pending)->deadline);
    }
    until(start_wait_);
    if (s_.rebuilding_until > now) until(s_.rebuilding_until);
    until(retry_at_);
    until(recheck_at_);
    until(settle_until_);
    until(shutdown_deadline_);
    if (const auto times = transfer_rate_.times(now); times != 0) {
        put(times);
        since(transfer_rate_.last(), settings_.transfer_rate.reset_after);
    }
    if (newest_) put(newest_->number.value());
    for (const auto& [id, when] : failed_targets_)
        if (now - when < settings_.target_memory) text += id.text() + std::to_string((now - when).count());
    if (last_transfer_at_ && now - *last_transfer_at_ < settings_.target_memory)
        text += "L" + last_target_.text() + std::to_string((now - *last_transfer_at_).count());
    for (const auto& row : s_.peers.rows)
        text += (row.known ? "k" : "u") + std::to_string(static_cast<int>(row.status.health)) +
                std::to_string(static_cast<int>(row.status.paused)) +
                std::to_string(static_cast<int>(row.status.overridden)) +
                std::to_string(static_cast<int>(row.status.active)) +
                (row.status.head ? std::to_string(row.status.head->number.value()) : "?") +
                (row.asked ? "a" : "");
    text += start_.fingerprint(now);
    if (run_) text += run_->fingerprint(now);
    return text;
}

std::string HandOverRun::fingerprint(Instant now) const {
    std::string text = "H" + std::to_string(static_cast<int>(stop_)) +
                       std::to_string(static_cast<int>(transfer_)) +
                       std::to_string(static_cast<int>(request_.cause)) + (request_.stop ? "s" : "") +
                       (ranked_ ? "r" : "") + (fallback_ ? "f" : "") + std::to_string(target_index_);
    for (const auto& target : request_.targets) text += "," + target.text();
    if (next_deadline()) text += std::to_string((stop_soft_deadline_ - now).count());
    return text;
}

std::string SequencerStart::fingerprint(Instant now) const {
    const auto number = [](std::uint64_t value) { return std::to_string(value) + ","; };
    const auto age = [&](Instant since, Duration cap) {
        return number(static_cast<std::uint64_t>(std::min(now - since, cap).count()));
    };
    std::string text = number(static_cast<std::uint64_t>(phase_));
    const auto head = [&](const Head& block) {
        text += number(block.number.value()) + number(block.hash.bytes[0]);
    };
    if (phase_ != Phase::idle) {
        if (replicated_) head(*replicated_);
        if (postable_from_) text += "r" + number(postable_from_->value());
        head(node_);
        text += number(posting_.value());
    }
    if (phase_ == Phase::inserting) text += std::to_string((insert_until_ - now).count());
    if (behind_since_) text += "b" + age(*behind_since_, settings_.catchup_timeout);
    if (too_large_) text += "l" + number(too_large_->value());
    for (const auto& [id, when] : tried_)
        if (tried(now, id)) text += id.text() + age(when, settings_.target_memory);
    return text;
}

}  // namespace conductor::control
