#include "core/raft/consensus/describe.hpp"

namespace conductor::consensus {

namespace {

const char* go_name(Suffrage suffrage) {
    switch (suffrage) {
        case Suffrage::voter:
            return "Voter";
        case Suffrage::nonvoter:
            return "Nonvoter";
        case Suffrage::staging:
            return "Staging";
    }
    return "ServerSuffrage";
}

}  // namespace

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
    return std::string{"{"} + go_name(server.suffrage) + " " + server.id.text() + " " + server.address + "}";
}

std::string go_text(const Configuration& configuration) {
    std::string text = "{[";
    for (std::size_t i = 0; i < configuration.servers.size(); ++i)
        text += (i == 0 ? "" : " ") + go_text(configuration.servers[i]);
    return text + "]}";
}

const char* name_of(VoteDecision decision) noexcept {
    switch (decision) {
        case VoteDecision::granted:
            return "granted";
        case VoteDecision::held:
            return "held";
        case VoteDecision::unknown_member:
            return "unknown_member";
        case VoteDecision::leader_alive:
            return "leader_alive";
        case VoteDecision::stale_term:
            return "stale_term";
        case VoteDecision::not_a_voter:
            return "not_a_voter";
        case VoteDecision::already_voted:
            return "already_voted";
        case VoteDecision::log_behind:
            return "log_behind";
    }
    return "?";
}

}  // namespace conductor::consensus
