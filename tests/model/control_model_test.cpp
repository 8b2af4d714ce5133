// Model checker for the policy in the world of control_world.hpp. It explores every order of responses, lost
// responses and deadlines, with a budget of external events. It prints the path to a violated invariant.
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <unordered_set>

#include "tests/model/control_world.hpp"

using namespace conductor::control::model;

namespace {

// A timer that is no whole number of seconds, or an age that never saturates, would make the search endless.
constexpr std::size_t most_states = 2000000;

struct Step {
    std::uint32_t before;
    Turn turn;
};

/// Breadth first, so that the path to a violation is a shortest one.
class Search {
public:
    explicit Search(int budget) : budget_{budget} {}

    void run(const InitialState& initial) {
        World root{initial};
        root.budget = budget_;
        steps_.push_back({0, {}});
        const auto root_step = static_cast<std::uint32_t>(steps_.size() - 1);
        verify(root, root_step);
        (void)is_new(root);
        std::deque<std::pair<World, std::uint32_t>> frontier;
        frontier.emplace_back(std::move(root), root_step);
        while (!frontier.empty() && violation.empty()) {
            const auto [world, step] = std::move(frontier.front());
            frontier.pop_front();
            for (const auto& turn : world.turns()) {
                auto next = world;
                next.take(turn);
                ++turns_taken;
                if (next.violation().empty() && !is_new(next)) continue;
                steps_.push_back({step, turn});
                const auto next_step = static_cast<std::uint32_t>(steps_.size() - 1);
                verify(next, next_step);
                if (!violation.empty()) break;
                frontier.emplace_back(std::move(next), next_step);
            }
        }
    }

    std::string violation;
    std::uint64_t turns_taken{0};
    [[nodiscard]] std::size_t states() const { return seen_.size(); }

private:
    bool is_new(const World& world) {
        return seen_.insert(std::hash<std::string>{}(world.fingerprint())).second;
    }

    void verify(const World& world, std::uint32_t step) {
        if (seen_.size() > most_states)
            violation =
                "the number of states is not what was thought" + way_to(step) + "\n" + world.fingerprint();
        else if (!world.violation().empty())
            violation = world.violation() + way_to(step);
        else if (world.turns().empty())
            return;  // the process has exited
        else if (const auto as_leader = world.liveness_error(true); !as_leader.empty())
            violation = "well again and leader, it does not come to sequence\n  " + as_leader + way_to(step);
        else if (const auto as_follower = world.liveness_error(false); !as_follower.empty())
            violation = "well again and follower, its sequencer is not brought to rest\n  " + as_follower +
                        way_to(step);
    }
    [[nodiscard]] std::string way_to(std::uint32_t step) const {
        std::string way;
        for (auto at = step; steps_[at].before != at && at != 0; at = steps_[at].before)
            way = "\n  " + to_text(steps_[at].turn) + way;
        return way;
    }

    int budget_;
    std::unordered_set<std::size_t> seen_;
    std::vector<Step> steps_{{0, {}}};
};

void exhaust(const InitialState& initial, int budget) {
    if (const auto* asked = std::getenv("CONDUCTOR_MODEL_BUDGET")) budget = std::atoi(asked);
    const auto began = std::chrono::steady_clock::now();
    Search search{budget};
    search.run(initial);
    const auto took =
        std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    INFO(search.violation);
    CHECK(search.violation.empty());
    CHECK(search.states() > 100);
    WARN(search.states() << " states, " << search.turns_taken << " turns, budget " << budget << ", "
                         << took.count() << " ms");
}

}  // namespace

TEST_CASE("no order of events violates an invariant of the control loop", "[model][control]") {
    exhaust({}, 3);
}
TEST_CASE("the invariants hold with compat=go", "[model][control]") {
    exhaust({.go = true}, 2);
}
TEST_CASE("the invariants hold if the sequencer is active at the start", "[model][control]") {
    exhaust({.producing = true}, 2);
}
TEST_CASE("the invariants hold after a paused start", "[model][control]") {
    exhaust({.paused = true}, 2);
}
TEST_CASE("the invariants hold with a node that is behind, ahead or on another branch", "[model][control]") {
    const auto node_head =
        GENERATE(NodeHead::one_behind, NodeHead::two_behind, NodeHead::ahead, NodeHead::forked);
    exhaust({.node_head = node_head}, 2);
}
TEST_CASE("the invariants hold with a node whose missing payloads are not in the log", "[model][control]") {
    exhaust({.node_head = NodeHead::two_behind, .postable = false}, 2);
}
TEST_CASE("the invariants hold while a standby's node is fed", "[model][control]") {
    exhaust({.node_head = NodeHead::two_behind, .fed = true}, 2);
}
TEST_CASE("the invariants hold with an empty log", "[model][control]") {
    exhaust({.empty = true, .peers = Peers::unasked}, 2);
}

TEST_CASE("the search finds the planted faults", "[model][control][planted]") {
    const auto found = [](const InitialState& initial) {
        Search search{2};
        search.run(initial);
        return search.violation;
    };
    const std::string stuck = "well again and leader, it does not come to sequence";
    CHECK_THAT(found({.planted = Planted::no_backoff}),
               Catch::Contains("back-off: leadership is confirmed again at once"));
    CHECK_THAT(found({.planted = Planted::no_bound}), Catch::Contains("a call without a bound"));
    CHECK_THAT(found({.planted = Planted::ignores_override}),
               Catch::Contains("a start beside an overridden conductor"));
    CHECK_THAT(found({.empty = true, .planted = Planted::ignores_silence}), Catch::Contains(stuck));
    CHECK_THAT(found({.node_head = NodeHead::two_behind, .planted = Planted::no_repair}),
               Catch::Contains(stuck));
}
