// The probe of op-node, in virtual time.
#include "core/daemon/node/node_probe.hpp"

#include "core/lib/runtime/logging.hpp"
#include "tests/unit/control/loop_fixture.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::control::test::FakeCoreLoop;
using control::ActiveIs;
using control::Failed;
using control::FailureKind;
using namespace std::chrono_literals;

namespace {

class ProbeFixture {
public:
    void answer(control::Answer with) {
        REQUIRE(waiting_);
        const auto done = std::exchange(waiting_, nullptr);
        done(std::move(with));
        core.run();
    }
    void start() {
        probe.emplace(
            core, 10s,
            [this](Duration, std::function<void(control::Answer)> done) {
                ++attempts;
                waiting_ = std::move(done);
            },
            [this](NodeProbe::Outcome outcome) { outcomes.push_back(std::move(outcome)); });
        core.run();
    }
    FakeCoreLoop core;
    int attempts{0};
    std::vector<NodeProbe::Outcome> outcomes;
    std::optional<NodeProbe> probe;

private:
    std::function<void(control::Answer)> waiting_;
};

const Failed refused{FailureKind::unreachable, "connection refused"};

}  // namespace

TEST_CASE("a node with a conductor enabled is ready", "[daemon][probe]") {
    ProbeFixture fixture;
    fixture.start();
    CHECK(fixture.attempts == 1);
    fixture.answer(ActiveIs{true});
    REQUIRE(fixture.outcomes.size() == 1);
    CHECK(fixture.outcomes[0].error.empty());
    CHECK_FALSE(fixture.outcomes[0].method_missing);
    fixture.core.pass(1h);
    CHECK(fixture.attempts == 1);
}

TEST_CASE("the probe waits without limit for a node that has no conductor enabled", "[daemon][probe][S-49]") {
    const logging::Capture capture;
    ProbeFixture fixture;
    fixture.start();
    for (int i = 0; i < 120; ++i) {
        fixture.answer(ActiveIs{false});
        fixture.core.pass(5s);
    }
    CHECK(capture.lines().size() == 10);  // one a minute
    fixture.answer(refused);              // the operator restarts the node
    fixture.core.pass(5s);
    fixture.answer(ActiveIs{true});
    REQUIRE(fixture.outcomes.size() == 1);
    CHECK(fixture.outcomes[0].error.empty());
}

TEST_CASE("a node without the method counts as ready, and the outcome says so", "[daemon][probe][S-49]") {
    ProbeFixture fixture;
    fixture.start();
    fixture.answer(Failed{FailureKind::unsupported, "the method does not exist"});
    REQUIRE(fixture.outcomes.size() == 1);
    CHECK(fixture.outcomes[0].error.empty());
    CHECK(fixture.outcomes[0].method_missing);
}

TEST_CASE("a node that is not up yet is asked again every five seconds", "[daemon][probe][S-49]") {
    ProbeFixture fixture;
    fixture.start();
    for (int refusals = 1; refusals <= 3; ++refusals) {
        fixture.answer(refused);
        CHECK(fixture.attempts == refusals);
        fixture.core.pass(5s);
        CHECK(fixture.attempts == refusals + 1);
    }
    CHECK(fixture.outcomes.empty());
    fixture.answer(ActiveIs{true});
    CHECK(fixture.outcomes.size() == 1);
}

TEST_CASE("after sixty tries the last error ends the wait", "[daemon][probe]") {
    ProbeFixture fixture;
    fixture.start();
    for (int i = 0; i < 59; ++i) {
        fixture.answer(refused);
        fixture.core.pass(5s);
    }
    CHECK(fixture.outcomes.empty());
    fixture.answer(refused);
    REQUIRE(fixture.outcomes.size() == 1);
    CHECK(fixture.outcomes[0].error ==
          "failed to connect to sequencer: operation failed permanently after 60 attempts: connection refused");
    fixture.core.pass(1min);
    CHECK(fixture.attempts == 60);
}

TEST_CASE("the wait for the node is logged at once and then every minute", "[daemon][probe]") {
    const logging::Capture capture;
    ProbeFixture fixture;
    fixture.start();
    for (int i = 0; i < 13; ++i) {
        fixture.answer(refused);
        fixture.core.pass(5s);
    }
    std::vector<std::string> warnings;
    for (const auto& line : capture.lines())
        if (line.find("waiting for the node") != std::string::npos) warnings.push_back(line);
    REQUIRE(warnings.size() == 2);
    CHECK(warnings[0].find("attempt=1 attempts=60 err=\"connection refused\"") != std::string::npos);
    CHECK(warnings[1].find("attempt=13 ") != std::string::npos);
}

TEST_CASE("a destroyed probe makes no further call", "[daemon][probe]") {
    ProbeFixture fixture;
    fixture.start();
    fixture.answer(refused);
    fixture.probe.reset();
    fixture.core.pass(1min);
    CHECK(fixture.attempts == 1);
}
