// Override and pause across restarts, on real files.
#include "core/conductor/member/order_keeper.hpp"

#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <catch2/catch.hpp>
#include <filesystem>

#include "core/conductor/member/saved_state.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/daemon/control/control_log.hpp"
#include "core/daemon/control/state_files.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "tests/support/faulty_files.hpp"

using namespace conductor;
using namespace conductor::daemon;
using member::OrderKeeper;
using member::OrderRecord;
using member::parse_record;
using member::to_text;
namespace fs = std::filesystem;
using namespace std::chrono_literals;

namespace {

/// A control loop that records its requests.
class RecordingOperator final : public control::ControlOperator {
public:
    void pause(std::string /*by*/, control::OperatorDone done) override { take("pause", done); }
    void resume(control::OperatorDone done) override { take("resume", done); }
    void waive_peer_check(control::OperatorDone done) override { take("waive", done); }
    void stop(control::OperatorDone done) override { take("stop", done); }
    void override_leader(control::LeaderOverride request, control::OperatorDone done) override {
        take(request.on ? "on" : "off", done);
    }

    std::vector<std::string> requests;
    std::string resume_error;  ///< the response to a resume; empty: success

private:
    void take(const std::string& request, const control::OperatorDone& done) {
        requests.push_back(request);
        done(request == "resume" ? resume_error : std::string{});
    }
};

control::SavedOrders read_overrides(storage::FileSystem& files, const std::string& directory) {
    StateFiles saved{files, directory};
    return member::read_orders(saved);
}

class OverridesFixture {
public:
    OverridesFixture() {
        std::string pattern = (fs::temp_directory_path() / "conductor-overrides-XXXXXX").string();
        root_ = ::mkdtemp(pattern.data());
    }
    ~OverridesFixture() { fs::remove_all(root_); }
    [[nodiscard]] std::string directory() const { return (root_ / "seq-1").string(); }
    [[nodiscard]] control::SavedOrders saved() { return read_overrides(files, directory()); }

    storage::PosixFiles files;
    boost::asio::io_context core;
    AsioLoop clock{core};
    RecordingOperator loop;

    /// For a follower whose node is stopped.
    [[nodiscard]] OrderKeeper::Dependencies deps(StateFiles& used) {
        const auto facts = [this] {
            return control::OrderFacts{.now = now(),
                                       .wall = std::chrono::floor<std::chrono::milliseconds>(wall_clock()),
                                       .paused = paused};
        };
        return {clock,
                loop,
                used,
                facts,
                [this](const control::Line& line) { log.write_log(line); },
                [](const auto& done) { done(false, ""); },
                [](const auto& done) { done(false); },
                [](const ServerId&) {},
                [this] { ++waivers; }};
    }
    metrics::Metrics counters{"test"};
    ControlLog log{false, counters};
    int waivers{0};
    bool paused{false};

    /// Sends a request and returns its response time. Empty if there is no response within 2 s.
    template <class Request>
    std::optional<std::chrono::milliseconds> answered(Request send_request) {
        std::optional<std::string> answer;
        const auto began = now();
        send_request([&](const std::string& error) { answer = error; });
        const auto work = boost::asio::make_work_guard(core);
        core.restart();
        while (!answer && now() - began < 2s) core.run_one_for(10ms);
        if (!answer) return std::nullopt;
        last_error = *answer;
        return std::chrono::duration_cast<std::chrono::milliseconds>(now() - began);
    }
    std::string last_error;

    /// Whether `condition` comes true while core runs.
    template <class Condition>
    bool until(Condition condition, std::chrono::milliseconds limit = 5s) {
        const auto began = now();
        const auto work = boost::asio::make_work_guard(core);
        core.restart();
        while (!condition() && now() - began < limit) core.run_one_for(10ms);
        return condition();
    }

private:
    fs::path root_;
};

}  // namespace

TEST_CASE("an override is on disk before it is acknowledged, and outlives the process until it is cleared",
          "[daemon][overrides][S-65]") {
    OverridesFixture fixture;
    CHECK_FALSE(fixture.saved().overridden.has_value());
    {
        StateFiles files_of_overrides{fixture.files, fixture.directory()};
        OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
        overrides.open();
        CHECK(fixture.answered([&](auto done) { overrides.override_leader({true}, done); }));
        CHECK(fixture.saved().overridden.has_value());
    }
    StateFiles files_of_again{fixture.files, fixture.directory()};
    OrderKeeper again{fixture.deps(files_of_again), {.keep_pause = false}};
    again.open();
    CHECK(fixture.answered([&](auto done) { again.override_leader({true}, done); }));
    CHECK(fixture.answered([&](auto done) { again.override_leader({false}, done); }));
    CHECK_FALSE(fixture.saved().overridden.has_value());
    CHECK(fixture.loop.requests == std::vector<std::string>{"on", "on", "off"});
}

