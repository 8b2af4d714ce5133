#include "core/daemon/rules/member_report.hpp"

#include <vector>

#include "core/lib/base/text.hpp"

namespace conductor::daemon {

namespace {

// Longer than a call takes on a busy machine. Its own limit is several times as long.
constexpr Duration node_hangs_after = std::chrono::seconds{2};
constexpr Duration stranded_after = std::chrono::seconds{3};

std::string failing_gates(const control::ControlLoop& loop) {
    std::vector<std::string> gates;
    for (const auto& check : loop.health_report()) {
        const bool fails =
            check.status == control::CheckStatus::unhealthy || check.status == control::CheckStatus::degraded;
        if (check.role != control::CheckRole::gate || !fails) continue;
        const auto& reason = check.detail.empty() ? check.reason : check.detail;
        gates.push_back(check.instance + ": " + (reason.empty() ? "no result" : reason));
    }
    return text::join(gates, "; ");
}

std::string start_error_text(const control::StartFailure& failure) {
    std::string members;
    for (const auto& id : failure.blocked_by) members += " " + id.text();
    return failure.text + " (" + name_of(failure.why) + (members.empty() ? "" : ":" + members) + ")";
}

cluster_view::StartReason reported_reason(control::StartRefusal why) {
    using From = control::StartRefusal;
    using To = cluster_view::StartReason;
    switch (why) {
        case From::unconfirmed:
            return To::unconfirmed;
        case From::no_first_poll:
            return To::no_first_poll;
        case From::peer_overridden:
            return To::peer_overridden;
        case From::peer_active:
            return To::peer_active;
        case From::peer_ahead:
            return To::peer_ahead;
        case From::no_unsafe_head:
            return To::no_unsafe_head;
        case From::head_unreadable:
            return To::head_unreadable;
        case From::behind:
            return To::behind;
        case From::not_inserted:
            return To::not_inserted;
        case From::post_failed:
            return To::post_failed;
        case From::post_too_large:
            return To::post_too_large;
        case From::payload_corrupt:
            return To::payload_corrupt;
        case From::fork:
            return To::fork;
        case From::rival_of_override:
            return To::rival_of_override;
        case From::payload_unavailable:
            return To::payload_unavailable;
        case From::commit_failed:
            return To::commit_failed;
        case From::start_failed:
            return To::start_failed;
        case From::left:
            return To::left;
        case From::other_sequencer:
            return To::other_sequencer;
        case From::peer_silent:
            return To::peer_silent;
    }
    return To::unknown;
}

cluster_view::StartObstacle reported_obstacle(const control::StartFailure& failure) {
    cluster_view::StartObstacle out{reported_reason(failure.why)};
    for (const auto& id : failure.blocked_by) out.members.push_back(id.text());
    return out;
}

// The loop assumes health until the first check has ended. Others must see "unknown" instead.
peer_status::Health checked_health(const MemberParts& member) {
    if (!member.loop.health_since()) return peer_status::Health::unknown;
    const auto head = member.node.node_head();
    auto needed = member.node.stored_head();
    // After an override all nodes are above the replicated head, or beside it if the override has replaced that
    // block. If that made them unfit, a chain that has stood still for a while would find no member to continue
    // it. The branch is reported on its own.
    if (needed && head && head->number >= needed->number && member.loop.policy().goes_by_ancestry())
        needed = head;
    return control::own_health(member.loop.policy().situation().health, head, needed);
}

}  // namespace

// A sound leader's node lacks the replicated head for a moment after each commit, hence the standstill.
bool stranded(const MemberParts& member) {
    const auto& policy = member.loop.policy();
    const auto& situation = policy.situation();
    const auto& stored = member.node.stored_head();
    if (!member.cluster.holds_lease() || !stored || !member.node.node_head()) return false;
    const bool gave_up = !situation.node.may_lead() || policy.start_refusal();
    return gave_up && member.node.standstill(member.now) >= stranded_after &&
           !control::any_node_has(situation.peers, *stored, member.node.has_stored_head());
}

peer_status::Status member_status(const MemberParts& member, Duration lease_timeout) {
    const auto& situation = member.loop.policy().situation();
    peer_status::Status out;
    out.id = member.id;
    out.protocol = peer_status::Protocol::conductord;
    out.version = member.version;
    out.lease_timeout = lease_timeout;
    out.health = checked_health(member);
    out.paused = peer_status::tristate(situation.paused);
    out.overridden = peer_status::tristate(situation.overridden);
    if (situation.active == control::Active::no || situation.sequencing()) out.active = situation.active;
    out.ready = peer_status::tristate(member.cluster.not_ready().empty() && !member.loop.stopped());
    out.head = member.node.node_head();
    out.gave_up = member.loop.policy().block_watch().has_given_up(member.now);
    out.witness = member.loop.policy().witness();
    if (out.witness) out.health = peer_status::Health::unhealthy;  // see below
    if (!member.loop.policy().goes_by_ancestry()) return out;
    member.node.fill(member.now, out);
    // "Unhealthy" means "cannot lead" to every transfer strategy, and to members of older versions.
    if (!control::may_lead(out)) out.health = peer_status::Health::unhealthy;
    return out;
}

cluster_view::Report member_report(const MemberParts& member,
                                   const std::function<std::string(const ServerId&)>& rpc_url) {
    const auto& loop = member.loop;
    const auto& situation = loop.policy().situation();
    cluster_view::Report out;
    out.id = member.id.text();
    out.version = member.version;

    out.leader = member.cluster.holds_lease();
    out.leader_id = member.cluster.leader().id.text();
    const auto membership = member.cluster.membership();
    for (const auto& server : membership.servers)
        out.servers.push_back({server.id.text(), server.address, server.suffrage == consensus::Suffrage::voter,
                               rpc_url(server.id)});
    out.membership_version = membership.version.value();
    out.not_ready = loop.stopped() ? "stopped" : member.readiness.not_ready();

    out.health = to_text(checked_health(member));
    out.health_reason = failing_gates(loop);
    out.paused = situation.paused;
    out.overridden = loop.leader_overridden();
    out.witness = loop.policy().witness();
    if (const auto block_time = loop.policy().block_watch().block_time())
        out.block_time_ms = std::chrono::round<std::chrono::milliseconds>(*block_time).count();
    const auto asked = loop.policy().node_asked_since();
    const bool hangs = asked && member.now - *asked >= node_hangs_after;
    if (situation.active != control::Active::unknown && !situation.node_silent && !hangs)
        out.sequencing = situation.sequencing();
    const auto& failure = loop.policy().start_refusal();
    if (failure && situation.active != control::Active::yes) {
        out.start_obstacle = reported_obstacle(*failure);
        out.start_error = start_error_text(*failure);
    }
    member.node.fill(member.now, out);
    out.stranded = stranded(member);
    return out;
}

}  // namespace conductor::daemon
