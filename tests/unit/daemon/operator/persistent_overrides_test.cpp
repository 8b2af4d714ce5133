// Override and pause across restarts, on real files.
#include "core/daemon/operator/persistent_overrides.hpp"

#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <catch2/catch.hpp>
#include <filesystem>

#include "core/raft/storage/posix_files.hpp"
#include "core/runtime/clock.hpp"
#include "core/runtime/logging.hpp"
#include "tests/support/faulty_files.hpp"

using namespace conductor;
using namespace conductor::daemon;
namespace fs = std::filesystem;
using namespace std::chrono_literals;

namespace {

/// A control loop that records its requests.
class Loop final : public control::ControlOperator {
public:
    void pause(std::string by, control::OperatorDone done) override {
        take(by.empty() ? "pause" : "pause by " + by, pause_comes_later ? [](const auto&) {} : done);
    }
    void resume(control::OperatorDone done) override {
        if (slips_in) std::exchange(slips_in, nullptr)();
        take("resume", done);
    }
    void waive_peer_check(control::OperatorDone done) override { take("waive", done); }
    void stop(control::OperatorDone done) override { take("stop", done); }
    void override_leader(control::LeaderOverride order, control::OperatorDone done) override {
        take(order.on ? "on" : "off", done);
    }

    std::vector<std::string> told;
    std::string refusal;             ///< of a resume
    std::function<void()> slips_in;  ///< runs just before the loop receives a resume
    bool pause_comes_later{false};   ///< the loop does not answer a pause yet

private:
    void take(const std::string& what, const control::OperatorDone& done) {
        told.push_back(what);
        done(what == "resume" ? refusal : std::string{});
    }
};

class Home {
public:
    Home() {
        std::string pattern = (fs::temp_directory_path() / "conductor-orders-XXXXXX").string();
        root_ = ::mkdtemp(pattern.data());
    }
    ~Home() { fs::remove_all(root_); }
    [[nodiscard]] std::string directory() const { return (root_ / "seq-1").string(); }
    [[nodiscard]] SavedOverrides orders() { return read_overrides(files, directory()); }

    storage::PosixFiles files;
    boost::asio::io_context core;
    Loop loop;

    /// The response time of the request that `give` makes; empty after 2 s.
    template <class Give>
    std::optional<std::chrono::milliseconds> answered(Give give) {
        std::optional<std::string> answer;
        const auto began = now();
        give([&](const std::string& error) { answer = error; });
        const auto work = boost::asio::make_work_guard(core);
        core.restart();
        while (!answer && now() - began < 2s) core.run_one_for(10ms);
        if (!answer) return std::nullopt;
        last_answer = *answer;
        return std::chrono::duration_cast<std::chrono::milliseconds>(now() - began);
    }
    std::string last_answer;

    /// Whether `holds` comes true while core runs.
    template <class Holds>
    bool until(Holds holds, std::chrono::milliseconds limit = 5s) {
        const auto began = now();
        const auto work = boost::asio::make_work_guard(core);
        core.restart();
        while (!holds() && now() - began < limit) core.run_one_for(10ms);
        return holds();
    }

private:
    fs::path root_;
};

}  // namespace