TEST_CASE("the end of an override is remembered across restarts until a resume succeeds",
          "[daemon][overrides]") {
    OverridesFixture fixture;
    fixture.paused = true;  // a member that is not paused gets no resume, and asks its node at once
    const logging::Capture capture;
    {
        StateFiles files_of_overrides{fixture.files, fixture.directory()};
        OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
        overrides.open();
        CHECK(fixture.answered([&](auto done) { overrides.override_leader({false}, done); }));
        CHECK(fixture.answered([&](auto done) { overrides.override_leader({true}, done); }));
        CHECK_FALSE(overrides.orders().state().ended.has_value());
        const auto end = GENERATE(control::LeaderOverride{false}, control::LeaderOverride{true, 1s});
        CHECK(fixture.answered([&](auto done) { overrides.override_leader(end, done); }));
        CHECK(fixture.until([&] { return fixture.saved().ended && !fixture.saved().overridden; }));
    }
    StateFiles files_of_again{fixture.files, fixture.directory()};
    OrderKeeper again{fixture.deps(files_of_again), {.keep_pause = false}};
    again.open();
    again.restore(fixture.saved());
    fixture.loop.resume_error = "the node does not respond";
    CHECK(fixture.answered([&](auto done) { again.resume(done); }));
    CHECK(again.orders().state().ended.has_value());
    fixture.loop.resume_error.clear();
    CHECK(fixture.answered([&](auto done) { again.resume(done); }));
    CHECK_FALSE(again.orders().state().ended.has_value());
    CHECK(fixture.until([&] { return !fixture.saved().ended; }));
}

TEST_CASE("an override with a duration expires, and its file is removed", "[daemon][overrides]") {
    OverridesFixture fixture;
    const logging::Capture capture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
    overrides.open();
    CHECK(fixture.answered([&](auto done) { overrides.override_leader({true, 1s, "10.0.0.9:4711"}, done); }));
    const auto record = fixture.saved().overridden;
    REQUIRE(record.has_value());
    CHECK(record->by == "10.0.0.9:4711");
    CHECK(record->until == *record->since + 1s);

    CHECK(fixture.until([&] { return fixture.loop.requests.back() == "off"; }));
    CHECK(fixture.until([&] { return !fixture.saved().overridden; }));
    CHECK(fixture.loop.requests == std::vector<std::string>{"on", "pause", "off"});
    CHECK(capture.contains("leadership override has expired"));
    CHECK(capture.contains("by=10.0.0.9:4711"));
}

TEST_CASE("after a restart an override lasts for its remaining time, if any", "[daemon][overrides][S-65]") {
    const bool expired = GENERATE(false, true);
    OverridesFixture fixture;
    const auto since = std::chrono::floor<std::chrono::milliseconds>(wall_clock()) - 10s;
    const OrderRecord record{since, since + (expired ? 9s : 11s), "10.0.0.9:4711"};
    REQUIRE(write_setting(fixture.files, fixture.directory(), "override", to_text(record)).has_value());
    REQUIRE(fixture.saved().overridden == record);

    const logging::Capture capture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
    overrides.open();
    overrides.restore(fixture.saved());
    if (!expired) CHECK(fixture.loop.requests == std::vector<std::string>{"on"});
    CHECK(fixture.until([&] { return fixture.loop.requests.back() == "off" && !fixture.saved().overridden; }));
    CHECK(fixture.loop.requests == std::vector<std::string>{"on", "pause", "off"});
    CHECK(capture.contains("leadership override has expired"));
    CHECK(capture.contains("leadership is still overridden by an operator") != expired);
}

TEST_CASE("the file of a hold means the same to this version and to 0.14", "[daemon][overrides]") {
    OrderRecord pause{.reason = "kernel", .drained = true};
    CHECK(parse_record(to_text(pause)) == pause);
    pause.held = true;
    CHECK(parse_record(to_text(pause)) == pause);
    CHECK(parse_record("reason kernel\ndrained\n") == pause);

    pause.own_pause = {OrderRecord::Wall{1s}, "h:1", GENERATE("", "key change"), GENERATE(false, true)};
    CHECK(parse_record(to_text(pause)) == pause);
    CHECK(to_text(pause).starts_with("reason kernel (paused before)\ndrained\n"));
    const auto of_last_release = parse_record("reason kernel (paused before)\ndrained\n");
    CHECK(of_last_release.held);
    CHECK(of_last_release.own_pause.has_value());
}

