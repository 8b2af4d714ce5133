#include "core/tools/cluster_view/problem_feed.hpp"

#include <catch2/catch.hpp>

#include <set>

#include "core/tools/cluster_view/causes.hpp"

using namespace conductor;
using namespace conductor::cluster_view;

namespace {

/// Three members with the same observer. `c` leads.
struct Feeds {
    /// Returns the posts of so many looks, such as `a+unhealthy a-unhealthy `.
    std::string run(int looks, const std::vector<Problem>& problems) {
        std::string posts;
        for (int look = 0; look < looks; ++look) {
            now += ProblemFeed::interval;
            for (auto& [id, feed] : feeds) {
                if (silent.contains(id)) continue;
                const auto unix_ms = now.time_since_epoch() / std::chrono::milliseconds{1} + skew_ms[id];
                const auto view = cluster(id);
                auto seen = by_cause(view, problems);
                if (!only_seen_by.empty() && only_seen_by != id) seen.clear();
                for (const auto& post : feed.look(now, unix_ms, view, seen)) {
                    if (hanging.contains(id)) continue;
                    if (filters[id].find(post.began ? '+' : '-') != std::string::npos) {
                        feed.settled(now, unix_ms, post, Delivery::filtered);
                    } else if (refused.contains(id) || feed.is_outdated(post)) {
                        feed.settled(now, unix_ms, post, Delivery::failed);
                    } else {
                        feed.settled(now, unix_ms, post, Delivery::done);
                        posts += id + (post.began ? "+" : "-") + (post.problem.critical ? "!" : "") +
                                 post.problem.code + " ";
                        last = post;
                    }
                }
            }
        }
        return posts;
    }
    [[nodiscard]] Cluster cluster(const std::string& viewer) const {
        Cluster out;
        for (const auto& [id, feed] : feeds) {
            auto& member = out.members.emplace_back(Member{.id = id, .listed = id != outside, .voter = true});
            if (silent.contains(id) || (unheard.contains(viewer) && unheard.at(viewer) == id)) continue;
            member.report = Report{.id = id,
                                   .leader = id == "c",
                                   .observers = read_observers(observers_json({feed.state()})),
                                   .paused = id == drained,
                                   .pause = Pause{.drained = true}};
            if (unheard.contains(id)) member.report.value().peers.unknown = {unheard.at(id)};
        }
        return out;
    }

    std::map<std::string, ProblemFeed> feeds{
        {"a", {"a", {"chat", 1}}}, {"b", {"b", {"chat", 2}}}, {"c", {"c", {"chat", 3}}}};
    std::set<std::string> silent;
    std::set<std::string> hanging, refused;  ///< their posts
    std::map<std::string, std::int64_t> skew_ms;
    std::map<std::string, std::string> filters;  ///< `+` drops beginnings, and `-` ends
    std::map<std::string, std::string> unheard;  ///< by each end of a broken link
    std::string drained, outside, only_seen_by;
    Post last;
    Instant now{std::chrono::hours{1}};
};

const Problem sick_b{.code = Code::unhealthy, .member = "b"};

Problem sick_of(std::set<std::string> causes) {
    return {.code = Code::unhealthy, .member = "b", .particulars = {.causes = std::move(causes)}};
}

}  // namespace

TEST_CASE("one member tells a problem that lasts, and its end", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(2, {sick_b}).empty());
    CHECK(all.run(9, {}).empty());
    CHECK(all.run(9, {sick_b, {.code = Code::behind, .member = "b"}}) == "a+unhealthy ");
    CHECK(all.run(9, {}) == "a-unhealthy ");
}

TEST_CASE("a problem is not told again when its reporter dies, restarts or thaws", "[cluster_view][feed]") {
    Feeds all;
    const bool restarts = GENERATE(true, false);
    CHECK(all.run(9, {sick_b}) == "a+unhealthy ");
    all.silent = {"a"};
    CHECK(all.run(GENERATE(0, 9), {sick_b}).empty());
    all.silent = {};
    if (restarts) all.feeds.at("a") = {"a", {"chat", 4}};
    CHECK(all.run(9, {sick_b}).empty());
    CHECK(all.run(9, {}) == (restarts ? "b-unhealthy " : "a-unhealthy "));
}

TEST_CASE("silence ends no problem", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(9, {sick_b}) == "a+unhealthy ");
    all.silent = {"b"};
    CHECK(all.run(99, {}).empty());
}

TEST_CASE("without a leader, only the warnings end that a member's own report refutes",
          "[cluster_view][feed]") {
    Feeds all;
    const auto lasting = GENERATE(Problem{true, Code::chain_stalled, "a"}, Problem{false, Code::no_reserve},
                                  Problem{false, Code::cut_off, "a"}, Problem{false, Code::behind, "a"});
    CHECK(std::ranges::count(all.run(9, {lasting, sick_b}), '+') == 2);
    all.silent = {"c"};
    CHECK(all.run(7, {}) == "a-unhealthy ");
    CHECK(all.run(99, {}).empty());
}

