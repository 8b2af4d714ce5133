// The probe of op-node, in virtual time.
#include "core/daemon/node/node_probe.hpp"

#include "core/runtime/logging.hpp"
#include "tests/unit/control/by_hand.hpp"

using namespace conductor;
using namespace conductor::daemon;
using conductor::control::test::HandCore;
using control::ActiveIs;
using control::Failed;
using control::FailureKind;
using namespace std::chrono_literals;

namespace {

class Probed {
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
                ++asked;
                waiting_ = std::move(done);
            },
            [this](NodeProbe::Outcome outcome) { outcomes.push_back(std::move(outcome)); });
        core.run();
    }
    HandCore core;
    int asked{0};
    std::vector<NodeProbe::Outcome> outcomes;
    std::optional<NodeProbe> probe;

private:
    std::function<void(control::Answer)> waiting_;
};

const Failed refused{FailureKind::unreachable, "connection refused"};

}  // namespace

TEST_CASE("a node with a conductor enabled is ready", "[daemon][probe]") {
    Probed probed;
    probed.start();
    CHECK(probed.asked == 1);
    probed.answer(ActiveIs{true});
    REQUIRE(probed.outcomes.size() == 1);
    CHECK(probed.outcomes[0].error.empty());
    CHECK_FALSE(probed.outcomes[0].cannot_tell);
    probed.core.pass(1h);
    CHECK(probed.asked == 1);
}

TEST_CASE("the probe waits without limit for a node that has no conductor enabled", "[daemon][probe][S-49]") {
    const logging::Capture capture;
    Probed probed;
    probed.start();
    for (int i = 0; i < 120; ++i) {
        probed.answer(ActiveIs{false});
        probed.core.pass(5s);
    }
    CHECK(capture.lines().size() == 10);  // one a minute
    probed.answer(refused);               // the operator restarts the node
    probed.core.pass(5s);
    probed.answer(ActiveIs{true});
    REQUIRE(probed.outcomes.size() == 1);
    CHECK(probed.outcomes[0].error.empty());
}

TEST_CASE("a node without the method counts as ready, and the outcome says so", "[daemon][probe][S-49]") {
    Probed probed;
    probed.start();
    probed.answer(Failed{FailureKind::unsupported, "the method does not exist"});
    REQUIRE(probed.outcomes.size() == 1);
    CHECK(probed.outcomes[0].error.empty());
    CHECK(probed.outcomes[0].cannot_tell);
}

TEST_CASE("a node that is not up yet is asked again every five seconds", "[daemon][probe][S-49]") {
    Probed probed;
    probed.start();
    for (int refusals = 1; refusals <= 3; ++refusals) {
        probed.answer(refused);
        CHECK(probed.asked == refusals);
        probed.core.pass(5s);
        CHECK(probed.asked == refusals + 1);
    }
    CHECK(probed.outcomes.empty());
    probed.answer(ActiveIs{true});
    CHECK(probed.outcomes.size() == 1);
}

TEST_CASE("after sixty tries the last error ends the wait", "[daemon][probe]") {
    Probed probed;
    probed.start();
    for (int i = 0; i < 59; ++i) {
        probed.answer(refused);
        probed.core.pass(5s);
    }
    CHECK(probed.outcomes.empty());
    probed.answer(refused);
    REQUIRE(probed.outcomes.size() == 1);
    CHECK(probed.outcomes[0].error ==
          "failed to connect to sequencer: operation failed permanently after 60 attempts: connection refused");
    probed.core.pass(1min);
    CHECK(probed.asked == 60);
}

TEST_CASE("the wait for the node is logged at once and then every minute", "[daemon][probe]") {
    const logging::Capture capture;
    Probed probed;
    probed.start();
    for (int i = 0; i < 13; ++i) {
        probed.answer(refused);
        probed.core.pass(5s);
    }
    std::vector<std::string> warnings;
    for (const auto& line : capture.lines())
        if (line.find("waiting for the node") != std::string::npos) warnings.push_back(line);
    REQUIRE(warnings.size() == 2);
    CHECK(warnings[0].find("attempt=1 attempts=60 err=\"connection refused\"") != std::string::npos);
    CHECK(warnings[1].find("attempt=13 ") != std::string::npos);
}

TEST_CASE("a destroyed probe makes no further call", "[daemon][probe]") {
    Probed probed;
    probed.start();
    probed.answer(refused);
    probed.probe.reset();
    probed.core.pass(1min);
    CHECK(probed.asked == 1);
}