TEST_CASE("an unreadable file counts as an override without expiry", "[daemon][overrides]") {
    const std::string content =
        GENERATE(as<std::string>{}, "", "\n\n", "until_unix_ms soon\n", "until_unix_ms 99999999999999999999\n",
                 "until_unix_ms -1\nby \n", "something else 17\n");
    CAPTURE(content);
    const auto record = parse_record(content);
    CHECK_FALSE(record.until.has_value());
    CHECK(parse_record(to_text({OrderRecord::Wall{1s}, OrderRecord::Wall{2s}, "h:1"})) ==
          OrderRecord{OrderRecord::Wall{1s}, OrderRecord::Wall{2s}, "h:1"});

    OverridesFixture fixture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
    overrides.open();
    overrides.restore({record, std::nullopt});
    CHECK(fixture.loop.requests == std::vector<std::string>{"on"});
    // The largest possible time must not overflow the timer.
    overrides.restore({parse_record("since_unix_ms 0\nuntil_unix_ms 9223372036854775807\n"), std::nullopt});
    CHECK_FALSE(fixture.until([&] { return fixture.loop.requests.back() == "off"; }, 100ms));
}

TEST_CASE("a saved pause is restored with its age and its caller", "[daemon][overrides]") {
    const auto keep = GENERATE(false, true);
    OverridesFixture fixture;
    {
        StateFiles files_of_overrides{fixture.files, fixture.directory()};
        OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = true}};
        overrides.open();
        CHECK(fixture.answered([&](auto done) { overrides.pause("10.0.0.9:4711", done); }));
    }
    const logging::Capture capture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = keep}};
    overrides.open();
    overrides.restore(fixture.saved());
    CHECK(fixture.loop.requests.size() == (keep ? 2U : 1U));
    CHECK(overrides.orders().state().paused == (keep ? fixture.saved().paused : std::nullopt));
    CHECK(capture.contains("by=10.0.0.9:4711") == keep);
    CHECK(capture.contains("still paused by an operator, from before the restart") == keep);
}

TEST_CASE("a pause is saved only with paused.persist", "[daemon][overrides]") {
    OverridesFixture fixture;
    const auto keep = GENERATE(false, true);
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = keep}};
    overrides.open();
    CHECK(fixture.answered([&](auto done) { overrides.pause({}, done); }));
    // The response may have come before the write.
    CHECK(fixture.until([&] { return fixture.saved().paused.has_value() == keep; }));
    CHECK(fixture.answered([&](auto done) { overrides.resume(done); }));
    CHECK(fixture.until([&] { return !fixture.saved().paused.has_value(); }));
    CHECK(fixture.loop.requests == std::vector<std::string>{"pause", "resume"});
}

TEST_CASE("a failed resume keeps the saved pause", "[daemon][overrides]") {
    OverridesFixture fixture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = true}};
    overrides.open();
    CHECK(fixture.answered([&](auto done) { overrides.pause({}, done); }));
    REQUIRE(fixture.until([&] { return fixture.saved().paused.has_value(); }));
    fixture.loop.resume_error = "the node does not respond";
    CHECK(fixture.answered([&](auto done) { overrides.resume(done); }));
    CHECK(fixture.last_error == "the node does not respond");
    CHECK(fixture.saved().paused.has_value());
}

TEST_CASE("a setting is in force unless its file is known not to exist", "[daemon][overrides]") {
    OverridesFixture fixture;
    REQUIRE(write_setting(fixture.files, fixture.directory(), "paused", {}).has_value());
    conductor::test::FaultyFiles faulty{fixture.files};
    const std::string broken = GENERATE(as<std::string>{}, "open", "list", "read");
    faulty.plan({.operation = broken, .path_part = "seq-1", .code = EIO, .once = false});
    CHECK(read_overrides(faulty, fixture.directory()).paused.has_value());
    CHECK_FALSE(read_overrides(fixture.files, fixture.directory()).overridden.has_value());
    CHECK_FALSE(read_overrides(fixture.files, fixture.directory() + "/nowhere").overridden.has_value());
    // An invalid path counts as no file.
    CHECK_FALSE(read_overrides(fixture.files, "/dev/null/seq-1").overridden.has_value());
    CHECK_FALSE(
        read_overrides(fixture.files, fixture.directory() + std::string(300, 'x')).overridden.has_value());
}

