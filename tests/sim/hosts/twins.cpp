#include "twins.hpp"

#include <algorithm>
#include <cmath>
#include <iostream>

#include "scene.hpp"
#include "twin_differences.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t most_runs_of_the_twin = 8;
// The defaults can have bad luck too. One of nine equal runs is the worst, which would fail some of 20,000
// seeds.
constexpr std::uint64_t most_runs_of_the_defaults = 3;

/// Empty if `own` is no worse.
std::string shortfall(const Figures& own, const Figures& twin, Duration tolerance) {
    const auto against = [](Duration one, Duration other) {
        return std::to_string(one / 1ms) + " ms against " + std::to_string(other / 1ms);
    };
    if (own.replaced > twin.replaced)
        return "replaced: " + std::to_string(own.replaced) + " against " + std::to_string(twin.replaced);
    if (own.stuck > twin.stuck)
        return "stuck nodes: " + std::to_string(own.stuck) + " against " + std::to_string(twin.stuck);
    if (misses_more(own, twin))
        return "unpublished: " + std::to_string(own.unpublished) + " against " +
               std::to_string(twin.unpublished);
    if (own.misplaced && !twin.misplaced) return "misplaced: leadership does not end at the script's target";
    // If both chains stop for good, the one that gets to its last block sooner has the longer gap. The lag
    // decides then.
    if (!(own.stopped && twin.stopped) && own.gap > twin.gap + tolerance)
        return "gap: " + against(own.gap, twin.gap);
    return own.lag > twin.lag + tolerance ? "lag: " + against(own.lag, twin.lag) : "";
}

}  // namespace

// The measured share, plus so many standard deviations that fresh seeds do not fail by chance.
std::uint64_t most_seeds_with(const std::string& ending, std::uint64_t seeds) {
    if (ending == lucky_ending) {
        const auto usual = static_cast<double>(seeds) * 10 / 20'000;
        return 1 + static_cast<std::uint64_t>(usual + 4 * std::sqrt(usual));
    }
    if (!ending.starts_with("listed: ")) return seeds;
    // The count is a small sample itself. So it adds its own variance, and a kind that it has missed gets one
    // seed.
    const auto scale = static_cast<double>(seeds) / counted_seeds;
    const auto usual = scale * std::max(counted_with(ending), 1U);
    return 1 + static_cast<std::uint64_t>(usual + 3 * std::sqrt(usual * (1 + scale)));
}

TwinVerdict play_twins(std::uint64_t seed, const std::set<unsigned>& skipped, bool plain, bool trace) {
    auto script = draw_script(seed, skipped, plain);
    const auto tolerance = std::max<Duration>(2 * script.slot_time, 1s);
    TwinVerdict verdict{.ending = "no worse", .events = script.events};
    const auto play = [&](Setup setup, std::uint64_t run, const Decided& decided) {
        World world{~seed * most_runs_of_the_twin + run, setup};
        if (trace && run == 0) world.trace.write_to(std::cout);
        world.say(setup == Setup::compat_go ? "WITH compat=go" : "WITH THE DEFAULTS");
        const auto figures = play_script(world, script, decided);
        if (setup == Setup::compat_go) return figures;
        require_one_chain(world);
        for (const auto& judge : world.judges) require(judge.violation().empty(), judge.violation());
        verdict.hash = world.trace.hash();
        return figures;
    };
    try {
        const auto own = play(Setup::drop_in, 0, {});
        Figures worst;
        for (std::uint64_t run = 0; run < most_runs_of_the_twin; ++run) {
            // If the twins have different leaders, the same fault is either that of the same role or of the
            // same host.
            for (std::size_t i = 0; i < script.faults.size(); ++i)
                script.faults[i].host = run % 4 == 2 ? std::optional{own.struck.at(i)} : std::nullopt;
            const auto twin = play(Setup::compat_go, run, [&](const Figures& so_far) {
                return shortfall(own, so_far, tolerance).empty();
            });
            worst = {std::max(worst.replaced, twin.replaced),
                     std::max(worst.gap, twin.gap),
                     std::max(worst.lag, twin.lag),
                     worst.stopped || twin.stopped,
                     false,
                     std::max(worst.stuck, twin.stuck),
                     worst.misplaced || twin.misplaced,
                     {},
                     std::max(worst.unpublished, twin.unpublished)};
            if (shortfall(own, worst, tolerance).empty()) return verdict;
        }
        for (std::uint64_t run = 0; run < most_runs_of_the_defaults; ++run) {
            const auto again = run == 0 ? own : play(Setup::drop_in, run, {});
            verdict.ending = shortfall(again, worst, tolerance).empty()
                                 ? "no worse"
                                 : listed_difference(script, again, worst);
            if (verdict.ending.empty()) continue;
            if (run > 0) verdict.ending = lucky_ending;
            return verdict;
        }
        verdict.violation = shortfall(own, worst, tolerance);
    } catch (const Violation& violation) {
        verdict.violation = violation.what();
    }
    verdict.violation += " (" + to_text(script) + ")";
    return verdict;
}

}  // namespace conductor::sim::hosts
