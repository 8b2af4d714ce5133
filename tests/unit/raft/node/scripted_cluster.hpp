// One real member in a cluster of three. The test plays the other two, which grant every vote and accept every
// entry. Members in `lagging` answer only heartbeats, and the rest when they have left that set.
#pragma once

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/raft/node/one_node.hpp"
#include "tests/unit/raft/node/recording_links.hpp"
#include "tests/unit/raft/node/run_until.hpp"

namespace conductor::raft_node::test {

struct ScriptedCluster {
    /// The lease is long, so that a test on a busy machine does not lose it.
    explicit ScriptedCluster(MemoryDisk& disk, Options options = {}, Duration lease = 60s) {
        options.raft.lease_timeout = lease;
        options.raft.self = {ServerId{"a"}, "10.0.0.1:50050"};
        Events events;
        events.elected = [this](Term) { role_changes.emplace_back("elected"); };
        events.stepped_down = [this](const auto&) { role_changes.emplace_back("stepped down"); };
        events.applied = [this](Duration) { on_applied(); };
        raft_node.emplace(core, std::move(options), disk.open(), links, std::move(events));
        bool ready = false;
        raft_node->start([&ready] { ready = true; });
        REQUIRE(until([&] { return ready; }));
    }
    ~ScriptedCluster() {
        raft_node->stop(2s);
        core.restart();
        core.poll();
    }

    [[nodiscard]] static consensus::Configuration members() {
        consensus::Configuration all;
        for (const std::string id : {"a", "b", "c"})
            all.servers.push_back({ServerId{id}, id + ":50050", consensus::Suffrage::voter});
        return all;
    }
    void lead() {
        raft_node->bootstrap(members(), [](auto) {});
        REQUIRE(until([&] { return raft_node->holds_lease(); }));
    }

    template <class Condition>
    bool until(Condition condition, std::chrono::milliseconds limit = 30s) {
        const auto answered = [&] {
            core.restart();
            core.poll();
            answer();
            return condition();
        };
        return run_until(core, answered, limit);
    }
    std::string committed(const payload::Envelope& envelope) {
        const Outcome outcome;
        raft_node->append(envelope, outcome.done());
        if (!until([&] { return outcome.arrived(); })) return "no answer";
        return outcome.good() ? "ok" : outcome.error().text;
    }
    /// Whether TimeoutNow was sent.
    [[nodiscard]] bool handed_over() const { return handed_over_; }

    boost::asio::io_context core;
    RecordingLinks links;
    std::set<ServerId> lagging;
    std::set<ServerId> empty;  ///< these have no log, and reject every append
    bool sent_snapshot{false};
    std::map<consensus::Exchange, consensus::Message> replies;  ///< of the real member
    std::vector<std::string> role_changes;
    std::function<void()> on_applied = [] {};
    std::optional<ChainLog> raft_node;

private:
    void answer() {
        auto requests = std::exchange(postponed_, {});
        std::ranges::move(std::exchange(links.posted, {}), std::back_inserter(requests));
        for (const auto& [to, exchange, message] : requests) {
            const auto reply = [&, id = to, name = exchange](consensus::Message what) {
                raft_node->receive({name, {id, {}}, std::move(what)});
            };
            if (const auto* vote = std::get_if<consensus::VoteRequest>(&message))
                reply(consensus::VoteReply{vote->ballot, vote->term, true});
            const auto* append = std::get_if<consensus::AppendRequest>(&message);
            if (append != nullptr && !append->heartbeat && lagging.contains(to)) {
                postponed_.push_back({to, exchange, message});
            } else if (append != nullptr && !append->heartbeat && empty.contains(to)) {
                reply(consensus::AppendReply{append->term, {}, false, true});
            } else if (append != nullptr) {
                auto& last = last_[to];
                reply(consensus::AppendReply{append->term, last, true, false});
                if (append->count > 0) last = LogIndex{append->first.value() + append->count - 1};
            }
            if (std::holds_alternative<consensus::TimeoutNowRequest>(message)) handed_over_ = true;
            if (std::holds_alternative<consensus::SnapshotRequest>(message)) sent_snapshot = true;
            if (!expects_reply(message)) replies.insert_or_assign(exchange, message);
        }
        links.bodies.clear();
    }

    std::map<ServerId, LogIndex> last_;  ///< the last log index of each scripted member
    std::vector<consensus::OutgoingMessage> postponed_;
    bool handed_over_{false};
};

}  // namespace conductor::raft_node::test
