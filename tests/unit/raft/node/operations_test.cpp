// Reads, transfers and membership changes in a cluster of one.
#include "core/conductor/chain_log/chain_log.hpp"

#include "core/conductor/payload/transcode.hpp"
#include "tests/unit/raft/node/one_node.hpp"

using namespace conductor;
using namespace conductor::raft_node;
using namespace conductor::raft_node::test;
using namespace std::chrono_literals;

namespace {

/// The result of a request.
template <class T, class E = RequestError>
class Reply {
public:
    [[nodiscard]] std::function<void(Result<T, E>)> done() const {
        return [result = result_](Result<T, E> answer) {
            REQUIRE_FALSE(result->has_value());
            result->emplace(std::move(answer));
        };
    }
    [[nodiscard]] bool arrived() const { return result_->has_value(); }
    [[nodiscard]] std::string text() const {
        if (!arrived()) return "no answer";
        return (*result_)->has_value() ? "ok" : (*result_)->error().text;
    }
    [[nodiscard]] const Result<T, E>& operator*() const { return **result_; }

private:
    std::shared_ptr<std::optional<Result<T, E>>> result_ = std::make_shared<std::optional<Result<T, E>>>();
};

ConfirmedHead confirmed(Node& node) {
    const Reply<ConfirmedHead> reply;
    node.raft_node->confirm(reply.done());
    REQUIRE(node.until([&] { return reply.arrived(); }));
    REQUIRE(reply.text() == "ok");
    return **reply;
}

std::string payload_text(Node& node, std::uint64_t number) {
    const Reply<std::string, ErrorText> reply;
    node.raft_node->payload_json(BlockNumber{number}, reply.done());
    REQUIRE(node.until([&] { return reply.arrived(); }));
    return (*reply).has_value() ? **reply : "error: " + reply.text();
}

/// Commits blocks `from` to `to`, each on the one before.
void commit_chain(Node& node, std::uint64_t from, std::uint64_t to) {
    for (auto number = from; number <= to; ++number) REQUIRE(node.committed(block(number)) == "ok");
}

}  // namespace

TEST_CASE("a leader confirms its term and its committed head", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    const auto empty = confirmed(node);
    CHECK(empty.term == Term{2});
    CHECK_FALSE(empty.head.has_value());
    CHECK_FALSE(empty.postable_from.has_value());

    commit_chain(node, 10, 13);
    const auto full = confirmed(node);
    REQUIRE(full.head.has_value());
    CHECK(full.head->number == BlockNumber{13});
    CHECK(full.postable_from == BlockNumber{10});
}

TEST_CASE("hundreds of ancestors of the head stay available", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    commit_chain(node, 10, 310);
    CHECK(confirmed(node).postable_from == BlockNumber{10});
}

TEST_CASE("the available ancestors end where the parent hash does not match", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(sibling_of(block(10))) == "ok");
    node.raft_node->commit_compared(block(11), [](const auto&) {});  // as after an override
    REQUIRE(node.until([&] { return node.head() == 11; }));
    commit_chain(node, 12, 12);
    CHECK(confirmed(node).postable_from == BlockNumber{11});
}

TEST_CASE("a node's head is not stored if another block has taken its number since the comparison",
          "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    commit_chain(node, 10, 11);
    std::string error;
    node.raft_node->commit_compared(sibling_of(block(11)),
                                    [&](const auto& stored) { error = stored ? "none" : stored.error().text; });
    REQUIRE(node.until([&] { return !error.empty(); }));
    CHECK(error == control::conflict_error);
}

TEST_CASE("a confirmed head includes all earlier commits", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    const auto commit = node.commit(block(7));
    REQUIRE(node.until([&] { return commit.arrived(); }));
    const auto confirmed_head = confirmed(node);
    REQUIRE(confirmed_head.head.has_value());
    CHECK(confirmed_head.head->number == BlockNumber{7});
}

TEST_CASE("a follower rejects reads and leadership transfers", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    REQUIRE(node.until([&] { return node.ready; }));
    const Reply<ConfirmedHead> read;
    node.raft_node->confirm(read.done());
    CHECK(read.text() == "node is not the leader");
    const Reply<void> transfer;
    node.raft_node->transfer({}, transfer.done());
    CHECK(transfer.text() == "node is not the leader");
    REQUIRE(transfer.arrived());
    CHECK((*transfer).error().why == consensus::RejectReason::not_leader);
}

TEST_CASE("a sole voter has no target for a leadership transfer", "[raft_node][requests][S-24]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    const Reply<void> anybody;
    node.raft_node->transfer({}, anybody.done());
    CHECK(anybody.text() == "cannot find peer");
    const Reply<void> itself;
    node.raft_node->transfer(ServerId{"a"}, itself.done());
    CHECK(itself.text() == "cannot transfer leadership to itself");
    CHECK(node.raft_node->holds_lease());
}

TEST_CASE("a membership change is answered when it is committed, and increases the version",
          "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");
    const auto before = node.raft_node->membership().version;

    disk.hang();
    const Reply<void> added;
    node.raft_node->change(consensus::Change::add_nonvoter, ServerId{"b"}, "10.0.0.2:50050", before,
                           added.done());
    REQUIRE(node.until([&] { return disk.hangs(); }));
    CHECK_FALSE(added.arrived());
    disk.resume();
    REQUIRE(node.until([&] { return added.arrived(); }));
    CHECK(added.text() == "ok");
    CHECK(node.raft_node->membership().servers.size() == 2);

    const Reply<void> stale;
    node.raft_node->change(consensus::Change::remove_server, ServerId{"b"}, {}, before, stale.done());
    REQUIRE(node.until([&] { return stale.arrived(); }));
    CHECK(stale.text().starts_with("configuration changed since "));
}

TEST_CASE("a membership change on a hanging disk fails when leadership is lost", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk, 200ms};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");
    disk.hang();
    const Reply<void> added;
    node.raft_node->change(consensus::Change::add_nonvoter, ServerId{"b"}, "10.0.0.2:50050", {}, added.done());
    REQUIRE(node.until([&] { return added.arrived(); }));
    CHECK(added.text() == "leadership lost while committing log");
    disk.resume();
}

TEST_CASE("the head and former heads are returned as JSON", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    commit_chain(node, 10, 13);
    for (const std::uint64_t number : {10U, 13U}) {
        const auto decoded = payload::envelope_from_json(payload_text(node, number), {});
        REQUIRE(decoded.has_value());
        CHECK(decoded->number == BlockNumber{number});
    }
    CHECK(payload_text(node, 9) == "error: payload 9 is not in the log");
}

TEST_CASE("a stored payload with an unexpected hash is not returned", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    commit_chain(node, 10, 11);
    disk.overwrite(LogIndex{3}, sibling_of(block(10)).ssz);
    CHECK(payload_text(node, 10) == "error: payload 10 has another hash in the log");
}

TEST_CASE("a stopped node rejects requests", "[raft_node][requests]") {
    MemoryDisk disk;
    Node node{disk};
    node.bootstrap();
    REQUIRE(node.committed(block(1)) == "ok");
    node.raft_node->stop(2s);
    const Reply<ConfirmedHead> late;
    node.raft_node->confirm(late.done());
    CHECK(late.text() == "raft is already shutdown");
}
