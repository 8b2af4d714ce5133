// The state of the policy as text, so that the model checker recognizes states that it has visited. Only tests
// call these members, so they are not linked into the daemon.
#include <algorithm>

#include "core/conductor/control/policy.hpp"

namespace conductor::control {

namespace {

// A timer that has run out behaves equally ever after.
std::string capped(Duration span, Duration cap) {
    return std::to_string(std::clamp(span, Duration::zero(), cap).count()) + ",";
}

std::string until(Instant now, const std::optional<Instant>& when) {
    return when ? capped(*when - now, Duration::max()) : "-,";
}

std::string since(Instant now, const std::optional<Instant>& when, Duration cap) {
    return when ? capped(now - *when, cap) : "-,";
}

}  // namespace

std::string Policy::fingerprint(Instant now) const {
    std::string text;
    const auto put = [&](auto value) { text += std::to_string(value) + ","; };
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
                            s_.ready(),
                            s_.stopping,
                            s_.sibling,
                            shutdown_.finished,
                            s_.hears_leader,
                            s_.prev_presumed,
                            waiting_.resumes.empty(),
                            chosen_.began_in.leader,
                            chosen_.began_in.healthy,
                            chosen_.began_in.active})
        text += flag ? '1' : '0';
    put(static_cast<int>(s_.health.fault));
    text += s_.sequencer.fingerprint();
    put(action_.index());
    put(static_cast<int>(chosen_.action));
    text += retries_.fingerprint(now);
    if (!s_.leader_known) text += since(now, s_.grace_from, rules.startup_grace_span);
    text += rate_limit_.fingerprint(now, s_.leads, s_.health.fault_cooldown);
    text += at_head_.fingerprint(now);
    text += calls_.fingerprint(now);
    if (const auto* start = std::get_if<Starting>(&action_))
        text += until(now, start->wait_until) + term_->start.fingerprint(now);
    text += until(now, recheck_at_);
    text += until(now, shutdown_.deadline);
    if (s_.head) put(s_.head->number.value());
    text += failed_targets_.fingerprint(now);
    for (const auto& row : s_.peers.rows)
        text += (row.known ? "k" : "u") + std::to_string(static_cast<int>(row.status.health)) +
                std::to_string(static_cast<int>(row.status.paused)) +
                std::to_string(static_cast<int>(row.status.overridden)) +
                std::to_string(static_cast<int>(row.status.active)) +
                (row.status.head ? std::to_string(row.status.head->number.value()) : "?") +
                (row.asked ? "a" : "");
    text += watch_.fingerprint(now) + feed_.fingerprint(now);
    if (term_) {
        text += term_->choice.fingerprint(now, leader_inputs()) + term_->idle.fingerprint(now) +
                until(now, term_->settle_until);
        if (term_->starts.waived()) text += "w,";
        if (term_->starts.failure()) text += name_of(term_->starts.failure()->why);
    }
    if (const auto* transferring = std::get_if<Transferring>(&action_))
        text += (transferring->idle ? "Y" : "") + transferring->run.fingerprint(now);
    return text;
}

std::string PendingCalls::fingerprint(Instant now) const {
    std::string text;
    for (const auto& slot : slots_)
        if (slot) text += name_of(slot->task) + until(now, slot->deadline);
    return text;
}

std::string Retries::fingerprint(Instant now) const {
    return std::to_string(backoff_.tries()) + "," + until(now, next_try_);
}

std::string SequencerState::fingerprint() const {
    return std::to_string(static_cast<int>(active_)) + std::to_string(static_cast<int>(started_by_)) +
           (silent_ ? "s" : "") + (query_due_ ? "q" : "") + (ignored_stop_ ? "i," : ",");
}

// The bucket is left out until it is empty, which takes more elections than a search has.
std::string RateLimit::fingerprint(Instant now, bool leads, Duration fault_cooldown) const {
    const bool delays = leads && returned_soon_ && next_token_at_ > now;
    return since(now, broken_check_at_, fault_cooldown) + (delays ? until(now, next_token_at_) : "");
}

std::string FailedTargets::fingerprint(Instant now) const {
    std::string text;
    for (const auto& [id, age] : recent(now)) text += id.text() + std::to_string(age.count());
    return text + "L" + unproven_.text();
}

std::string HeadAttempts::fingerprint(Instant now) const {
    const auto text = std::to_string(std::min(futile_starts_, 2U)) + (started_ ? "s," : ",");
    return futile_starts_ >= 2 ? text + since(now, futile_at_, pause_) : text;
}

