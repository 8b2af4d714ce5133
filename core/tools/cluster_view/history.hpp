// The events of all members as one history. Pure; any thread.
#pragma once

#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::cluster_view {

/// One member alone may get this event wrong.
[[nodiscard]] bool needs_other_members(const Event& event);
/// The event in the light of the other members' events. Empty if it did not happen.
[[nodiscard]] std::optional<Event> corrected(const Cluster& cluster, Event event);

/// Oldest first. An event that several members saw appears once.
[[nodiscard]] std::vector<Event> history(const Cluster& cluster);
/// The steps from the failure or the transfer before the latest election to the next block.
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
