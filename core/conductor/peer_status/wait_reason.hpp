// Every reason for which a member does not act, or a leader does not start its sequencer
// (docs/design/control-loop.md#what-a-member-waits-for). The report, the log and the history all show these.
// Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace conductor::peer_status {

// A name never changes, because programs read it. A sentence continues "it waits, because".
// clang-format off
#define CONDUCTOR_WAIT_REASONS(ROW) \
    /* ---- An attempt to start the sequencer has failed (control/sequencer_start.cpp). */ \
    ROW(unconfirmed,         "its leadership or the replicated head could not be confirmed") \
    ROW(no_first_poll,       "it has not asked the other members yet") \
    ROW(peer_overridden,     "another member is overridden") \
    ROW(peer_active,         "the Raft log is empty, and another sequencer is active") \
    ROW(peer_ahead,          "another member's node is above the replicated head, and cannot take over") \
    ROW(no_unsafe_head,      "the Raft log is empty, and the reports of the voters are missing or disagree") \
    ROW(head_unreadable,     "its node has not returned its head") \
    ROW(behind,              "its node lacks more blocks than it can post") \
    ROW(not_inserted,        "its node has not imported a posted block in time") \
    ROW(post_failed,         "a block could not be posted to its node") \
    ROW(post_too_large,      "its node refuses a posted block for its size") \
    ROW(payload_corrupt,     "the replicated head has a wrong block hash") \
    ROW(fork,                "its node is on another branch") \
    ROW(rival_of_override,   "its node is ahead, but lacks a block that an overridden node has published") \
    ROW(payload_unavailable, "its node is ahead, and does not return that block") \
    ROW(commit_failed,       "the newest block of its node could not be stored") \
    ROW(start_failed,        "its node has refused the start, or has not answered it") \
    ROW(left,                "its node has dropped stored blocks") \
    ROW(other_sequencer,     "its stopped node gets blocks that the Raft log lacks") \
    ROW(peer_silent,         "a member answers in Raft, but does not report whether it is overridden") \
    /* ---- The member is idle: it starts, stops and posts nothing (Situation::idle_because()). */ \
    ROW(paused,              "it is paused") \
    ROW(witness,             "it is a witness") \
    ROW(starting,            "it has not opened its Raft log, or its node has not responded yet") \
    ROW(no_conductor,        "its node has no conductor enabled") \
    ROW(other_chain,         "its node is on another chain") \
    /* ---- The state table leaves the node as it is (control/state_table.cpp). */ \
    ROW(chain_undecided,     "it cannot tell yet whether its node is on the cluster's chain") \
    ROW(no_cluster,          "it is in no cluster, and has not started the sequencer") \
    ROW(started_by_hand,     "the sequencer was started by hand, and no leader has been heard since") \
    ROW(startup_grace,       "it has just started beside an active sequencer, and may be elected") \
    ROW(rate_limit,          "the rate limit delays its transfer of leadership") \
    ROW(node_stuck,          "its node keeps offering a conflicting block") \
    /* ---- Something else comes first (Policy::wait_reason()). */ \
    ROW(state_unknown,       "its node has not said whether it sequences") \
    ROW(transferring,        "it is transferring leadership") \
    ROW(backing_off,         "its last action has failed, and the next try is not due yet") \
    ROW(shutting_down,       "the conductor is shutting down") \
    /* ---- Only readers have this one. */ \
    ROW(unknown,             "of a reason that only a later version knows")
// clang-format on

#define CONDUCTOR_AS_VALUE(name, sentence) name,
enum class WaitReason : std::uint8_t { CONDUCTOR_WAIT_REASONS(CONDUCTOR_AS_VALUE) };
#undef CONDUCTOR_AS_VALUE

struct WaitReasonTexts {
    WaitReason value;
    const char* name;
    const char* sentence;
};

#define CONDUCTOR_AS_TEXTS(name, sentence) {WaitReason::name, #name, sentence},
inline constexpr auto wait_reasons =
    std::to_array<WaitReasonTexts>({CONDUCTOR_WAIT_REASONS(CONDUCTOR_AS_TEXTS)});
#undef CONDUCTOR_AS_TEXTS
#undef CONDUCTOR_WAIT_REASONS

[[nodiscard]] constexpr const char* name_of(WaitReason reason) {
    return wait_reasons.at(static_cast<std::size_t>(reason)).name;
}

[[nodiscard]] constexpr const char* sentence_of(WaitReason reason) {
    return wait_reasons.at(static_cast<std::size_t>(reason)).sentence;
}

[[nodiscard]] constexpr WaitReason wait_reason_named(std::string_view name) {
    for (const auto& reason : wait_reasons)
        if (name == reason.name) return reason.value;
    return WaitReason::unknown;
}

}  // namespace conductor::peer_status
