#include "core/plugin/kinds/worker.hpp"

#include <poll.h>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

/// A job that runs a function and records its outcome.
class TestJob final : public Job {
public:
    TestJob(std::chrono::nanoseconds limit, std::function<void(TestJob&)> work)
        : Job{limit, "test"}, work_{std::move(work)} {}
    void run() override { work_(*this); }
    void deliver(CallOutcome outcome) override {
        ++delivered;
        last = outcome;
    }
    int delivered{0};
    CallOutcome last{CallOutcome::stopped};

private:
    std::function<void(TestJob&)> work_;
};

struct WorkerFixture {
    FakeCoreThread core;
    std::shared_ptr<TimerThread> timer = std::make_shared<TimerThread>();

    std::unique_ptr<PluginWorker> worker(WorkerLimits limits = {.stuck = 50ms}) {
        return std::make_unique<PluginWorker>(timer, core.post(),
                                              CrashLabel{"test", "org.example.test", "/test.so"}, limits);
    }
    std::shared_ptr<TestJob> submit(PluginWorker& worker, std::chrono::nanoseconds limit,
                                    std::function<void(TestJob&)> work) {
        auto job = std::make_shared<TestJob>(limit, std::move(work));
        worker.submit(job);
        return job;
    }
    /// Returns a call that has started. On a busy machine a call may time out before that, so it retries.
    std::shared_ptr<TestJob> begin(PluginWorker& worker, std::chrono::nanoseconds limit,
                                   const std::function<void(TestJob&)>& work) {
        const auto begun = std::make_shared<std::atomic<bool>>(false);
        while (true) {
            auto job = submit(worker, limit, [begun, work](TestJob& self) {
                *begun = true;
                work(self);
            });
            while (!*begun && worker.busy()) std::this_thread::sleep_for(1ms);
            if (*begun) return job;
        }
    }
    CallOutcome outcome(const std::shared_ptr<TestJob>& job) {
        REQUIRE(core.run_until([&] { return job->delivered > 0; }));
        return job->last;
    }
};

// A wait that ends only when the test lets it.
struct Gate {
    std::atomic<bool> open{false};
    void wait() const {
        while (!open) std::this_thread::sleep_for(1ms);
    }
};

}  // namespace

TEST_CASE("a call in time is delivered on the core thread, after it ran on another", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker();
    std::thread::id ran;
    const auto job = fixture.submit(*worker, 5s, [&](TestJob&) { ran = std::this_thread::get_id(); });
    CHECK(fixture.outcome(job) == CallOutcome::finished);
    CHECK(ran != std::this_thread::get_id());
    CHECK_FALSE(worker->busy());
}

TEST_CASE("hanging workers do not delay another worker", "[plugin][worker]") {
    WorkerFixture fixture;
    Gate gate;
    std::atomic<int> begun{0};
    std::vector<std::unique_ptr<PluginWorker>> stuck;
    for (int i = 0; i < 64; ++i) {
        stuck.push_back(fixture.worker());
        (void)fixture.submit(*stuck.back(), 60s, [&](TestJob&) {
            ++begun;
            gate.wait();
        });
    }
    while (begun < 64) std::this_thread::sleep_for(1ms);
    const auto worker = fixture.worker();
    CHECK(fixture.outcome(fixture.submit(*worker, 5s, [](TestJob&) {})) == CallOutcome::finished);
    gate.open = true;
    for (const auto& one : stuck)
        while (one->busy()) std::this_thread::sleep_for(1ms);
}

TEST_CASE("a worker has one thread, even if calls arrive while it hangs", "[plugin][worker]") {
    const auto threads = [] {
        return std::distance(fs::directory_iterator{"/proc/self/task"}, fs::directory_iterator{});
    };
    WorkerFixture fixture;
    auto before = threads();
    for (int stable_rounds = 0; stable_rounds < 20;
         ++stable_rounds) {  // threads of earlier tests may still be ending
        std::this_thread::sleep_for(5ms);
        const auto now = threads();
        if (now != before) stable_rounds = 0;
        before = now;
    }
    const auto gate = std::make_shared<Gate>();
    auto worker = fixture.worker({.grace = 1ms, .stuck = 1ms});
    CHECK(threads() == before + 1);
    (void)fixture.begin(*worker, 500ms, [gate](TestJob&) { gate->wait(); });
    for (int i = 0; i < 100; ++i) (void)fixture.submit(*worker, 1ms, [](TestJob&) {});
    while (!worker->hangs()) std::this_thread::sleep_for(1ms);
    CHECK(threads() == before + 1);
    worker.reset();
    CHECK(threads() == before + 1);  // the thread is detached and still in its call
    gate->open = true;
    while (threads() > before) std::this_thread::sleep_for(1ms);
}