TEST_CASE("with a hanging disk each request takes effect at once and is acknowledged after its time limit",
          "[daemon][overrides]") {
    OverridesFixture fixture;
    conductor::test::FaultyFiles faulty{fixture.files};
    StateFiles files_of_overrides{faulty, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = true}};
    overrides.open();
    faulty.hang_syncs("override");
    const logging::Capture capture;
    const auto overridden = fixture.answered([&](auto done) { overrides.override_leader({true}, done); });
    REQUIRE(overridden.has_value());
    CHECK(*overridden >= OrderKeeper::override_time_limit);
    CHECK(fixture.loop.requests.back() == "on");

    // This write is queued behind the hanging one.
    const auto paused = fixture.answered([&](auto done) { overrides.pause({}, done); });
    REQUIRE(paused.has_value());
    CHECK(*paused >= OrderKeeper::pause_time_limit);
    CHECK(fixture.loop.requests.back() == "pause");
    CHECK(capture.contains("in force but not saved yet"));
    CHECK_FALSE(fixture.saved().paused.has_value());

    faulty.release_syncs();
    CHECK(fixture.answered([&](auto done) { overrides.override_leader({true}, done); }));
    CHECK(fixture.saved().paused.has_value());  // saved late
    CHECK(fixture.saved().overridden.has_value());
}

TEST_CASE("while the disk hangs only the newest content of each file is queued", "[daemon][overrides]") {
    constexpr std::size_t many{300};
    OverridesFixture fixture;
    conductor::test::FaultyFiles faulty{fixture.files};
    faulty.count("open");
    StateFiles files_of_overrides{faulty, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = true}};
    overrides.open();
    faulty.hang_syncs("override");
    const logging::Capture capture;
    std::size_t answered = 0;
    const auto count = [&](const std::string&) { ++answered; };
    overrides.override_leader({true}, count);
    fixture.core.poll();
    faulty.await_hanging_sync();
    for (std::size_t i = 0; i < many; ++i) {
        overrides.override_leader({true, std::chrono::hours{i + 1}}, count);
        overrides.pause({}, count);
    }
    overrides.override_leader({true, 1h}, count);
    CHECK(
        fixture.until([&] { return fixture.loop.requests.size() == 2 * many + 2; }));  // each has taken effect

    // A replaced request is answered together with its replacement, or after its time limit.
    faulty.release_syncs();
    const auto work = boost::asio::make_work_guard(fixture.core);
    for (const auto began = now(); answered < 2 * many + 2 && now() - began < 5s;)
        fixture.core.run_one_for(10ms);
    CHECK(answered == 2 * many + 2);
    CHECK(faulty.counted() == 3);  // the one that hung, the newest override, the newest pause
    CHECK(fixture.saved().overridden.has_value());
    CHECK(fixture.saved().paused.has_value());
}

TEST_CASE("without paused.persist a pause does not wait for the disk", "[daemon][overrides]") {
    OverridesFixture fixture;
    conductor::test::FaultyFiles faulty{fixture.files};
    StateFiles files_of_overrides{faulty, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
    overrides.open();
    faulty.hang_syncs("override");
    overrides.override_leader({true}, [](const auto&) {});
    fixture.core.poll();
    faulty.await_hanging_sync();
    bool answered = false;
    overrides.pause({}, [&](const auto&) { answered = true; });
    fixture.core.poll();
    CHECK(answered);
    faulty.release_syncs();
}

TEST_CASE("an override that cannot be saved takes effect, with an error in the log", "[daemon][overrides]") {
    const std::string broken = GENERATE(as<std::string>{}, "open", "write", "fdatasync", "rename");
    OverridesFixture fixture;
    conductor::test::FaultyFiles faulty{fixture.files};
    faulty.plan({.operation = broken, .path_part = "override", .code = ENOSPC});
    StateFiles files_of_overrides{faulty, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = false}};
    overrides.open();
    const logging::Capture capture;
    CAPTURE(broken);
    CHECK(fixture.answered([&](auto done) { overrides.override_leader({true}, done); }));
    CHECK(faulty.injected() == 1);
    CHECK(capture.contains("a restart will lose it"));
    CHECK_FALSE(fixture.saved().overridden.has_value());
    files_of_overrides.store("other", "");  // any write repeats the failed one at once
    while (!files_of_overrides.idle()) std::this_thread::yield();
    CHECK(fixture.saved().overridden.has_value());
}

TEST_CASE("requests that save nothing are passed on", "[daemon][overrides]") {
    OverridesFixture fixture;
    StateFiles files_of_overrides{fixture.files, fixture.directory()};
    OrderKeeper overrides{fixture.deps(files_of_overrides), {.keep_pause = true}};
    overrides.open();
    CHECK(fixture.answered([&](auto done) { overrides.waive_peer_check(std::move(done)); }));
    overrides.stop([](const auto&) {});
    CHECK(fixture.loop.requests == std::vector<std::string>{"waive", "stop"});
    CHECK(fixture.waivers == 1);
}
