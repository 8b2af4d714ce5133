#include "core/tools/cluster_view/alarms.hpp"

#include <catch2/catch.hpp>

#include "core/lib/base/text.hpp"
#include "tests/unit/cluster_view/trio.hpp"

using namespace conductor;
using namespace conductor::cluster_view;
using namespace std::chrono_literals;

namespace {

struct Watcher {
    /// The alarms after so many looks at this cluster. A halt has its name instead of its code.
    std::string after(int looks, const Trio& trio) {
        for (int look = 0; look < looks; ++look)
            raised = alarms.look(now += look_interval, trio.cluster, diagnose(trio.cluster), drained);
        std::vector<std::string> names;
        names.reserve(raised.size());
        for (const auto& alarm : raised)
            names.emplace_back(alarm.halt == Halt::no_leader      ? "NoLeader"
                               : alarm.halt == Halt::no_sequencer ? "NoSequencer"
                                                                  : name_of(alarm.code));
        return text::join(names);
    }

    Alarms alarms;
    std::vector<Alarm> raised;
    std::set<std::string> drained;
    Instant now{1h};
};

}  // namespace

TEST_CASE("a failover raises no alarm, and a problem that lasts does", "[cluster_view][alarms]") {
    Watcher watcher;
    CHECK(watcher.after(2, Trio{}.leaderless()).empty());
    CHECK_FALSE(watcher.alarms.is_calm());
    CHECK(watcher.after(6, Trio{}.silent("b")) == "unreachable");
    CHECK(watcher.raised.at(0).age == 10s);
    CHECK(watcher.alarms.is_calm());
    CHECK(watcher.after(2, Trio{}) == "unreachable");
    CHECK(watcher.raised.at(0).age == 10s);
    CHECK_FALSE(watcher.alarms.is_calm());
    CHECK(watcher.after(1, Trio{}).empty());
}

TEST_CASE("maintenance silences only the warnings of its member", "[cluster_view][alarms]") {
    Watcher watcher;
    watcher.drained = {"b"};
    CHECK(watcher.after(9, Trio{}.silent("b").paused("c")) == "paused");
    Trio rival;
    rival['b'].sequencing = true;
    CHECK(watcher.after(9, rival) == "two_sequencers");
}

TEST_CASE("a halt is one alarm, and changes its name only for good", "[cluster_view][alarms]") {
    Watcher watcher;
    watcher.after(1, Trio{}.stalled());
    watcher.after(1, Trio{}.leaderless());
    CHECK(watcher.after(1, Trio{}.idle()) == "NoSequencer");
    CHECK(watcher.after(2, Trio{}.leaderless()) == "NoSequencer");
    CHECK(watcher.after(1, Trio{}.idle().paused("a")) == "NoSequencer");
    CHECK(watcher.after(3, Trio{}.leaderless().silent("bc")) == "NoLeader");
    CHECK(watcher.raised.at(0).age == 16s);
    CHECK(watcher.after(9, Trio{}.leaderless().expired("require")) == "NoLeader");
}

TEST_CASE("a leader that cannot be asked is no halt", "[cluster_view][alarms]") {
    CHECK(Watcher{}.after(9, Trio{}.silent("a")) == "leader_unreachable");
}

TEST_CASE("a problem that turns critical must last as such", "[cluster_view][alarms]") {
    Watcher watcher;
    CHECK(watcher.after(9, Trio{}.paused("abc")) == "all_paused");
    CHECK(watcher.after(2, Trio{}.paused("abc").idle()) == "all_paused");
    CHECK(watcher.after(1, Trio{}.paused("abc").idle()) == "NoSequencer");
}
