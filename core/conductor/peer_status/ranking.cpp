#include "core/conductor/peer_status/ranking.hpp"

#include <algorithm>

namespace conductor::peer_status {

namespace {

// op-conductor reports only its health. It is unhealthy on every stalled chain,
// so that tells nothing about its node.
Continuation presumed_continuation(const Status& status, bool passes) {
    if (passes) return Continuation::ready;
    if (status.protocol != Protocol::conductord) return Continuation::unknown;
    const bool works = status.head && status.active != Tristate::unknown && status.forked != Tristate::yes &&
                       status.offers_rival != Tristate::yes;
    return works ? Continuation::behind : Continuation::cannot;
}

Bar bar_of(const PeerEntry& row) {
    if (row.witness) return Bar::witness;
    if (!row.member.voter) return Bar::nonvoter;
    if (row.status.overridden == Tristate::yes) return Bar::overridden;
    if (row.status.paused == Tristate::yes) return Bar::paused;
    if (row.status.ready == Tristate::no) return Bar::unready;
    // A report is up to two seconds old, so a member that has just died still looks fine. Raft knows better.
    return row.in_raft == Tristate::no ? Bar::out_of_reach : Bar::none;
}

}  // namespace

Rank rank_of(const Status& status) {
    const bool passes = status.health != Health::unknown && status.health != Health::unhealthy;
    const bool told = status.continuation != Continuation::unknown;
    return {told ? status.continuation : presumed_continuation(status, passes), passes, !status.gave_up,
            status.health == Health::healthy, status.priority};
}

// A follower has no contact with the others in Raft, so that does not count here.
bool Candidate::eligible() const {
    return (bar == Bar::none || bar == Bar::out_of_reach) && fit(*row) && row->status.paused == Tristate::no &&
           row->status.ready == Tristate::yes;
}

std::vector<Candidate> candidates(const View& view) {
    std::vector<Candidate> out;
    out.reserve(view.rows.size());
    for (const auto& row : view.rows) {
        Candidate next{&row, bar_of(row), rank_of(row.status), row.status.relapse_wait <= Duration::zero()};
        // A member judges its node by its own log. The transfer would wait for that log, with the sequencer
        // stopped.
        if (row.log_lags) next.rank.continuation = std::min(next.rank.continuation, Continuation::behind);
        out.insert(std::ranges::upper_bound(out, next.order(), std::greater{}, &Candidate::order), next);
    }
    return out;
}

}  // namespace conductor::peer_status
