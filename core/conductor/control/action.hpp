// The calls that the policy can request, and their results. One call to the sequencer node and one to Raft may
// be in flight at the same time, so that a hanging node cannot delay a leadership transfer. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/conductor/peer_status/table.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::control {

using peer_status::Head;
using Call = Ordinal<struct CallTag>;  ///< identifies one call; never reused

/// The reason for a leadership transfer, as transfer strategies receive it.
enum class Cause : std::uint8_t { unhealthy = 1, shutdown = 2, operator_asked = 3, policy = 4 };

// ---- calls to the node --------------------------------------------------------------------------------------

struct AskActive {};  ///< → ActiveIs
struct AskHead {};    ///< newest block of the execution layer → HeadIs
struct AskBlock {
    BlockNumber number;
};  ///< its canonical block of that height → HeadIs, not_found
struct PostPayload {
    BlockNumber number;
};  ///< post a payload from the log → Done; `refused` if it is too large
struct FetchPayload {
    Head block;
};  ///< read it from the node and check its hash; the port keeps it → Done
struct StartSequencer {
    BlockHash head;
};  ///< → Done; after a failure the outcome is unknown
struct StopSequencer {};  ///< → Done, maybe with the head; after a failure the outcome is unknown

// ---- calls to Raft ------------------------------------------------------------------------------------------

struct ConfirmLeadership {};  ///< read-index request, then read the replicated head → Confirmed
struct CommitPayload {
    Head block;
};  ///< commit the result of FetchPayload → Done
struct FailedTarget {
    ServerId id;
    Duration age{};
    friend bool operator==(const FailedTarget&, const FailedTarget&) = default;
};
struct RankTargets {  ///< ask the transfer strategy → Ranked; from memory, no network
    Cause cause{};
    std::vector<FailedTarget> failed;  ///< targets that failed in the last 30 s
};
struct TransferLeadership {  ///< → Done once this member no longer leads
    ServerId target;         ///< empty: Raft chooses
};

struct AwaitCommit {};  ///< → Done right after the next commit; the control loop answers it itself

using Task =
    std::variant<AskActive, AskHead, AskBlock, PostPayload, FetchPayload, StartSequencer, StopSequencer,
                 ConfirmLeadership, CommitPayload, RankTargets, TransferLeadership, AwaitCommit>;

enum class CallTarget : std::uint8_t { node, raft };
[[nodiscard]] constexpr CallTarget target_of(const Task& task) noexcept {
    return task.index() < 7 ? CallTarget::node : CallTarget::raft;
}
/// The label for metrics and logs.
[[nodiscard]] constexpr const char* name_of(const Task& task) noexcept {
    constexpr const char* names[] = {"active", "head",    "block",  "post", "fetch",    "start",
                                     "stop",   "confirm", "commit", "rank", "transfer", "await"};
    return names[task.index()];
}

struct Action {
    Call call;
    Task task;
    Duration limit{};  ///< after this time the policy abandons the call
};

// ---- answers -----------------------------------------------------------------------------------------------

enum class FailureKind : std::uint8_t {
    timed_out,
    unreachable,   ///< no response
    remote_error,  ///< answered with an error; may be tried again
    refused,       ///< a retry would fail too
    bad_config,    ///< an operator must change something
    unsupported,
    not_found,
    not_leader,
    transfer_in_progress,
    other,
    corrupt,  ///< the node refused a payload whose content does not have its block hash
};
[[nodiscard]] constexpr const char* name_of(FailureKind kind) noexcept {
    constexpr const char* names[] = {
        "timed_out", "unreachable", "remote_error",         "refused", "bad_config", "unsupported",
        "not_found", "not_leader",  "transfer_in_progress", "other",   "corrupt"};
    return names[static_cast<std::size_t>(kind)];
}

struct Failed {
    FailureKind kind{FailureKind::other};
    std::string text;  ///< unchanged from the other side, because alerts match it
};
struct Done {
    bool already{false};  ///< the node was in the requested state before the call
    std::optional<BlockHash> head;
    std::size_t bytes{0};  ///< of a posted payload
};
struct ActiveIs {
    bool active{false};
};
struct HeadIs {
    Head head;
};
struct Confirmed {
    Term term;                                 ///< in which leadership was confirmed
    std::optional<Head> head;                  ///< the replicated payload; empty: no payload was ever committed
    std::optional<BlockNumber> postable_from;  ///< payloads from here up to `head` can be posted; empty: none
};
/// Further fields for the log lines of op-conductor's round-robin transfer.
struct RoundRobin {
    std::vector<std::string> addresses;  ///< of the targets, in their order
    std::size_t voters{0};
};
struct Ranked {
    std::vector<ServerId> targets;            ///< best first; empty: Raft chooses
    std::optional<RoundRobin> round_robin{};  ///< if set, op-conductor's log messages are used
};

using Answer = std::variant<Failed, Done, ActiveIs, HeadIs, Confirmed, Ranked>;

}  // namespace conductor::control
