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
// Checks, pauses and op-conductor's circles have the same phase in every run. These moments span the longest of
// those periods, and their step is no multiple of a check interval.
constexpr std::uint64_t other_moments = 24;
constexpr Duration earliest_shift = -8s;
constexpr Duration shift_step = 870ms;

Script shifted(Script script, Duration by) {
    for (auto& fault : script.faults) {
        fault.at += by;
        fault.host.reset();
    }
    for (auto& background : script.backgrounds) background.until += by;
    return script;
}

Figures worse_of(const Figures& one, const Figures& other) {
    return {.replaced = std::max(one.replaced, other.replaced),
            .gap = std::max(one.gap, other.gap),
            .lag = std::max(one.lag, other.lag),
            .stopped = one.stopped || other.stopped,
            .stuck = std::max(one.stuck, other.stuck),
            .misplaced = one.misplaced || other.misplaced,
            .unpublished = std::max(one.unpublished, other.unpublished)};
}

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
    if (ending == lucky_ending || ending == even_ending) {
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
    const auto play = [&](const Script& events, Setup setup, std::uint64_t run, const Decided& decided) {
        World world{~seed * most_runs_of_the_twin + run, setup};
        if (trace && run == 0) world.trace.write_to(std::cout);
        world.say(setup == Setup::compat_go ? "WITH compat=go" : "WITH THE DEFAULTS");
        const auto figures = play_script(world, events, decided);
        if (setup == Setup::compat_go) return figures;
        require_one_chain(world);
        for (const auto& judge : world.judges) require(judge.violation().empty(), judge.violation());
        verdict.hash = world.trace.hash();
        return figures;
    };
    const auto is_as_bad = [tolerance](const Figures& own) {
        return [&own, tolerance](const Figures& twin) { return shortfall(own, twin, tolerance).empty(); };
    };
    try {
        const auto own = play(script, Setup::drop_in, 0, {});
        Figures worst;
        for (std::uint64_t run = 0; run < most_runs_of_the_twin; ++run) {
            // If the twins have different leaders, the same fault is either that of the same role or of the
            // same host.
            for (std::size_t i = 0; i < script.faults.size(); ++i)
                script.faults[i].host = run % 4 == 2 ? std::optional{own.struck.at(i)} : std::nullopt;
            const auto twin = play(script, Setup::compat_go, run, is_as_bad(own));
            worst = worse_of(worst, twin);
            if (shortfall(own, worst, tolerance).empty()) return verdict;
        }
        for (std::uint64_t run = 0; run < most_runs_of_the_defaults; ++run) {
            const auto again = run == 0 ? own : play(script, Setup::drop_in, run, {});
            verdict.ending = shortfall(again, worst, tolerance).empty()
                                 ? "no worse"
                                 : listed_difference(script, again, worst);
            if (verdict.ending.empty()) continue;
            if (run > 0) verdict.ending = lucky_ending;
            return verdict;
        }
        verdict.violation = shortfall(own, worst, tolerance);
        // A twin that goes on by replacing its users' blocks does no better.
        bool is_even = worst.replaced > own.replaced;
        for (std::uint64_t run = 0; run < other_moments && !is_even && !script.faults.empty(); ++run)
            is_even = is_as_bad(own)(play(shifted(script, earliest_shift + run * shift_step), Setup::compat_go,
                                          most_runs_of_the_twin + run, is_as_bad(own)));
        if (is_even) return {.ending = even_ending, .events = verdict.events, .hash = verdict.hash};
    } catch (const Violation& violation) {
        verdict.violation = violation.what();
    }
    verdict.violation += " (" + to_text(script) + ")";
    return verdict;
}

}  // namespace conductor::sim::hosts
