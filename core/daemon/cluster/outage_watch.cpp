#include "core/daemon/cluster/outage_watch.hpp"

#include <algorithm>

namespace conductor::daemon {

void OutageWatch::leader_known(Instant now, bool known) {
    elected_at_index_.reset();
    if (known) {
        lost_at_.reset();
    } else if (!lost_at_) {
        lost_at_ = now;
    }
}

void OutageWatch::elected(LogIndex last) {
    elected_at_index_ = last;
}

std::optional<Duration> OutageWatch::head_moved(Instant now, LogIndex index) {
    if (!lost_at_ || !elected_at_index_ || index <= *elected_at_index_) return std::nullopt;
    const auto took = now - *lost_at_;
    lost_at_.reset();
    return took;
}

Duration OutageWatch::sample(Instant now, bool own_stopped, const peer_status::View& others) {
    const bool all_stopped =
        own_stopped && std::ranges::all_of(others.rows, [](const peer_status::PeerEntry& row) {
            return row.known && row.status.active == peer_status::Tristate::no;
        });
    const auto since = idle_since_;
    idle_since_ = all_stopped ? std::optional{now} : std::nullopt;
    return all_stopped && since ? now - *since : Duration::zero();
}

}  // namespace conductor::daemon