TEST_CASE("a member does not end what the other end of its broken link still sees", "[cluster_view][feed]") {
    Feeds all;
    all.unheard = {{"a", "c"}, {"c", "a"}};
    all.only_seen_by = "a";
    CHECK(all.run(99, {{false, Code::leader_unreachable, "c"}}) == "a+leader_unreachable ");
    if (GENERATE(true, false)) all.unheard = {};
    CHECK(std::ranges::count(all.run(7, {}), '-') == 1);
}

TEST_CASE("a problem that flaps for an hour gives few posts", "[cluster_view][feed]") {
    Feeds all;
    const int looks = GENERATE(1, 5, 30);
    std::string posts;
    for (int i = 0; i < 900 / looks; ++i) {
        posts += all.run(looks, {sick_b});
        posts += all.run(looks, {});
    }
    CHECK(posts.ends_with("a+unhealthy "));
    CHECK(std::ranges::count(posts, '+') <= 3);
    CHECK(all.run(150, {}) == "a-unhealthy ");
}

TEST_CASE("a stopped chain is one problem, whoever leads", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(9, {{true, Code::no_sequencer, "a"}}) == "a+!no_sequencer ");
    CHECK(all.run(9, {{true, Code::chain_stalled, "b"}}).empty());
}

TEST_CASE("the next member posts what those before it cannot deliver", "[cluster_view][feed]") {
    Feeds all;
    auto& failing = GENERATE(true, false) ? all.hanging : all.refused;
    all.skew_ms["b"] = GENERATE(-600'000, 600'000);
    failing = {"a"};
    CHECK(all.run(5, {sick_b}) == "b+unhealthy ");
    failing = {"a", "b"};
    CHECK(all.run(7, {}) == "c-unhealthy ");
    CHECK(all.run(40, {}).empty());
    CHECK(all.run(7, {sick_b}) == "c+unhealthy ");
}

TEST_CASE("a post that every member has lost is tried again", "[cluster_view][feed]") {
    Feeds all;
    all.refused = {"a", "b", "c"};
    CHECK(all.run(9, {sick_b}).empty());
    all.refused = {};
    CHECK(all.run(40, {sick_b}) == "a+unhealthy ");
}

TEST_CASE("the end of a problem is told after all members have restarted", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(9, {sick_b}) == "a+unhealthy ");
    for (auto& [id, feed] : all.feeds) feed = {id, read_observers(observers_json({feed.state()})).at(0)};
    CHECK(all.run(20, {}) == "a-unhealthy ");
}

TEST_CASE("members that fall ill together give one post, and a later one its own", "[cluster_view][feed]") {
    Feeds all;
    const Problem sick_a{.code = Code::unhealthy, .member = "a"},
        sick_c{.code = Code::unhealthy, .member = "c"};
    CHECK(all.run(1, {sick_a}).empty());
    CHECK(all.run(9, {sick_a, sick_b}) == "a+unhealthy ");
    CHECK(all.run(9, {sick_a, sick_b, sick_c}) == "a+unhealthy ");
    CHECK(all.run(7, {sick_b, sick_c}) == "a-unhealthy ");
    CHECK(all.last.problem.member == "a");
    CHECK(all.last.parts.size() == 1);
    CHECK(all.run(7, {}) == "a-unhealthy ");
    CHECK(all.last.parts.size() == 2);
}

TEST_CASE("a drained member may be down for ten minutes", "[cluster_view][feed]") {
    Feeds all;
    all.drained = "b";
    CHECK(all.run(9, {{.code = Code::paused, .member = "b"}, sick_b}).empty());
    all.silent = {"b"};
    const Problem gone{.code = Code::unreachable, .member = "b"};
    CHECK(all.run(280, {gone}).empty());
    CHECK(all.run(20, {gone}) == "a+unreachable ");
}

TEST_CASE("no restart renews the ten minutes of a drained member", "[cluster_view][feed]") {
    using namespace std::chrono_literals;
    const Instant start{1h};
    Cluster cluster;
    for (const auto* id : {"a", "b", "c"}) {
        auto& member = cluster.members.emplace_back();
        member.id = id;
        member.report.emplace().peers.drained = std::vector<std::string>{"b"};
    }
    auto& drained = cluster.members[1].report;
    drained->paused = true;
    drained->pause = Pause{.since_ms = 0, .drained = true};
    drained->unix_ms = 9 * 60'000;
    Maintenance restarted;
    CHECK(restarted.look(start, cluster).contains("b"));
    CHECK(restarted.look(start + 1min, cluster).empty());

    drained.reset();
    CHECK(Maintenance{}.look(start, cluster).contains("b"));
    cluster.members[0].report->peers.drained->clear();
    CHECK(Maintenance{}.look(start, cluster).empty());
}