TEST_CASE("an override is on disk before it is acknowledged, and outlives the process until it is cleared",
          "[daemon][orders][S-65]") {
    Home home;
    CHECK_FALSE(home.orders().overridden.has_value());
    {
        PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
        CHECK(home.answered([&](auto done) { orders.override_leader({true}, done); }));
        CHECK(home.orders().overridden.has_value());
    }
    PersistentOverrides again{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    CHECK(home.answered([&](auto done) { again.override_leader({true}, done); }));
    CHECK(home.answered([&](auto done) { again.override_leader({false}, done); }));
    CHECK_FALSE(home.orders().overridden.has_value());
    CHECK(home.loop.told == std::vector<std::string>{"on", "on", "off"});
}

TEST_CASE("the end of an override is remembered across restarts until a resume succeeds", "[daemon][orders]") {
    Home home;
    const logging::Capture capture;
    {
        PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
        orders.before_expiry([](const auto& clear) { clear(); });
        CHECK(home.answered([&](auto done) { orders.override_leader({false}, done); }));
        CHECK(home.answered([&](auto done) { orders.override_leader({true}, done); }));
        CHECK_FALSE(orders.override_ended());
        const auto end = GENERATE(control::LeaderOverride{false}, control::LeaderOverride{true, 1s});
        CHECK(home.answered([&](auto done) { orders.override_leader(end, done); }));
        CHECK(home.until([&] { return home.orders().override_ended && !home.orders().overridden; }));
    }
    PersistentOverrides again{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    again.restore(home.orders());
    home.loop.refusal = "the node does not respond";
    CHECK(home.answered([&](auto done) { again.resume(done); }));
    CHECK(again.override_ended());
    home.loop.refusal.clear();
    CHECK(home.answered([&](auto done) { again.resume(done); }));
    CHECK_FALSE(again.override_ended());
    CHECK(home.until([&] { return !home.orders().override_ended; }));
}

TEST_CASE("an override with a duration expires, and its file is removed", "[daemon][orders]") {
    Home home;
    const logging::Capture capture;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    CHECK(home.answered([&](auto done) { orders.override_leader({true, 1s, "10.0.0.9:4711"}, done); }));
    const auto mark = home.orders().overridden;
    REQUIRE(mark.has_value());
    CHECK(mark->by == "10.0.0.9:4711");
    CHECK(mark->until == *mark->since + 1s);

    CHECK(home.until([&] { return home.loop.told.back() == "off"; }));
    CHECK(home.until([&] { return !home.orders().overridden; }));
    CHECK(home.loop.told == std::vector<std::string>{"on", "off"});
    CHECK(capture.contains("leadership override has expired"));
    CHECK(capture.contains("by=10.0.0.9:4711"));
}

TEST_CASE("a later override request cancels the expiry of the earlier one", "[daemon][orders]") {
    const bool stays = GENERATE(true, false);
    Home home;
    const logging::Capture capture;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    CHECK(home.answered([&](auto done) { orders.override_leader({true, 1s}, done); }));
    CHECK(home.answered([&](auto done) { orders.override_leader({stays}, done); }));
    CHECK_FALSE(home.until([&] { return home.loop.told.size() > 2; }, 1500ms));
    CHECK(home.orders().overridden.has_value() == stays);
    CHECK_FALSE(capture.contains("has expired"));
}

TEST_CASE("after a restart an override lasts for its remaining time, if any", "[daemon][orders][S-65]") {
    const bool over = GENERATE(false, true);
    Home home;
    const auto asked = std::chrono::floor<std::chrono::milliseconds>(wall_clock()) - 10s;
    const OverrideRecord mark{asked, asked + (over ? 9s : 11s), "10.0.0.9:4711"};
    REQUIRE(write_record(home.files, home.directory(), "override", mark).has_value());
    REQUIRE(home.orders().overridden == mark);

    const logging::Capture capture;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    orders.restore(home.orders());
    if (!over) CHECK(home.loop.told == std::vector<std::string>{"on"});
    CHECK(home.until([&] { return home.loop.told.back() == "off" && !home.orders().overridden; }));
    CHECK(home.loop.told.size() == (over ? 1U : 2U));
    CHECK(capture.contains("leadership override has expired"));
    CHECK(capture.contains("leadership is still overridden by an operator") != over);
}

TEST_CASE("an expired override ends after its hook, unless the operator has renewed it", "[daemon][orders]") {
    const bool renewed = GENERATE(false, true);
    Home home;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    std::function<void()> clear;
    orders.before_expiry([&](const std::function<void()>& next) { clear = next; });
    CHECK(home.answered([&](auto done) { orders.override_leader({true, 0s}, done); }));
    REQUIRE(home.until([&] { return clear != nullptr; }));
    CHECK(home.loop.told.back() == "on");
    if (renewed) CHECK(home.answered([&](auto done) { orders.override_leader({true}, done); }));
    clear();
    CHECK(home.loop.told.back() == (renewed ? "on" : "off"));
}

TEST_CASE("a clock that was set back does not prolong an override", "[daemon][orders]") {
    Home home;
    const auto asked = std::chrono::floor<std::chrono::milliseconds>(wall_clock()) + 24h;
    REQUIRE(write_record(home.files, home.directory(), "override", {asked, asked + 1s, {}}).has_value());
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    orders.restore(home.orders());
    CHECK(home.loop.told == std::vector<std::string>{"on"});
    CHECK(home.until([&] { return home.loop.told.back() == "off"; }));
}

TEST_CASE("an unreadable file counts as an override without expiry", "[daemon][orders]") {
    const std::string content =
        GENERATE(as<std::string>{}, "", "\n\n", "until_unix_ms soon\n", "until_unix_ms 99999999999999999999\n",
                 "until_unix_ms -1\nby \n", "something else 17\n");
    CAPTURE(content);
    const auto mark = parse_record(content);
    CHECK_FALSE(mark.until.has_value());
    CHECK(parse_record(to_text({OverrideRecord::Wall{1s}, OverrideRecord::Wall{2s}, "h:1"})) ==
          OverrideRecord{OverrideRecord::Wall{1s}, OverrideRecord::Wall{2s}, "h:1"});

    Home home;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    orders.restore({mark, std::nullopt});
    CHECK(home.loop.told == std::vector<std::string>{"on"});
    // The largest possible time must not overflow the timer.
    orders.restore({parse_record("since_unix_ms 0\nuntil_unix_ms 9223372036854775807\n"), std::nullopt});
    CHECK_FALSE(home.until([&] { return home.loop.told.back() == "off"; }, 100ms));
}

TEST_CASE("an override is logged repeatedly until it is cleared", "[daemon][orders]") {
    Home home;
    const logging::Capture capture;
    const auto reminders = [&] {
        return std::ranges::count_if(capture.lines(), [](const std::string& line) {
            return line.find("event=override_stands") != std::string::npos;
        });
    };
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no, 50ms};
    CHECK(home.answered([&](auto done) { orders.override_leader({true, 60s, "10.0.0.9:4711"}, done); }));
    CHECK(home.until([&] { return reminders() >= 2; }));
    CHECK(capture.contains("by=10.0.0.9:4711 ends_in="));
    CHECK(home.answered([&](auto done) { orders.override_leader({false}, done); }));
    const auto said = reminders();
    CHECK_FALSE(home.until([&] { return reminders() > said; }, 200ms));
}

TEST_CASE("a saved pause is restored with its age and its caller", "[daemon][orders]") {
    const auto keep = GENERATE(KeepPause::no, KeepPause::yes);
    Home home;
    {
        PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::yes};
        CHECK(home.answered([&](auto done) { orders.pause("10.0.0.9:4711", done); }));
    }
    const logging::Capture capture;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), keep};
    orders.restore(home.orders());
    const bool kept = keep == KeepPause::yes;
    CHECK(home.loop.told.size() == (kept ? 2U : 1U));
    CHECK(home.loop.told.back() == "pause by 10.0.0.9:4711");
    CHECK(capture.contains("still paused by an operator, from before the restart") == kept);
}

