// Which offers count as those of the member's own node, and which questions they cost.
#include "core/conductor/member/commit_judge.hpp"

#include <catch2/catch.hpp>
#include <deque>
#include <vector>

using namespace conductor;
using Catch::Contains;
using control::Failed;
using control::FailureKind;

namespace {

/// The log's blocks have their number in each byte.
BlockHash hash_of(std::uint64_t mark) {
    BlockHash hash;
    hash.bytes.fill(static_cast<std::uint8_t>(mark));
    return hash;
}

control::Answer node_block(std::uint64_t number, std::uint64_t mark) {
    return control::HeadIs{{BlockNumber{number}, hash_of(mark)}};
}

/// A leader whose log ends at block 10, and whose node answers when the test says so.
struct Bench {
    void offer(std::uint64_t number, std::uint64_t parent_mark) {
        payload::Envelope block;
        block.number = BlockNumber{number};
        block.hash = hash_of(200);
        block.parent = hash_of(parent_mark);
        judge.commit(block, "10.0.0.9:4000", [this](const Result<void, control::CommitError>& result) {
            answers.push_back(result ? "stored" : result.error().text);
        });
    }
    void node_says(const control::Answer& answer) {
        REQUIRE(questions.size() == 1);
        const auto done = questions.front();
        questions.pop_front();
        done(answer);
    }
    [[nodiscard]] control::StoredChain chain() const {
        if (empty) return {};
        return {control::Head{BlockNumber{10}, hash_of(10)},
                [](BlockNumber number) { return std::optional{hash_of(number.value())}; }};
    }

    bool leads{true};
    bool empty{false};
    int stored{0};
    std::vector<bool> offered;
    std::vector<std::string> answers, denied;
    std::deque<std::function<void(control::Answer)>> questions;
    member::CommitJudge judge{
        {[this] { return chain(); },
         [this](const auto&) { return leads ? std::nullopt : std::optional{control::CommitError{"follows"}}; },
         [this](const auto&, const control::CommitDone& done) {
             ++stored;
             done({});
         },
         [this](bool rival) { offered.push_back(rival); }, [](const auto&, const auto&) { return true; },
         [this](BlockNumber, const auto& done) { questions.push_back(done); },
         [this](const std::string& caller) { denied.push_back(caller); }}};
};

}  // namespace

TEST_CASE("a block that the log links costs no question", "[member][commit]") {
    Bench bench;
    bench.offer(11, 10);
    bench.offer(8, 7);
    CHECK(bench.questions.empty());
    CHECK(bench.answers == std::vector<std::string>{"stored", control::conflict_error});
    CHECK(bench.offered == std::vector{false, true});
}

TEST_CASE("an offer whose parent the node does not confirm changes nothing", "[member][commit]") {
    Bench bench;
    bench.empty = GENERATE(false, true);
    bench.leads = GENERATE(false, true);
    const auto number = GENERATE(as<std::uint64_t>{}, 3, 11, 5'000'001);
    const auto word =
        GENERATE_COPY(node_block(number - 1, 99), control::Answer{Failed{FailureKind::not_found, ""}},
                      control::Answer{Failed{FailureKind::unreachable, ""}});
    bench.offer(number, 77);
    CHECK(bench.answers.size() == (bench.leads ? 0 : 1));
    bench.node_says(word);
    const bool silent =
        std::holds_alternative<Failed>(word) && std::get<Failed>(word).kind == FailureKind::unreachable;
    REQUIRE(bench.answers.size() == 1);
    CHECK_THAT(bench.answers[0], Contains(!bench.leads ? "follows"
                                          : silent     ? "does not say"
                                                       : "lacks the parent"));
    CHECK(bench.denied.size() == (silent ? 0 : 1));
    CHECK(bench.offered.empty());
    CHECK(bench.stored == 0);
}

TEST_CASE("the own node's block on another branch is a rival", "[member][commit]") {
    Bench bench;
    bench.leads = GENERATE(false, true);
    bench.offer(9, 77);
    bench.node_says(GENERATE(node_block(8, 77), control::Answer{Failed{FailureKind::unsupported, ""}}));
    CHECK(bench.offered == std::vector{true});
    CHECK(bench.stored == 0);
}

TEST_CASE("a block that skips numbers needs the node's word on the newest stored block", "[member][commit]") {
    Bench bench;
    bench.offer(15, 77);
    bench.node_says(node_block(14, 77));
    SECTION("it has that block") {
        bench.node_says(node_block(10, 10));
        CHECK(bench.stored == 1);
    }
    SECTION("it has another one") {
        bench.node_says(node_block(10, 99));
        CHECK(bench.offered == std::vector{true});
        CHECK(bench.stored == 0);
    }
    SECTION("its engine has just failed") {
        bench.node_says(Failed{FailureKind::timed_out, ""});
        CHECK(bench.offered.empty());
        CHECK(bench.stored == 0);
    }
}

TEST_CASE("a block that a follower has refused is not stored after its election", "[member][commit]") {
    Bench bench;
    bench.empty = true;
    bench.leads = false;
    bench.offer(5, 77);
    bench.leads = true;
    bench.node_says(node_block(4, 77));
    CHECK(bench.stored == 0);
}

TEST_CASE("a flood of offers costs one question at a time, and leaves the own node its turn",
          "[member][commit]") {
    Bench bench;
    bench.empty = true;
    for (int i = 0; i < 100; ++i) bench.offer(500, 77);
    bench.offer(5, 4);
    for (std::uint64_t number = 600; number < 700; ++number) bench.offer(number, 77);
    CHECK(bench.answers.size() == 201 - 8);
    bench.node_says(Failed{FailureKind::not_found, ""});
    bench.node_says(node_block(4, 4));
    CHECK(bench.stored == 1);
}
