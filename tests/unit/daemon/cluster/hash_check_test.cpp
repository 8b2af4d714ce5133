// The asynchronous check of block hashes (`commit.check-hash=async`).
#include "core/daemon/cluster/hash_check.hpp"

#include <dirent.h>
#include <sys/resource.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <set>

#include "core/conductor/payload/block_hash.hpp"
#include "tests/unit/raft/node/one_node.hpp"

using namespace conductor;
using namespace std::chrono_literals;
using raft_node::test::block;

namespace {

struct RecordingCommitter final : control::Committer {
    void commit(payload::Envelope envelope, std::string /*caller*/, control::CommitDone done) override {
        numbers.push_back(envelope.number.value());
        if (hold) {
            held = std::move(done);
        } else {
            done({});
        }
    }
    bool hold{false};
    control::CommitDone held;
    std::vector<std::uint64_t> numbers;
};

/// The block at this height, with its correct hash.
payload::Envelope valid_block(std::uint64_t number) {
    const auto made = block(number);
    const auto hash = payload::block_hash(made);
    REQUIRE(hash.has_value());
    std::vector<std::uint8_t> ssz{made.ssz.span().begin(), made.ssz.span().end()};
    std::ranges::copy(hash->bytes, ssz.begin() + 504);
    return *payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
}

bool eventually_checked(const daemon::HashCheck& check, std::uint64_t payloads) {
    for (int i = 0; i < 1000; ++i) {
        const auto stats = check.stats();
        if (stats.right + stats.wrong + stats.not_checked == payloads) return true;
        std::this_thread::sleep_for(10ms);
    }
    return false;
}

std::set<int> priorities_of_threads() {
    std::set<int> found;
    DIR* tasks = ::opendir("/proc/self/task");
    REQUIRE(tasks != nullptr);
    while (const auto* task = ::readdir(tasks))
        if (task->d_name[0] != '.')
            found.insert(::getpriority(PRIO_PROCESS, static_cast<id_t>(std::atoi(task->d_name))));
    ::closedir(tasks);
    return found;
}

}  // namespace

TEST_CASE("a payload with a wrong hash is committed and then counted", "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    int answers = 0;
    check.commit(valid_block(1), {}, [&](const auto& answer) { answers += answer.has_value() ? 1 : 0; });
    check.commit(raft_node::test::sibling_of(valid_block(2)), {},
                 [&](const auto& answer) { answers += answer.has_value() ? 1 : 0; });
    CHECK(answers == 2);
    CHECK(committer.numbers == std::vector<std::uint64_t>{1, 2});
    REQUIRE(eventually_checked(check, 2));
    CHECK(check.stats().wrong == 1);
}

TEST_CASE("a refused payload is not checked, because it may be of a chain with other forks",
          "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    committer.hold = true;
    check.commit(raft_node::test::sibling_of(valid_block(1)), {}, [](const auto&) {});
    committer.held(control::CommitError{"refused"});
    check.check_stored(valid_block(2));
    REQUIRE(eventually_checked(check, 1));
    CHECK(check.stats().right == 1);
    CHECK(check.stats().wrong == 0);
}

TEST_CASE("a payload with unknown keys is not checked, and ends the report of a wrong hash",
          "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    auto odd = raft_node::test::sibling_of(valid_block(2));
    check.check_stored(odd);
    check.check_stored(odd);
    REQUIRE(eventually_checked(check, 1));
    CHECK(check.stats().error.starts_with("block 2: payload has bad block hash"));

    odd.unknown_keys = Bytes::copy_of(R"({"executionPayload":{"a":1}})");
    check.commit(odd, {}, [](const auto&) {});
    REQUIRE(eventually_checked(check, 2));
    CHECK(check.stats().not_checked == 1);
    CHECK(check.stats().error.empty());
}

TEST_CASE("commits pass when the hash check cannot keep up", "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    const auto one = valid_block(1);
    for (int i = 0; i < 200; ++i) check.commit(one, {}, [](const auto&) {});
    CHECK(committer.numbers.size() == 200);
    REQUIRE(eventually_checked(check, 200));
    CHECK(check.stats().wrong == 0);
}

TEST_CASE("no payload is hashed while a commit is in progress", "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    committer.hold = true;
    check.commit(valid_block(1), {}, [](const auto&) {});
    committer.hold = false;
    check.commit(valid_block(2), {}, [](const auto&) {});
    std::this_thread::sleep_for(100ms);
    CHECK(check.stats().right == 0);
    committer.held({});
    CHECK(eventually_checked(check, 2));
}

TEST_CASE("the hashing thread has the lowest priority", "[daemon][commit]") {
    RecordingCommitter committer;
    daemon::HashCheck check{committer};
    check.commit(valid_block(1), {}, [](const auto&) {});
    REQUIRE(eventually_checked(check, 1));
    CHECK(priorities_of_threads().contains(19));
}
