// Adds a member's pause, its override and the overrides that it holds to what it tells others. Pure.
#pragma once

#include "core/conductor/control/orders.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/tools/cluster_view/report.hpp"

namespace conductor::daemon {

inline void add_orders(cluster_view::Report& report, const control::Orders& orders,
                       const peer_status::Table& peers) {
    const auto unix_ms = [](const std::optional<control::OrderRecord::Wall>& when) {
        return when ? std::optional<std::int64_t>{when->time_since_epoch().count()} : std::nullopt;
    };
    const auto& state = orders.state();
    if (state.overridden) report.override_until_ms = unix_ms(state.overridden->until);
    report.override_ending = orders.ending();
    report.override_ended = state.ended.has_value();
    if (const auto& pause = state.paused; pause && report.paused)
        report.pause = cluster_view::Pause{unix_ms(pause->since), pause->by, pause->reason, pause->drained};
    for (const auto& id : peers.held_overrides()) report.held_overrides.push_back(id.text());
}

inline void add_orders(peer_status::Status& status, const control::Orders& orders,
                       const peer_status::Table& peers) {
    // The control loop learns of an override one turn later.
    if (const auto& record = orders.state().overridden) {
        status.overridden = peer_status::Tristate::yes;
        if (record->since)
            status.override_since_ms = static_cast<std::uint64_t>(record->since->time_since_epoch().count());
    }
    status.seen_overrides = peers.seen_overrides();
}

}  // namespace conductor::daemon