TEST_CASE("a late call is reported at its deadline, and its result is dropped", "[plugin][worker]") {
    WorkerFixture fixture;
    Gate gate;
    const auto worker = fixture.worker();
    const auto job = fixture.begin(*worker, 20ms, [&](TestJob&) { gate.wait(); });
    CHECK(fixture.outcome(job) == CallOutcome::late);
    CHECK(worker->busy());
    gate.open = true;
    const auto idle = [&] { return !worker->busy(); };
    while (!idle()) std::this_thread::sleep_for(1ms);
    CHECK_FALSE(fixture.core.run_until([&] { return job->delivered > 1; }, 20ms));
}

TEST_CASE("a worker with a running call reports busy immediately", "[plugin][worker]") {
    WorkerFixture fixture;
    Gate gate;
    const auto worker = fixture.worker();
    const auto first = fixture.submit(*worker, 5s, [&](TestJob&) { gate.wait(); });
    const auto second = fixture.submit(*worker, 5s, [](TestJob&) { FAIL("must not run"); });
    CHECK(fixture.outcome(second) == CallOutcome::busy);
    gate.open = true;
    CHECK(fixture.outcome(first) == CallOutcome::finished);
}

TEST_CASE("at the deadline the descriptor becomes readable and cancelled() returns true", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker();
    std::atomic<int> polled{0};
    std::atomic<int> cancelled{0};
    const auto job = fixture.begin(*worker, 20ms, [&](TestJob& self) {
        pollfd fd{self.frame.cancel_fd, POLLIN, 0};
        polled = ::poll(&fd, 1, 5000);
        cancelled = self.frame.cancelled(&self.frame);
    });
    CHECK(fixture.outcome(job) == CallOutcome::late);
    while (worker->busy()) std::this_thread::sleep_for(1ms);
    CHECK(polled == 1);
    CHECK(cancelled == 1);
}

TEST_CASE("a call that honours its cancellation does not count as hanging", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker({.grace = 200ms, .stuck = 200ms});
    const auto job = fixture.begin(*worker, 10ms, [](TestJob& self) {
        pollfd fd{self.frame.cancel_fd, POLLIN, 0};
        (void)::poll(&fd, 1, 5000);
    });
    CHECK(fixture.outcome(job) == CallOutcome::late);
    std::this_thread::sleep_for(250ms);
    CHECK_FALSE(worker->hangs());
}

TEST_CASE("a worker serves the next call, however late and however often calls have returned",
          "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker({.stuck = 30ms});
    for (int i = 0; i < 5; ++i) {
        Gate gate;
        CHECK(fixture.outcome(fixture.begin(*worker, 5ms, [&](TestJob&) { gate.wait(); })) ==
              CallOutcome::late);
        while (!worker->hangs()) std::this_thread::sleep_for(1ms);
        CHECK(fixture.outcome(fixture.submit(*worker, 5s, [](TestJob&) {})) == CallOutcome::busy);
        gate.open = true;
        while (worker->busy()) std::this_thread::sleep_for(1ms);
        CHECK_FALSE(worker->hangs());
    }
    CHECK(fixture.outcome(fixture.submit(*worker, 5s, [](TestJob&) {})) == CallOutcome::finished);
}

TEST_CASE("each call has its own deadline, regardless of earlier calls", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker({.grace = 5ms, .stuck = 5ms});
    // A distant alarm, then a nearer one, then a distant one that expires.
    CHECK(fixture.outcome(fixture.submit(*worker, 300ms, [](TestJob&) {})) == CallOutcome::finished);
    Gate gate;
    const auto late = fixture.begin(*worker, 10ms, [&](TestJob&) { gate.wait(); });
    CHECK(fixture.outcome(late) == CallOutcome::late);
    while (!worker->hangs()) std::this_thread::sleep_for(1ms);
    gate.open = true;
    while (worker->busy()) std::this_thread::sleep_for(1ms);
    Gate last;
    const auto begun = std::chrono::steady_clock::now();
    const auto slow = fixture.begin(*worker, 600ms, [&](TestJob&) { last.wait(); });
    CHECK(fixture.outcome(slow) == CallOutcome::late);
    CHECK(std::chrono::steady_clock::now() - begun >= 600ms);  // not at the alarm of an earlier call
    last.open = true;
    while (worker->busy()) std::this_thread::sleep_for(1ms);
}

