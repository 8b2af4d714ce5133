// Prints Raft messages and outputs, for failed assertions and for traces of the simulator.
#pragma once

#include <ostream>
#include <variant>

#include "core/raft/consensus/describe.hpp"

namespace conductor::consensus {

inline std::ostream& operator<<(std::ostream& out, const Position& at) {
    return out << at.term << ':' << at.index;
}

inline const char* name_of(Ballot ballot) {
    return ballot == Ballot::pre_vote ? "pre-vote" : "vote";
}

struct MessagePrinter {
    std::ostream& out;

    void operator()(const AppendRequest& m) const {
        if (m.heartbeat) {
            out << "heartbeat, term " << m.term;
            return;
        }
        out << "append, term " << m.term << ", after " << m.prev << ", " << m.count << " from " << m.first
            << ", commit " << m.commit;
    }
    void operator()(const AppendReply& m) const {
        out << (m.success ? "append taken" : "append refused") << ", term " << m.term << ", last " << m.last_log
            << (m.no_retry_backoff ? ", at once" : "");
    }
    void operator()(const VoteRequest& m) const {
        out << name_of(m.ballot) << ", term " << m.term << ", last " << m.last
            << (m.transfer ? ", transfer" : "");
    }
    void operator()(const VoteReply& m) const {
        out << name_of(m.ballot) << (m.granted ? " granted" : " refused") << ", term " << m.term;
    }
    void operator()(const SnapshotRequest& m) const {
        out << "snapshot, term " << m.term << ", up to " << m.last;
    }
    void operator()(const SnapshotReply& m) const {
        out << (m.success ? "snapshot taken" : "snapshot refused") << ", term " << m.term;
    }
    void operator()(const TimeoutNowRequest&) const { out << "timeout now"; }
    void operator()(const TimeoutNowReply&) const { out << "timeout now obeyed"; }
    void operator()(const ErrorReply& m) const { out << "error: " << m.text; }
};

inline const char* name_of(Role role) noexcept {
    switch (role) {
        case Role::follower:
            return "follower";
        case Role::pre_candidate:
            return "pre-candidate";
        case Role::candidate:
            return "candidate";
        case Role::leader:
            return "leader";
    }
    return "?";
}

inline const char* name_of(EntryType type) noexcept {
    switch (type) {
        case EntryType::command:
            return "command";
        case EntryType::noop:
            return "noop";
        case EntryType::add_peer:
            return "add_peer";
        case EntryType::remove_peer:
            return "remove_peer";
        case EntryType::barrier:
            return "barrier";
        case EntryType::configuration:
            return "configuration";
    }
    return "?";
}

inline std::ostream& operator<<(std::ostream& out, Role role) {
    return out << name_of(role);
}
inline std::ostream& operator<<(std::ostream& out, RejectReason why) {
    return out << client_text(why, {});
}
inline std::ostream& operator<<(std::ostream& out, VoteDecision decision) {
    return out << name_of(decision);
}
inline std::ostream& operator<<(std::ostream& out, EntryType type) {
    return out << name_of(type);
}
inline std::ostream& operator<<(std::ostream& out, const Configuration& c) {
    return out << go_text(c);
}
inline std::ostream& operator<<(std::ostream& out, const Message& message) {
    std::visit(MessagePrinter{out}, message);
    return out;
}

inline std::ostream& operator<<(std::ostream& out, const Output& output) {
    if (output.stepped_down)
        out << "stepped down from term " << output.stepped_down->term << ": " << output.stepped_down->why
            << '\n';
    if (output.leader) out << "leader is " << output.leader->leader.id << '\n';
    for (const auto& sent : output.send_now) out << "to " << sent.to << ": " << sent.message << '\n';
    if (const auto& write = output.write) {
        out << "write " << write->ticket;
        if (write->hard_state)
            out << ", term " << write->hard_state->term << " vote " << write->hard_state->vote_term << ' '
                << write->hard_state->vote_candidate;
        if (write->hard_state && write->hard_state->acked_end != Position{})
            out << ", owes " << write->hard_state->acked_end;
        if (write->snapshot)
            out << ", snapshot " << write->snapshot->last << " keep " << write->snapshot->first_kept;
        if (write->discard_log) out << ", discard the log";
        for (const auto& entry : write->put_back) out << ", put back " << entry.position;
        if (write->truncate) out << ", cut at " << *write->truncate;
        for (const auto& entry : write->entries) out << ", " << name_of(entry.type) << ' ' << entry.position;
        out << '\n';
    }
    for (const auto& promise : output.send_when_durable)
        out << "after " << promise.kept_by << " to " << promise.reply.to << ": " << promise.reply.message
            << '\n';
    for (const auto& accepted : output.accepted)
        out << "accepted " << accepted.request_id << " at " << accepted.position << '\n';
    for (const auto& refused : output.refused)
        out << "refused " << refused.request_id << ": " << client_text(refused) << '\n';
    for (const auto& read : output.reads) out << "read " << read.request_id << " at " << read.index << '\n';
    for (const auto& done : output.done) out << "done " << done.request_id << '\n';
    if (output.commit) out << "commit " << *output.commit << '\n';
    if (output.elected) out << "elected in term " << output.elected->term << '\n';
    for (const auto exchange : output.close_connection) out << "hang up " << exchange << '\n';
    for (const auto& id : output.reconnect) out << "reconnect " << id << '\n';
    for (const auto& refusal : output.votes_refused)
        out << name_of(refusal.ballot) << " of " << refusal.candidate.id << " refused: " << name_of(refusal.why)
            << '\n';
    for (const auto& id : output.lost_log) out << "forgetful " << id << '\n';
    return out;
}

}  // namespace conductor::consensus
