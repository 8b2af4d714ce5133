#include "core/raft/consensus/describe.hpp"

namespace conductor::consensus {

std::string client_text(RejectReason why, const std::string& detail) {
    switch (why) {
        case RejectReason::not_leader:
            return "node is not the leader";
        case RejectReason::leadership_lost:
            return "leadership lost while committing log";
        case RejectReason::transfer_in_progress:
            return "leadership transfer in progress";
        case RejectReason::already_bootstrapped:
            return "bootstrap only works on new clusters";
        case RejectReason::not_a_voter:
            return "node is not a voter";
        case RejectReason::configuration_changed:
            return "configuration changed since " + detail;
        case RejectReason::invalid_configuration:
            return detail;
        case RejectReason::no_peer:
            return "cannot find peer";
        case RejectReason::self_transfer:
            return "cannot transfer leadership to itself";
        case RejectReason::unknown_peer:
            return "cannot find replication state for " + detail;
        case RejectReason::replication_failed:
            return "replication failed";
        case RejectReason::timeout_now_failed:
            return "failed to make TimeoutNow RPC to " + detail;
        case RejectReason::transfer_timeout:
            return "leadership transfer timeout";
        case RejectReason::store_stalled:
            return "the store has stalled";
        case RejectReason::timed_out:
            return "timed out enqueuing operation";
        case RejectReason::did_not_catch_up:
            return "failed to add voter: " + detail;
    }
    return "unknown refusal";
}

std::string go_text(const Server& server) {
    const std::string suffrages[] = {"Voter", "Nonvoter", "Staging"};
    return "{" + suffrages[static_cast<std::size_t>(server.suffrage)] + " " + server.id.text() + " " +
           server.address + "}";
}

std::string go_text(const Configuration& configuration) {
    std::string text = "{[";
    for (std::size_t i = 0; i < configuration.servers.size(); ++i)
        text += (i == 0 ? "" : " ") + go_text(configuration.servers[i]);
    return text + "]}";
}

const char* name_of(VoteDecision decision) noexcept {
    constexpr const char* names[] = {"granted",    "held",        "unknown_member", "leader_alive",
                                     "stale_term", "not_a_voter", "already_voted",  "log_behind"};
    return names[static_cast<std::size_t>(decision)];
}

}  // namespace conductor::consensus
