// What stories and the advice proof have in common: a running cluster, the things that a person does by hand,
// and the checks that look at the outcome from outside.
#pragma once

#include <string>
#include <vector>

#include "operator.hpp"

namespace conductor::sim::hosts {

using Hosts = std::vector<Host*>;

/// Three hosts whose conductors run and belong to no cluster yet.
Hosts start_hosts(World& world, NodeKind kind, const std::string& prefix = "seq-");
/// The same after `conductorctl bootstrap`, with some blocks. The leader comes first.
Hosts found_cluster(World& world, NodeKind kind, const std::string& prefix = "seq-");
/// The same with the seed's standing conditions. It is for stories that only the judges decide.
Hosts found_cluster_with_conditions(World& world, NodeKind kind);
/// Calls a method of that conductor as curl would, and waits. Returns whether it has succeeded.
bool call_rpc(Host& host, const std::string& method, const std::string& params = "[]");
/// op-conductor's runbook: all start paused, and the first one with `raft.bootstrap`. That one adds the others,
/// its sequencer is started by hand, and all are resumed. Returns whether every call has succeeded.
bool follow_runbook(const Hosts& hosts);
/// Gives all members a `control.block-timeout` of two or four block times. Call it first.
void choose_block_timeout(World& world);
/// Three to five members, near or 300 ms apart. Some may be witnesses, or the last one a nonvoter.
Hosts found_cluster_of_any_shape(World& world);
/// The host whose node sequences, or else the first one.
[[nodiscard]] Host& sequencer_of(const Hosts& hosts);
[[nodiscard]] Host& any_of(const Hosts& hosts);
[[nodiscard]] NodeKind any_kind(World& world);

/// Stops the conductor, empties its directory and starts it again.
void empty_directory(Host& host);
/// Does what the advice asks of a person. Returns false if it names nothing that can be done.
bool act_on(const cluster_view::Advice& advice, const Sight& sight, const Hosts& hosts);
[[nodiscard]] std::string describe(const cluster_view::Problem& problem);

// These throw a Violation.
void require(bool holds, const std::string& otherwise);
void require_done(const Outcome& outcome, const std::string& what);
void require_one_chain(const World& world);
void require_first_block(World& world, Duration limit, const std::string& when);
/// Within `limit` two blocks must be published in a row.
void require_blocks(const Hosts& hosts, Duration limit, const std::string& when);
/// If the chain stands although a member could produce, waits for a block or for the end of the limit.
/// If blocks reach no other node, waits until the verifier has judged `status`.
void let_the_judges_decide(World& world);
/// Ends all faults of hosts and network, and follows the advice of `status`. The chain must then run, unless a
/// person has to accept a risk first.
void mend(const Hosts& hosts);

}  // namespace conductor::sim::hosts
