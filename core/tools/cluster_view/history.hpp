// The events of all members as one history. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// Oldest first. An event that several members saw appears once.
[[nodiscard]] std::vector<Event> history(const Cluster& cluster);
/// The part of history() that belongs to the latest election.
[[nodiscard]] std::vector<Event> last_failover(const Cluster& cluster);
/// Whether these events of one election show a transfer that no fault has caused.
[[nodiscard]] bool is_planned(const std::vector<Event>& events);
/// The member was elected after the last start of any sequencer.
[[nodiscard]] bool has_had_its_turn(const Cluster& cluster, const Member& member);
/// Sentences about the reorganisations of the last 10 minutes. Empty if there was none.
[[nodiscard]] std::string recent_reorganisation(const Cluster& cluster);
/// One sentence, without the time.
[[nodiscard]] std::string describe(const Event& event);

}  // namespace conductor::cluster_view
