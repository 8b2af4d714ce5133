// The history of leadership in `conductor_status`: reasons and size limit.
#include "core/conductor/member/leadership_history.hpp"

#include <catch2/catch.hpp>

using namespace conductor;
using conductor::member::LeadershipHistory;

TEST_CASE("the history names the lost leader and the reason for a transfer, and omits retries",
          "[member][history]") {
    LeadershipHistory history{[] { return report::Event{.member = "a"}; }};
    history.leader_changed(ServerId{"b"});
    history.leader_changed({});
    history.leader_changed(ServerId{"a"});
    history.elected();
    for (int attempt = 0; attempt < 3; ++attempt) {
        history.observe({.fields = {}, .milestone = control::Milestone::start_given_up, .cause = "behind"}, {});
        history.observe({.fields = {}, .milestone = control::Milestone::transfer_begun}, {});
    }
    const auto& events = history.events();
    REQUIRE(events.size() == 4);
    CHECK(events[1].kind == report::EventKind::leader_lost);
    CHECK(events[1].member == "b");
    CHECK(events[2].reason == "took over from b");
    CHECK(events[3].reason == "behind");
}

TEST_CASE("the loss of a leader is dated at its last message", "[member][history]") {
    std::int64_t unix_ms = 1000;
    LeadershipHistory history{[&] { return report::Event{.unix_ms = unix_ms, .member = "a"}; }};
    history.leader_changed(ServerId{"b"});
    unix_ms = 5000;
    history.leader_changed({}, std::chrono::milliseconds{600});
    CHECK(history.events().back().unix_ms == 4400);
}

TEST_CASE("a process that has seen no block dates the last one by its timestamp", "[member][history]") {
    LeadershipHistory history{[] { return report::Event{.unix_ms = 90'500, .member = "a"}; }};
    history.elected(false, 25);
    CHECK(history.events().back().last_block_ms == 25'000);
    history.elected(false, UINT64_MAX);
    CHECK(history.events().back().last_block_ms == 0);
    history.block_stored(true);
    history.elected(false, 25);
    CHECK(history.events().back().last_block_ms == 90'500);
}

TEST_CASE("a full history drops its oldest event", "[member][history]") {
    LeadershipHistory history{[] { return report::Event{}; }};
    for (std::uint64_t term = 1; term <= LeadershipHistory::capacity + 1; ++term)
        history.stepped_down(Term{term}, {});
    CHECK(history.events().size() == LeadershipHistory::capacity);
    CHECK(history.events().front().term == 2);
}

TEST_CASE("the saved history stays within its size, and a later process goes on with it", "[member][history]") {
    const auto stamp = [] { return report::Event{.member = "a"}; };
    LeadershipHistory history{stamp};
    for (std::size_t i = 0; i < LeadershipHistory::capacity; ++i)
        history.stepped_down(Term{i}, std::string(9000, 'x'));
    history.operator_call("conductor_pause", R"([{"reason":"kernel","drain":true}])", "anna@host:1");
    const auto text = history.take_unsaved().value_or("");
    CHECK(text.size() <= LeadershipHistory::most_bytes);
    CHECK_FALSE(history.take_unsaved());

    LeadershipHistory later{stamp};
    later.restore(text);
    CHECK(later.events() == history.events());
    CHECK(later.events().back() ==
          report::Event{0, 0, report::EventKind::drained, "a", "kernel", "anna@host:1"});
    later.restore(text.substr(0, text.size() / 2));
    CHECK(later.events().empty());
}