TEST_CASE("destroying a worker reports its hanging call as stopped without waiting", "[plugin][worker]") {
    WorkerFixture fixture;
    auto gate = std::make_shared<Gate>();
    auto begun = std::make_shared<Gate>();
    auto done = std::make_shared<Gate>();
    auto worker = fixture.worker({.grace = 5ms});
    const auto job = fixture.submit(*worker, 60s, [gate, begun, done](TestJob&) {
        begun->open = true;
        gate->wait();
        done->open = true;
    });
    begun->wait();
    worker.reset();
    CHECK(fixture.outcome(job) == CallOutcome::stopped);
    gate->open = true;
    done->wait();
}

TEST_CASE("a cancelled call still delivers its result", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker();
    std::atomic<bool> begun{false};
    const auto job = fixture.submit(*worker, 60s, [&](TestJob& self) {
        begun = true;
        pollfd fd{self.frame.cancel_fd, POLLIN, 0};
        (void)::poll(&fd, 1, 5000);
    });
    while (!begun) std::this_thread::sleep_for(1ms);
    worker->cancel();
    CHECK(fixture.outcome(job) == CallOutcome::finished);
}

TEST_CASE("the final call cancels the running one and starts after it", "[plugin][worker]") {
    WorkerFixture fixture;
    const auto worker = fixture.worker();
    std::atomic<bool> begun{false};
    const auto first = fixture.submit(*worker, 60s, [&](TestJob& self) {
        begun = true;
        pollfd fd{self.frame.cancel_fd, POLLIN, 0};
        (void)::poll(&fd, 1, 5000);
    });
    while (!begun) std::this_thread::sleep_for(1ms);
    std::atomic<int> cancelled{0};
    const auto last =
        std::make_shared<TestJob>(5s, [&](TestJob&) { cancelled = first->frame.cancelled(&first->frame); });
    worker->finish(last);
    CHECK(fixture.outcome(first) == CallOutcome::finished);
    CHECK(fixture.outcome(last) == CallOutcome::finished);
    CHECK(cancelled == 1);
    CHECK(fixture.outcome(fixture.submit(*worker, 5s, [](TestJob&) { FAIL("must not run"); })) ==
          CallOutcome::stopped);
    const auto again = std::make_shared<TestJob>(5s, [](TestJob&) { FAIL("must not run"); });
    worker->finish(again);
    CHECK(fixture.outcome(again) == CallOutcome::stopped);
}

TEST_CASE("the final call times out if the running one hangs", "[plugin][worker]") {
    WorkerFixture fixture;
    auto gate = std::make_shared<Gate>();
    auto worker = fixture.worker({.grace = 5ms});
    auto begun = std::make_shared<Gate>();
    const auto stuck = fixture.submit(*worker, 60s, [gate, begun](TestJob&) {
        begun->open = true;
        gate->wait();
    });
    begun->wait();
    const auto last = std::make_shared<TestJob>(20ms, [](TestJob&) { FAIL("must not run"); });
    worker->finish(last);
    CHECK(fixture.outcome(last) == CallOutcome::late);
    CHECK(stuck->delivered == 0);
    std::this_thread::sleep_for(50ms);
    worker.reset();
    CHECK(fixture.outcome(stuck) == CallOutcome::stopped);
    gate->open = true;
}

TEST_CASE("the final call runs on a worker whose call has hung", "[plugin][worker]") {
    WorkerFixture fixture;
    Gate gate;
    const auto worker = fixture.worker({.grace = 5ms, .stuck = 5ms});
    (void)fixture.begin(*worker, 5ms, [&](TestJob&) { gate.wait(); });
    while (!worker->hangs()) std::this_thread::sleep_for(1ms);
    gate.open = true;
    const auto last = std::make_shared<TestJob>(5s, [](TestJob&) {});
    worker->finish(last);
    CHECK(fixture.outcome(last) == CallOutcome::finished);
}

TEST_CASE("when_free calls back immediately, or before the result of the running call", "[plugin][worker]") {
    WorkerFixture fixture;
    Gate gate;
    const auto worker = fixture.worker();
    int callbacks = 0;
    worker->when_free([&] { ++callbacks; });
    CHECK(fixture.core.run_until([&] { return callbacks == 1; }));

    const auto job = fixture.submit(*worker, 5s, [&](TestJob&) { gate.wait(); });
    bool first = false;
    worker->when_free([&] {
        ++callbacks;
        first = job->delivered == 0;
    });
    gate.open = true;
    CHECK(fixture.outcome(job) == CallOutcome::finished);
    CHECK(callbacks == 2);
    CHECK(first);
}
