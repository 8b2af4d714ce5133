#include "core/tools/cluster_view/problem_feed.hpp"

#include <catch2/catch.hpp>

#include <set>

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
                for (const auto& change : feed.look(now, cluster(), problems))
                    posts += id + (change.began ? "+" : "-") + change.problem.code + " ";
            }
        }
        return posts;
    }
    [[nodiscard]] Cluster cluster() const {
        Cluster out;
        for (const auto& [id, feed] : feeds) {
            auto& member = out.members.emplace_back(Member{.id = id, .listed = true, .voter = true});
            if (!silent.contains(id))
                member.report =
                    read_report(to_json({.id = id, .leader = id == "c", .observers = {feed.state()}}));
        }
        return out;
    }

    std::map<std::string, ProblemFeed> feeds{
        {"a", {"a", "chat", 1}}, {"b", {"b", "chat", 2}}, {"c", {"c", "chat", 3}}};
    std::set<std::string> silent;
    Instant now{std::chrono::hours{1}};
};

const Problem sick_b{.code = "unhealthy", .member = "b"};

}  // namespace

TEST_CASE("one member tells a problem that lasts, and its end", "[cluster_view][feed]") {
    Feeds all;
    CHECK(all.run(2, {sick_b}).empty());
    CHECK(all.run(9, {}).empty());
    CHECK(all.run(9, {sick_b, {.code = "behind", .member = "b"}}) == "a+unhealthy ");
    CHECK(all.run(9, {}) == "a-unhealthy ");
}

TEST_CASE("a problem is not told again when its reporter dies, restarts or thaws", "[cluster_view][feed]") {
    Feeds all;
    const bool restarts = GENERATE(true, false);
    CHECK(all.run(9, {sick_b}) == "a+unhealthy ");
    all.silent = {"a"};
    CHECK(all.run(GENERATE(0, 9), {sick_b}).empty());
    all.silent = {};
    if (restarts) all.feeds.at("a") = {"a", "chat", 4};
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
    CHECK(all.run(9, {{true, "no_sequencer", "a"}}) == "a+no_sequencer ");
    CHECK(all.run(9, {{true, "chain_stalled", "b"}}).empty());
}
