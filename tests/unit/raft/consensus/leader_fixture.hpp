// Fixtures that elect a node and play its followers.
#pragma once

#include "fixtures.hpp"

namespace conductor::consensus::test {

inline AppendReply append_ok(std::uint64_t term, std::uint64_t last) {
    return {Term{term}, LogIndex{last}, true, false};
}
inline AppendReply append_rejected(std::uint64_t term, std::uint64_t last) {
    return {Term{term}, LogIndex{last}, false, true};
}

inline bool sends_request_to(const Output& out, char name, bool heartbeat) {
    for (const auto& [outgoing, append] : sent<AppendRequest>(out))
        if (outgoing.to == id_of(name) && append.heartbeat == heartbeat) return true;
    return false;
}
inline std::pair<OutgoingMessage, AppendRequest> request_to(const Output& out, char name, bool heartbeat) {
    INFO(out);
    for (const auto& found : sent<AppendRequest>(out))
        if (found.first.to == id_of(name) && found.second.heartbeat == heartbeat) return found;
    FAIL("no " << (heartbeat ? "heartbeat" : "append") << " to " << name);
    return {};
}

inline bool sends_append_to(const Output& out, char name) {
    return sends_request_to(out, name, false);
}

inline bool sends_heartbeat_to(const Output& out, char name) {
    return sends_request_to(out, name, true);
}

/// The first append in `out` for this member, heartbeats excluded. Fails the test if there is none.
inline std::pair<OutgoingMessage, AppendRequest> append_to(const Output& out, char name) {
    return request_to(out, name, false);
}

inline std::pair<OutgoingMessage, AppendRequest> heartbeat_to(const Output& out, char name) {
    return request_to(out, name, true);
}

/// Wins pre-vote and vote, and returns the leader's first output. Its no-op is not on disk yet.
inline Output win(Node& node, char voter = 'b') {
    const auto term = node.raft.term().next();
    node.answer(voter, node.wake(), VoteReply{Ballot::pre_vote, term, true});
    auto first_output = node.answer(voter, node.persist(), VoteReply{Ballot::vote, term, true});
    REQUIRE(node.raft.role() == Role::leader);
    return first_output;
}

/// Accepts all appends in `out` for the named members. Returns the leader's next outputs.
inline std::vector<Output> serve(Node& node, const Output& out, const std::string& names) {
    std::vector<Output> next;
    for (const auto& [outgoing, append] : sent<AppendRequest>(out)) {
        const auto name = outgoing.to.text().at(0);
        if (names.find(name) == std::string::npos) continue;
        const auto last =
            append.heartbeat ? node.raft.last().index.value() : append.prev.index.value() + append.count;
        next.push_back(node.receive(name, append_ok(append.term.value(), last), outgoing.exchange));
    }
    return next;
}
/// Serves requests and writes until none is left.
inline void settle(Node& node, Output out, const std::string& names) {
    std::vector<Output> todo{std::move(out)};
    for (int i = 0; i < 200 && !todo.empty(); ++i) {
        auto first = std::move(todo.front());
        todo.erase(todo.begin());
        for (auto& more : serve(node, first, names)) todo.push_back(std::move(more));
        if (first.write) todo.push_back(node.persist());
    }
    REQUIRE(todo.empty());
}
/// Calls settle() for `out`, and again for each of the next `wakes` deadlines.
inline void run(Node& node, Output out, const std::string& names, int wakes) {
    settle(node, std::move(out), names);
    for (int i = 0; i < wakes; ++i) settle(node, node.wake(), names);
}
/// The named members answer the heartbeats in `out`. Appends get no response.
inline void answer_heartbeats(Node& node, const Output& out, const std::string& names) {
    for (const auto& [outgoing, append] : sent<AppendRequest>(out)) {
        const auto name = outgoing.to.text().at(0);
        if (append.heartbeat && names.find(name) != std::string::npos)
            node.receive(name, append_ok(append.term.value(), node.raft.last().index.value() - 1),
                         outgoing.exchange);
    }
}

}  // namespace conductor::consensus::test
