// Builds what a member tells about itself: `conductor_peerStatus` for the other members, and `conductor_status`
// for operators. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/conductor/control/control_loop.hpp"
#include "core/daemon/rules/node_standing.hpp"
#include "core/tools/cluster_view/report.hpp"

namespace conductor::daemon {

/// The parts of a member that both answers are read from.
struct MemberParts {
    const ServerId& id;
    const std::string& version;
    const control::ControlLoop& loop;
    const NodeStanding& node;
    const control::RaftView& cluster;
    const control::RaftView& readiness;  ///< `cluster` with the further reasons of `/readyz`
    Instant now;
};

/// This member leads, the chain stands, and no node is known to have the replicated head.
[[nodiscard]] bool stranded(const MemberParts& member);
[[nodiscard]] peer_status::Status member_status(const MemberParts& member, Duration lease_timeout);
/// Leaves to the caller: `unix_ms`, `term`, `address`, `address_moved`, `publishes_unstored`, `settings`,
/// `events`, and the fields about identity, pause and override other than `paused` and `overridden`.
[[nodiscard]] cluster_view::Report member_report(const MemberParts& member,
                                                 const std::function<std::string(const ServerId&)>& rpc_url);

}  // namespace conductor::daemon
