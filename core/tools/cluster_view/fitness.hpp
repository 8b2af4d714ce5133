// Decides from the reports whether a member could lead, and what would make it fit. The diagnosis and the
// commands share these rules, so that no command refuses what the diagnosis advises. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/advice.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

struct Hindrance {
    std::string reason;
    Advice advice;
};

/// The member does not respond, is not ready, is unhealthy, or its node is forked or behind. While blocks come,
/// a pending_gate() counts too.
[[nodiscard]] std::optional<Hindrance> why_unfit(const Cluster& cluster, const Member& member);
/// For a member with a report: one of its gating checks has had no result yet.
[[nodiscard]] std::optional<Hindrance> pending_gate(const Member& member);
/// The member is unfit, not a voter, overridden or paused.
[[nodiscard]] std::optional<Hindrance> why_not_leader(const Cluster& cluster, const Member& member);
/// The member is a voter that responds, is ready and has contact with a leader.
[[nodiscard]] bool is_working_voter(const Member& member);
/// The member is a working voter that keeps up with the leader's log, so no commit would wait for it.
[[nodiscard]] bool counts_for_quorum(const Cluster& cluster, const Member& member);
/// Nothing hinders it from leading, and its node responds.
[[nodiscard]] bool could_lead(const Cluster& cluster, const Member& member);
/// How many further voters can fail, whichever they are, while a majority with a member that could lead
/// remains. -1 if no leader has such a majority now.
[[nodiscard]] int spare_voters(const Cluster& cluster);
/// The voter with a node, other than `leaving`, that is best prepared to lead, even if none can. Null if there
/// is no other.
[[nodiscard]] const Member* best_successor(const Cluster& cluster, const std::string& leaving);

/// What the member's log lacks of the leader's, as a clause that begins with `the log of ID`. Empty if it keeps
/// up, or if no report can tell.
[[nodiscard]] std::string missing_log(const Cluster& cluster, const Member& member);

/// Why no leader could continue from the blocks of this overridden member, however fit it is.
[[nodiscard]] std::optional<Hindrance> why_override_must_last(const Cluster& cluster, const Member& member);

/// The member's conductor gets no response from its node.
[[nodiscard]] bool node_is_silent(const Member& member);
/// The same, or the node has told no head for some seconds.
[[nodiscard]] bool node_hangs(const Member& member);
/// The node has a separate execution client, and only that does not respond.
[[nodiscard]] bool engine_is_silent(const Member& member);
[[nodiscard]] bool is_behind(const Cluster& cluster, const Member& member);
/// As a leader it follows op-conductor's table, and stops an unhealthy sequencer even without a successor.
[[nodiscard]] bool stops_if_unhealthy(const Report& report);
[[nodiscard]] bool is_drained(const Member& member);
/// Whether `id` was drained when this member last heard from it. Empty if the member does not tell.
[[nodiscard]] std::optional<bool> knows_of_drain(const Member& member, const std::string& id);

/// For a member that is starting: a sentence without its full stop, and the advice.
[[nodiscard]] std::string opening_log_of(const Member& member);
[[nodiscard]] Advice advice_for_opening_log(std::vector<std::string> ids);
/// For a member whose node has refused a start, or has not answered it.
[[nodiscard]] std::string remedy_of_failed_start(const Member& member);
/// For a member without a report.
[[nodiscard]] Advice advice_for_silence(const Member& member);
/// For a member with `Report::exhausted`.
[[nodiscard]] Advice advice_for_exhaustion(const Member& member);
/// For a member whose health check fails.
[[nodiscard]] Advice advice_for_health(const Member& member);
/// For a member whose node is off the replicated chain, while another node is on it.
[[nodiscard]] Advice advice_for_branch(const Member& member);
/// For a paused member.
[[nodiscard]] Advice advice_for_pause(const Member& member);
/// advice_for_pause() as text.
[[nodiscard]] std::string fix_for_pause(const Member& member);
/// The advice to restart the member's op-node, with a space at its end, if the node may still be overridden;
/// otherwise empty. Put it before every command that resumes the member.
[[nodiscard]] std::string before_resume(const Member& member);

/// For a member with a `Report::node_blocker`.
[[nodiscard]] Advice advice_for_node_blocker(const Member& member);
/// For a member whose node only looks broken, so that a plain restart of it would not help.
[[nodiscard]] std::optional<Advice> advice_for_known_cause(const Member& member);

/// For Cluster::on_other_chain(): the fact as a clause, and its fix.
[[nodiscard]] std::string other_chain_of(const Member& member);
[[nodiscard]] Advice advice_for_other_chain(const Member& member);

}  // namespace conductor::cluster_view