TEST_CASE("a pause is saved only with paused.persist", "[daemon][orders]") {
    Home home;
    const auto keep = GENERATE(KeepPause::no, KeepPause::yes);
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), keep};
    CHECK(home.answered([&](auto done) { orders.pause({}, done); }));
    // The response may have come before the write.
    CHECK(home.until([&] { return home.orders().paused.has_value() == (keep == KeepPause::yes); }));
    CHECK(home.answered([&](auto done) { orders.resume(done); }));
    CHECK(home.until([&] { return !home.orders().paused.has_value(); }));
    CHECK(home.loop.told == std::vector<std::string>{"pause", "resume"});
}

TEST_CASE("a failed resume keeps the saved pause", "[daemon][orders]") {
    Home home;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::yes};
    CHECK(home.answered([&](auto done) { orders.pause({}, done); }));
    REQUIRE(home.until([&] { return home.orders().paused.has_value(); }));
    home.loop.refusal = "the node is mute";
    CHECK(home.answered([&](auto done) { orders.resume(done); }));
    CHECK(home.last_answer == "the node is mute");
    CHECK(home.orders().paused.has_value());
}

TEST_CASE("a pause that races with a resume stays saved only if it takes effect after it", "[daemon][orders]") {
    const bool after = GENERATE(false, true);
    Home home;
    {
        PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::yes};
        home.loop.pause_comes_later = after;
        home.loop.slips_in = [&] { orders.pause({}, [](const auto&) {}); };
        CHECK(home.answered([&](auto done) { orders.resume(done); }));
    }
    CHECK(home.loop.told == std::vector<std::string>{"pause", "resume"});
    CHECK(home.orders().paused.has_value() == after);
}

