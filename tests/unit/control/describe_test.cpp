// Small parts of the control loop: texts, the filter for repeated errors, backoff.
#include "tests/unit/control/support.hpp"

using namespace conductor;
using namespace conductor::control;
using namespace conductor::control::test;

TEST_CASE("the state is formatted as in op-conductor", "[control][describe]") {
    CHECK(to_text(LoopState{true, false, true}) == "leader: true, healthy: false, active: true");
}

TEST_CASE("a repeated error is logged once, then every 30 s with its count", "[control]") {
    RepeatFilter filter;
    CHECK(filter.pass(start_of_time, "a") == 0);
    for (int i = 1; i <= 5; ++i) CHECK(filter.pass(start_of_time + i * 1s, "a") == std::nullopt);
    CHECK(filter.pass(start_of_time + 30s, "a") == 5);
    CHECK(filter.pass(start_of_time + 31s, "b") == 0);
    filter.reset();
    CHECK(filter.pass(start_of_time + 32s, "b") == 0);
}

TEST_CASE("back-off doubles from 50 ms to 2 s while the chain is halted", "[control]") {
    Backoff backoff{{.jitter = false}};
    std::vector<Duration> waits;
    for (int i = 0; i < 8; ++i) waits.push_back(backoff.next(Urgency::halted));
    CHECK(waits == std::vector<Duration>{50ms, 100ms, 200ms, 400ms, 800ms, 1600ms, 2s, 2s});
    backoff.reset();
    CHECK(backoff.next(Urgency::halted) == 50ms);
}

TEST_CASE("back-off runs from 2 s to 10 s while another member sequences", "[control]") {
    Backoff backoff{{.jitter = false}};
    std::vector<Duration> waits;
    for (int i = 0; i < 5; ++i) waits.push_back(backoff.next(Urgency::tolerable));
    CHECK(waits == std::vector<Duration>{2s, 4s, 8s, 10s, 10s});
}

TEST_CASE("jitter only ever adds, by less than a quarter, and the same seed gives the same waits",
          "[control]") {
    Backoff one{{.seed = 7}};
    Backoff same{{.seed = 7}};
    Backoff other{{.seed = 8}};
    bool differs = false;
    for (int i = 0; i < 20; ++i) {
        const auto wait = one.next(Urgency::halted);
        CHECK(wait == same.next(Urgency::halted));
        differs = differs || wait != other.next(Urgency::halted);
        CHECK(wait >= 50ms);
        CHECK(wait < 2500ms);
    }
    CHECK(differs);
}

TEST_CASE("every task has a target and a name", "[control][action]") {
    CHECK(target_of(Task{AskActive{}}) == CallTarget::node);
    CHECK(target_of(Task{StopSequencer{}}) == CallTarget::node);
    CHECK(target_of(Task{ConfirmLeadership{}}) == CallTarget::raft);
    CHECK(target_of(Task{TransferLeadership{}}) == CallTarget::raft);
    CHECK(std::string{name_of(Task{FetchPayload{}})} == "fetch");
    CHECK(std::string{name_of(Task{TransferLeadership{}})} == "transfer");
    CHECK(std::string{name_of(FailureKind::other)} == "other");
    CHECK(std::string{name_of(WaitReason::start_failed)} == "start_failed");
}