TEST_CASE("a warning that turns critical and back is told within 15 s, however often", "[cluster_view][feed]") {
    Feeds all;
    const std::string poster = GENERATE("a", "c");
    if (poster == "c") all.filters = {{"a", "+-"}, {"b", "+-"}};
    CHECK(all.run(7, {{false, Code::all_paused}}) == poster + "+all_paused ");
    const auto relief = poster + "-!all_paused " + poster + "+all_paused ";
    for (int round = 0; round < 4; ++round) {
        CHECK(all.run(7, {{true, Code::all_paused}}) == poster + "+!all_paused ");
        CHECK(all.run(7, {{false, Code::all_paused}}) == relief);
    }
    CHECK(all.run(7, {}) == poster + "-all_paused ");
}

TEST_CASE("a second cause is told, and so is its end", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(7, {sick_of({"peers"})}) == "a+unhealthy ");
    CHECK(all.run(7, {sick_of({"peers", "disk"})}) == "a+unhealthy ");
    CHECK(all.last.replaces);
    CHECK(all.run(7, {sick_of({"disk"})}) == "a+unhealthy ");
    CHECK(all.run(7, {}) == "a-unhealthy ");
}

TEST_CASE("causes that alternate for an hour give few posts", "[cluster_view][feed]") {
    Feeds all;
    const auto other = GENERATE(sick_of({"disk"}), sick_of({"disk", "peers"}));
    std::string posts;
    for (int i = 0; i < 180; ++i) {
        posts += all.run(5, {sick_of({"peers"})});
        posts += all.run(5, {other});
    }
    CHECK(std::ranges::count(posts, '+') <= 4);
    CHECK(all.run(7, {sick_of({"builder"})}) == "a+unhealthy ");
}

TEST_CASE("neither maintenance nor a lost warning delays a critical problem", "[cluster_view][feed]") {
    Feeds all;
    SECTION("maintenance") {
        all.drained = "b";
    }
    SECTION("a lost warning") {
        all.refused = {"a", "b", "c"};
    }
    CHECK(all.run(9, {{false, Code::node_stuck, "b"}}).empty());
    all.refused = {};
    CHECK(all.run(7, {{true, Code::node_stuck, "b"}}) == "a+!node_stuck ");
    CHECK(all.run(7, {{false, Code::node_stuck, "b"}}).starts_with("a-!node_stuck "));
}

TEST_CASE("members that all select only beginnings, or only ends, post each of them", "[cluster_view][feed]") {
    Feeds all;
    const std::string dropped = GENERATE("+", "-");
    all.filters = {{"a", dropped}, {"b", dropped}, {"c", dropped}};
    for (const int pause : {20, 20, 600}) {
        CHECK(std::ranges::count(all.run(20, {sick_b}), '+') == (dropped == "-" ? 1 : 0));
        CHECK(std::ranges::count(all.run(pause, {}), '-') == (dropped == "+" ? 1 : 0));
    }
    CHECK(all.feeds.at("a").state().open.empty());
}

TEST_CASE("a problem is told once a filter lets it pass", "[cluster_view][feed]") {
    Feeds all;
    all.filters = {{"a", "+-"}, {"b", "+-"}, {"c", "+-"}};
    CHECK(all.run(99, {sick_b}).empty());
    all.filters.erase("b");
    CHECK(all.run(7, {sick_b}) == "b+unhealthy ");
}

TEST_CASE("a conductor outside the cluster speaks only of itself", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(7, {sick_b}) == "a+unhealthy ");
    all.outside = "a";
    all.hanging = {"b", "c"};
    CHECK(all.run(20, {{true, Code::no_cluster}, {false, Code::unreachable, "c"}}) == "a+not_a_member ");
    CHECK(all.last.problem.member == "a");
}

TEST_CASE("the election and the short stop at the end of an override are not told", "[cluster_view][feed]") {
    Feeds all;
    const Problem election{.critical = true, .code = Code::no_leader};
    const Problem stop{.critical = true, .code = Code::no_sequencer, .stopped = true};
    CHECK(all.run(4, {election}).empty());
    CHECK(all.run(2, {stop}).empty());
    CHECK(all.run(9, {}).empty());
    SECTION("unless the election lasts") {
        CHECK(all.run(5, {election}) == "a+!no_leader ");
    }
    SECTION("or the two alternate") {
        std::string posts;
        for (int round = 0; round < 3; ++round) {
            posts += all.run(1, {election});
            posts += all.run(1, {stop});
        }
        CHECK(posts == "a+!no_sequencer ");
    }
}

TEST_CASE("an end that fails stays due, and does not hide the next outage", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(9, {sick_b}) == "a+unhealthy ");
    all.refused = {"a", "b", "c"};
    CHECK(all.run(GENERATE(30, 900), {}).empty());
    all.refused = {};
    if (GENERATE(true, false)) CHECK(std::ranges::count(all.run(90, {sick_b}), '+') == 1);
    CHECK(std::ranges::count(all.run(90, {}), '-') == 1);
}