TEST_CASE("changes that the previous owner of the directory made are restored", "[daemon][orders][S-70]") {
    Home home;
    const OverrideRecord mark{OverrideRecord::Wall{1s}, std::nullopt, "10.0.0.9:4711"};
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::no};
    SECTION("an override was cleared") {
        orders.restore({mark, std::nullopt});
        orders.restore({});
        CHECK(home.loop.told == std::vector<std::string>{"on", "off"});
    }
    SECTION("an override was set") {
        orders.restore({});
        orders.restore({mark, std::nullopt});
        CHECK(home.loop.told == std::vector<std::string>{"on"});
    }
    SECTION("nothing") {
        orders.restore({mark, std::nullopt});
        orders.restore({mark, std::nullopt});
        CHECK(home.loop.told == std::vector<std::string>{"on"});
    }
    SECTION("a request to this process wins") {
        orders.restore({mark, std::nullopt});
        CHECK(home.answered([&](auto done) { orders.override_leader({false}, done); }));
        orders.restore({mark, std::nullopt});
        CHECK(home.loop.told == std::vector<std::string>{"on", "off"});
    }
}

TEST_CASE("a setting is in force unless its file is known not to exist", "[daemon][orders]") {
    Home home;
    REQUIRE(write_record(home.files, home.directory(), "paused", {}).has_value());
    conductor::test::FaultyFiles faulty{home.files};
    const std::string broken = GENERATE(as<std::string>{}, "open", "list", "read");
    faulty.plan({.operation = broken, .path_part = "seq-1", .code = EIO, .once = false});
    CHECK(read_overrides(faulty, home.directory()).paused.has_value());
    CHECK_FALSE(read_overrides(home.files, home.directory()).overridden.has_value());
    CHECK_FALSE(read_overrides(home.files, home.directory() + "/nowhere").overridden.has_value());
    // An invalid path counts as no file.
    CHECK_FALSE(read_overrides(home.files, "/dev/null/seq-1").overridden.has_value());
    CHECK_FALSE(read_overrides(home.files, home.directory() + std::string(300, 'x')).overridden.has_value());
}

