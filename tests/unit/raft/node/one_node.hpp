// One Raft node on a MemoryDisk. The test's thread runs its event loop.
#pragma once

#include <boost/asio/post.hpp>
#include <catch2/catch.hpp>
#include <set>
#include <utility>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/member/commit_judge.hpp"
#include "tests/support/checkout.hpp"
#include "tests/support/recorded_blocks.hpp"
#include "tests/unit/raft/node/memory_store.hpp"
#include "tests/unit/raft/node/run_until.hpp"

namespace conductor::raft_node::test {

using namespace conductor::test;
using namespace std::chrono_literals;
using chain_log::ChainLog;
using chain_log::ConfirmedHead;
using chain_log::Events;
using chain_log::Options;

/// Drops all messages.
class NoLinks final : public Links {
public:
    void set_members(const consensus::Configuration&) override {}
    void post(consensus::OutgoingMessage, RequestBody) override {}
    void close_connection(consensus::Exchange) override {}
    void reopen_bulk(const ServerId&) override {}
    bool delivers_to(const ServerId&) override { return false; }
};

/// The answer to one commit. Shared with the node, which may answer after the test has given up.
class Outcome {
public:
    [[nodiscard]] bool arrived() const { return result_->has_value(); }
    [[nodiscard]] bool good() const { return arrived() && (*result_)->has_value(); }
    [[nodiscard]] control::CommitError error() const { return (*result_)->error(); }
    [[nodiscard]] control::CommitDone done() const {
        return [result = result_](const auto& answer) { *result = answer; };
    }

private:
    std::shared_ptr<std::optional<Result<void, control::CommitError>>> result_ =
        std::make_shared<std::optional<Result<void, control::CommitError>>>();
};

inline const RecordedBlock& recorded() {
    static const auto blocks =
        recorded_blocks(std::filesystem::path{conductor::checkout::test_data()} / "commit");
    return blocks.front();
}

inline payload::Envelope block(std::uint64_t number) {
    return at_height(recorded(), number).envelope;
}

inline payload::Envelope sibling_of(const payload::Envelope& envelope) {
    std::vector<std::uint8_t> ssz{envelope.ssz.span().begin(), envelope.ssz.span().end()};
    ssz[504 + 31] ^= 0xff;
    return *payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
}

/// One node and the events that it has reported.
struct Node {
    explicit Node(MemoryDisk& disk, std::chrono::milliseconds stall = 2000ms, bool give_up_unreadable = false) {
        Options options;
        options.raft.self = {ServerId{"a"}, "10.0.0.1:50050"};
        options.raft.give_up_unreadable = give_up_unreadable;
        options.stall_timeout = stall;
        Events events;
        events.elected = [this](Term term) { elected.push_back(term); };
        events.stepped_down = [this](const auto&) { ++step_downs; };
        events.unreadable = [this](LogIndex index, const auto&) { unreadable.insert(index); };
        events.store_failed = [this](const auto& error) { failure = error; };
        raft_node.emplace(core, std::move(options), disk.open(), links, std::move(events));
        raft_node->start([this] { ready = true; });
    }
    ~Node() {
        raft_node->stop(2s);
        core.restart();
        core.poll();
    }

    template <class Condition>
    bool until(Condition condition, std::chrono::milliseconds limit = 30s) {
        return run_until(core, std::move(condition), limit);
    }

    void bootstrap() {
        REQUIRE(until([&] { return ready; }));
        raft_node->bootstrap({{{ServerId{"a"}, "10.0.0.1:50050", consensus::Suffrage::voter}}}, [](auto) {});
        REQUIRE(until([&] { return raft_node->holds_lease(); }));
    }

    Outcome commit(const payload::Envelope& envelope) {
        Outcome outcome;
        boost::asio::post(core, [this, envelope, done = outcome.done()] { judge.commit(envelope, {}, done); });
        return outcome;
    }
    std::string committed(const payload::Envelope& envelope) {
        const auto outcome = commit(envelope);
        if (!until([&] { return outcome.arrived(); })) return "no answer";
        return outcome.good() ? "ok" : outcome.error().text;
    }
    std::uint64_t head() const {
        return raft_node->head().head() ? raft_node->head().head()->number.value() : 0;
    }

    boost::asio::io_context core;
    NoLinks links;
    bool ready{false};
    std::vector<Term> elected;
    int step_downs{0};
    int siblings{0};
    member::CommitJudge judge{
        {[this] { return raft_node->logged_chain(); },
         [this](const auto& block) { return raft_node->refusal(block); },
         [this](const auto& block, const auto& done) { raft_node->append(block, done); },
         [this](bool rival) { siblings += rival ? 1 : 0; }, [](const auto&, const auto&) { return true; },
         [](auto, const auto& done) { done(control::Failed{control::FailureKind::unsupported, {}}); },
         [](const auto&) {}}};
    std::set<LogIndex> unreadable;
    std::optional<storage::StoreError> failure;
    std::optional<ChainLog> raft_node;
};

}  // namespace conductor::raft_node::test
