#include "tests/unit/plugins/strategy_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

struct RoundRobin : StrategyFixture {
    RoundRobin() : StrategyFixture{"transfer-round-robin", "io.conductord.round-robin"} {}
};

}  // namespace

TEST_CASE("each other voter is named once, by id as bytes, starting after the leader",
          "[plugins][transfer-round-robin]") {
    RoundRobin strategy;
    auto learner = voter("seq-3");
    learner.voter = false;
    const std::vector<TransferMember> members{voter("seq-2"), learner, voter("seq-10"), voter("seq-1"),
                                              voter("Seq-9")};
    CHECK(strategy.ranked("seq-10", members, {}) == std::vector<std::string>{"seq-2", "Seq-9", "seq-1"});
    CHECK(strategy.ranked("seq-2", members, {}) == std::vector<std::string>{"Seq-9", "seq-1", "seq-10"});
}

TEST_CASE("round-robin ignores health", "[plugins][transfer-round-robin]") {
    RoundRobin strategy;
    auto unhealthy = voter("b");
    unhealthy.health = Health::unhealthy;
    unhealthy.paused = Tristate::yes;
    CHECK(strategy.ranked("a", {voter("a"), unhealthy}, {}) == std::vector<std::string>{"b"});
}

TEST_CASE("a non-voting leader gets an error, and a sole voter an empty list",
          "[plugins][transfer-round-robin]") {
    RoundRobin strategy;
    auto self = voter("a");
    CHECK(strategy.ranked("a", {self}, {}).empty());
    self.voter = false;
    CHECK(strategy.refused("a", {self, voter("b")}) == "current server not found in voter list");
}
