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
                for (const auto& post : feed.look(now, unix_ms, cluster(), by_cause(cluster(), problems))) {
                    if (hanging.contains(id)) continue;
                    feed.settled(now, unix_ms, post, !refused.contains(id));
                    if (!refused.contains(id)) posts += id + (post.began ? "+" : "-") + post.problem.code + " ";
                }
            }
        }
        return posts;
    }
    [[nodiscard]] Cluster cluster() const {
        Cluster out;
        for (const auto& [id, feed] : feeds) {
            auto& member = out.members.emplace_back(Member{.id = id, .listed = true, .voter = true});
            if (!silent.contains(id))
                member.report = read_report(to_json({.id = id,
                                                     .leader = id == "c",
                                                     .observers = {feed.state()},
                                                     .paused = id == drained,
                                                     .pause = Pause{.drained = true}}));
        }
        return out;
    }

    std::map<std::string, ProblemFeed> feeds{
        {"a", {"a", {"chat", 1}}}, {"b", {"b", {"chat", 2}}}, {"c", {"c", {"chat", 3}}}};
    std::set<std::string> silent;
    std::set<std::string> hanging, refused;  ///< their posts
    std::map<std::string, std::int64_t> skew_ms;
    std::string drained;
    Instant now{std::chrono::hours{1}};
};

const Problem sick_b{.code = Code::unhealthy, .member = "b"};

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
    all.silent = {GENERATE("b", "c")};
    CHECK(all.run(99, {}).empty());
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
    CHECK(all.run(9, {{true, Code::no_sequencer, "a"}}) == "a+no_sequencer ");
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
    CHECK(all.run(9, {sick_b, sick_c}).empty());
    CHECK(all.run(9, {}) == "a-unhealthy a-unhealthy ");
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