std::string LeaderChoice::fingerprint(Instant now, const LeaderInputs& in) const {
    const auto longest =
        std::max({in.settings.recovery_grace, in.settings.catchup_timeout, in.settings.succession.pace});
    return since(now, elected_at_, longest) + until(now, liveness(in).dead_at()) + (healthy_at_ ? "h" : "") +
           (fitness(in) == Fitness::aged ? "a" : "") + succession_.fingerprint(now);
}

std::string IdleLeader::fingerprint(Instant now) const {
    const auto waited = idle_since_election_ ? since(now, handed_at_, std::chrono::seconds{3}) : "";
    return std::string{idle_since_election_ ? "Ie" : "I"} + waited + (has_tried_ ? "t," : ",");
}

std::string HandOverRun::fingerprint(Instant now) const {
    std::string text = "H" + std::to_string(static_cast<int>(stop_)) +
                       std::to_string(static_cast<int>(transfer_)) +
                       std::to_string(static_cast<int>(request_.cause)) + (request_.stop ? "s" : "") +
                       (ranked_ ? "r" : "") + (fallback_ ? "f" : "") + std::to_string(target_index_);
    text += std::string{request_.after_commit ? "w" : ""} + (request_.raft_may_choose ? "c" : "");
    for (const auto& group : request_.successors)
        for (const auto& id : group) text += "," + id.text();
    for (const auto& target : targets_) text += ";" + target.text();
    if (next_deadline()) text += std::to_string((stop_soft_deadline_ - now).count());
    return text;
}

std::string SequencerStart::fingerprint(Instant now) const {
    const auto number = [](std::uint64_t value) { return std::to_string(value) + ","; };
    std::string text = number(static_cast<std::uint64_t>(phase_));
    const auto head = [&](const Head& block) {
        text += number(block.number.value()) + number(block.hash.bytes[0]);
    };
    if (phase_ != Phase::idle) {
        if (replicated_) head(*replicated_);
        if (postable_from_) text += "r" + number(postable_from_->value());
    }
    // In other phases these are left over, and are written before they are read again.
    if (phase_ > Phase::confirming && phase_ != Phase::reading_head && phase_ != Phase::awaiting_opinions)
        head(node_);
    if (phase_ == Phase::posting || phase_ == Phase::inserting) text += number(posting_.value());
    if (phase_ == Phase::inserting) text += std::to_string((insert_until_ - now).count());
    return text;
}

std::string Succession::fingerprint(Instant now) const {
    std::string text = "S";
    for (const auto& [id, from] : better_since_)
        text += id.text() + since(now, from, std::max(rules_.settle, rules_.priority_wait));
    return text;
}

// The rest of the 5 minutes of distrust, the count of turns and the single timestamps are left out. They would
// multiply the states, and act only after more time and more blocks than a search has.
std::string BlockWatch::fingerprint(Instant now) const {
    std::string text = now < distrusted_until_ ? "Wd" : "W";
    if (begun_anew_) text += "s";
    // The model's other members report no turns, so `turns_` decides nothing there.
    if (expected_since_ && limit(Fitness::aged) > turn_) text += "l";
    if (expected_since_)
        text += capped(now - *expected_since_, timeout_) + capped(now - worked_at_, limit(Fitness::unhealthy));
    if (block_time()) text += std::to_string(block_time()->count());
    return text;
}

// Times that only change the member's report are left out. The others count only while the node lags.
std::string Feed::fingerprint(Instant now) const {
    std::string text = "F" + std::to_string(last_seen_.value()) + (node_ ? "n" : "") + (fell_ ? "f" : "") +
                       (was_away_ ? "a" : "");
    if (last_seen_ == BlockNumber{} || last_seen_ >= stored_) return text;
    text += capped(now - moved_at_, grace_) + (seen_at_ < moved_at_ + grace_ ? "m" : "") +
            std::to_string(due(grace_, true).value()) + "," + capped(wait_until_ - now, Duration::max());
    for (const auto& [number, at] : recent_)
        if (number > last_seen_) text += capped(now - at, grace_);
    if (window_ > 1) text += "w";
    for (const auto& block : posted_)
        text +=
            (block.ahead ? "P" : "p") + capped(std::min(block.until, now + grace_ * 10) - now, Duration::max());
    return text;
}

}  // namespace conductor::control