TEST_CASE("with a hanging disk each request takes effect at once and is acknowledged after its time limit",
          "[daemon][orders]") {
    Home home;
    conductor::test::FaultyFiles faulty{home.files};
    PersistentOverrides orders{home.core, home.loop, faulty, home.directory(), KeepPause::yes};
    faulty.hang_syncs("override");
    const logging::Capture capture;
    const auto overridden = home.answered([&](auto done) { orders.override_leader({true}, done); });
    REQUIRE(overridden.has_value());
    CHECK(*overridden >= PersistentOverrides::override_time_limit);
    CHECK(home.loop.told.back() == "on");

    // This write is queued behind the hanging one.
    const auto paused = home.answered([&](auto done) { orders.pause({}, done); });
    REQUIRE(paused.has_value());
    CHECK(*paused >= PersistentOverrides::pause_time_limit);
    CHECK(home.loop.told.back() == "pause");
    CHECK(capture.contains("in force but not saved yet"));
    CHECK_FALSE(home.orders().paused.has_value());

    faulty.release_syncs();
    CHECK(home.answered([&](auto done) { orders.override_leader({true}, done); }));
    CHECK(home.orders().paused.has_value());  // saved late
    CHECK(home.orders().overridden.has_value());
}

TEST_CASE("while the disk hangs only the newest content of each file is queued", "[daemon][orders]") {
    constexpr std::size_t many{300};
    Home home;
    conductor::test::FaultyFiles faulty{home.files};
    faulty.count("open");
    PersistentOverrides orders{home.core, home.loop, faulty, home.directory(), KeepPause::yes};
    faulty.hang_syncs("override");
    const logging::Capture capture;
    std::size_t answered = 0;
    const auto count = [&](const std::string&) { ++answered; };
    orders.override_leader({true}, count);
    faulty.await_hanging_sync();
    for (std::size_t i = 0; i < many; ++i) {
        orders.override_leader({i % 2 == 0}, count);
        orders.pause({}, count);
    }
    orders.override_leader({true}, count);
    CHECK(home.loop.told.size() == 2 * many + 2);  // each has taken effect

    // A replaced request is answered together with its replacement, or after its time limit.
    faulty.release_syncs();
    const auto work = boost::asio::make_work_guard(home.core);
    for (const auto began = now(); answered < 2 * many + 2 && now() - began < 5s;) home.core.run_one_for(10ms);
    CHECK(answered == 2 * many + 2);
    CHECK(faulty.counted() == 3);  // the one that hung, the newest override, the newest pause
    CHECK(home.orders().overridden.has_value());
    CHECK(home.orders().paused.has_value());
}

TEST_CASE("without paused.persist a pause does not wait for the disk", "[daemon][orders]") {
    Home home;
    conductor::test::FaultyFiles faulty{home.files};
    PersistentOverrides orders{home.core, home.loop, faulty, home.directory(), KeepPause::no};
    faulty.hang_syncs("override");
    orders.override_leader({true}, [](const auto&) {});
    faulty.await_hanging_sync();
    bool answered = false;
    orders.pause({}, [&](const auto&) { answered = true; });
    CHECK(answered);
    faulty.release_syncs();
}

TEST_CASE("an override that cannot be saved takes effect, with an error in the log", "[daemon][orders]") {
    const std::string broken = GENERATE(as<std::string>{}, "open", "write", "fdatasync", "rename");
    Home home;
    conductor::test::FaultyFiles faulty{home.files};
    faulty.plan({.operation = broken, .path_part = "override", .code = ENOSPC});
    PersistentOverrides orders{home.core, home.loop, faulty, home.directory(), KeepPause::no};
    const logging::Capture capture;
    CAPTURE(broken);
    CHECK(home.answered([&](auto done) { orders.override_leader({true}, done); }));
    CHECK(faulty.struck() == 1);
    CHECK(capture.contains("a restart will lose it"));
    CHECK_FALSE(home.orders().overridden.has_value());
}

TEST_CASE("requests that save nothing are passed on", "[daemon][orders]") {
    Home home;
    PersistentOverrides orders{home.core, home.loop, home.files, home.directory(), KeepPause::yes};
    orders.waive_peer_check([](const auto&) {});
    orders.stop([](const auto&) {});
    CHECK(home.loop.told == std::vector<std::string>{"waive", "stop"});
}
