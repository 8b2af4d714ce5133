#include "core/conductor/peer_status/ranking.hpp"

namespace conductor::peer_status {

namespace {

// op-conductor and older versions report only their health. op-conductor is unhealthy on every stalled chain,
// so that tells nothing about its node.
Continuation presumed_continuation(const Status& status, bool passes) {
    if (passes) return Continuation::ready;
    if (status.protocol != Protocol::conductord) return Continuation::unknown;
    const bool works = status.head && status.active != Tristate::unknown && status.forked != Tristate::yes &&
                       status.offers_rival != Tristate::yes;
    return works ? Continuation::behind : Continuation::cannot;
}

}  // namespace

Rank rank_of(const Status& status) {
    const bool passes = status.health != Health::unknown && status.health != Health::unhealthy;
    const bool told = status.continuation != Continuation::unknown;
    return {told ? status.continuation : presumed_continuation(status, passes), passes, !status.gave_up,
            status.health == Health::healthy, status.priority};
}

}  // namespace conductor::peer_status
