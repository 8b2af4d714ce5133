// A member says what it waits for, and which commit it has refused
// (docs/design/control-loop.md#what-a-member-waits-for).
#include <utility>

#include "core/conductor/member/member.hpp"

namespace conductor::member {

namespace {

// op-node repeats a failed commit after a second, so a refusal that lasts is always younger.
constexpr Duration refusal_counts_for = std::chrono::seconds{5};

}  // namespace

// Every start and every transfer passes through some reasons. So only one that lasts for a tick is logged.
void Member::note_wait() {
    const auto reason = loop_.policy().wait_reason(now());
    const bool lasts = std::exchange(last_wait_, reason) == reason;
    if (!lasts || std::exchange(logged_wait_, reason) == reason || !reason) return;
    // A pause has its own line and event, and a witness never acts.
    if (reason == control::WaitReason::paused || reason == control::WaitReason::witness) return;
    history_.waits(*reason);
    write_log({control::Level::info,
               std::string{"waiting, because "} + sentence_of(*reason),
               "waits_for",
               {{"why", std::string{name_of(*reason)}}}});
}

// Strangers decide how often this is called, so only one task waits at a time.
void Member::caller_refused(std::string error, bool for_address) {
    if (posts_refusal_.exchange(true)) return;
    ports_.clock.post([this, error = std::move(error), for_address] {
        posts_refusal_.store(false);
        note_refusal({error, true});
        if (for_address) loop_.public_commit_refused();
    });
}

void Member::note_refusal(report::RefusedCommit refused) {
    if (!loop_.policy().situation().leads) return;
    refused_commit_ = std::move(refused);
    refusal_counts_until_ = now() + refusal_counts_for;
}

}  // namespace conductor::member
