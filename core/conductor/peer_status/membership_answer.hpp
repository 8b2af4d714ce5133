// What another conductor has answered to a membership query. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/lib/base/ordinal.hpp"

namespace conductor::peer_status {

enum class MembershipAnswer : std::uint8_t {
    silent,      ///< no readable response
    no_cluster,  ///< the conductor is in no cluster
    not_listed,  ///< its cluster lists neither this id nor this address
    listed,      ///< as voter or non-voter, since a member may have been demoted after it voted
};

struct PeerAnswer {
    ServerId id;  ///< as in `peers.rpc`
    MembershipAnswer membership{MembershipAnswer::silent};
    std::string answer{};      ///< the raw result; empty if there is none
    LogIndex version{};        ///< of its configuration
    bool other_voters{false};  ///< its configuration has a voter besides the member that asks

    // From `conductor_peerStatus`, which is called after the membership has arrived. op-conductor lacks it.
    bool status_missing{false};  ///< that call got no response
    ServerId answers_as{};
    std::string cluster_id{};
    bool founding{false};

    bool out_of_reach{false};      ///< nothing has come from its host, not even a refused connection
    bool raft_port_silent{false};  ///< only a candidate is asked there
};

}  // namespace conductor::peer_status
