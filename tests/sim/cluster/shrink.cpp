#include "shrink.hpp"

#include <algorithm>
#include <vector>

namespace conductor::sim {

using namespace std::chrono_literals;

std::string rule_of(const std::string& fault) {
    return fault.substr(0, fault.find_first_of(":\n"));
}

namespace {

class Shrinker {
public:
    Shrinker(const Reduction& from, const std::function<Outcome(const Reduction&)>& run, std::size_t max_runs)
        : run_{run}, max_runs_{max_runs} {
        smallest_.reduction = from;
        smallest_.outcome = run(from);
        smallest_.runs = 1;
        rule_ = rule_of(smallest_.outcome.fault.value_or(""));
    }

    ShrinkResult work() {
        if (!smallest_.outcome.fault) return smallest_;
        do {
            progress_ = false;
            less_time();
            fewer_kinds();
            fewer_members();
            fewer_troubles();
            less_time();
        } while (progress_ && smallest_.runs < max_runs_);
        return smallest_;
    }

private:
    bool fails(const Reduction& reduction) {
        if (smallest_.runs >= max_runs_) return false;
        ++smallest_.runs;
        auto outcome = run_(reduction);
        if (!outcome.fault || rule_of(*outcome.fault) != rule_) return false;
        smallest_.reduction = reduction;
        smallest_.outcome = std::move(outcome);
        progress_ = true;
        return true;
    }

    // Removes the time after the failure, then more in ever smaller steps.
    void less_time() {
        if (smallest_.outcome.elapsed < smallest_.reduction.span) {
            auto reduction = smallest_.reduction;
            reduction.span = smallest_.outcome.elapsed + 1ms;
            (void)fails(reduction);
        }
        for (auto step = smallest_.reduction.span / 2; step >= 100ms; step /= 2) {
            auto reduction = smallest_.reduction;
            if (reduction.span <= step) continue;
            reduction.span -= step;
            if (fails(reduction)) step *= 2;
        }
    }
    void fewer_kinds() {
        for (std::size_t i = 0; i < trouble_count; ++i) {
            if (!smallest_.outcome.troubles[i]) continue;
            auto reduction = smallest_.reduction;
            reduction.without.set(i);
            (void)fails(reduction);
        }
    }
    void fewer_members() {
        if (smallest_.outcome.spares > 0) {
            auto reduction = smallest_.reduction;
            reduction.spares = 0;
            (void)fails(reduction);
        }
        for (const unsigned voters : {1U, 3U, 5U}) {
            if (voters >= smallest_.outcome.voters) break;
            auto reduction = smallest_.reduction;
            reduction.voters = voters;
            if (fails(reduction)) break;
        }
    }
    // For each kind, tries to remove all faults, then halves, quarters and so on.
    void fewer_troubles() {
        for (std::size_t i = 0; i < trouble_count; ++i) {
            if (!smallest_.outcome.troubles[i]) continue;
            const auto trouble = static_cast<Trouble>(i);
            for (auto piece = smallest_.outcome.drawn[i]; piece >= 1; piece /= 2) {
                const auto count = smallest_.outcome.drawn[i];
                for (std::uint64_t at = 1; at <= count; at += piece) {
                    auto reduction = smallest_.reduction;
                    for (auto number = at; number < at + piece && number <= count; ++number)
                        reduction.skipped.insert({trouble, number});
                    if (reduction.skipped != smallest_.reduction.skipped) (void)fails(reduction);
                }
            }
        }
        forget_late_ones();
    }
    // A trouble that the run does not reach any more need not be skipped.
    void forget_late_ones() {
        auto reduction = smallest_.reduction;
        std::erase_if(reduction.skipped, [&](const Event& event) {
            const auto kind = static_cast<std::size_t>(event.first);
            return event.second > smallest_.outcome.drawn[kind] || reduction.without[kind];
        });
        if (reduction.skipped.size() != smallest_.reduction.skipped.size()) (void)fails(reduction);
    }

    const std::function<Outcome(const Reduction&)>& run_;
    std::size_t max_runs_;
    std::string rule_;
    ShrinkResult smallest_;
    bool progress_{false};
};

}  // namespace

ShrinkResult shrink(const Reduction& from, const std::function<Outcome(const Reduction&)>& run,
                    std::size_t max_runs) {
    return Shrinker{from, run, max_runs}.work();
}

}  // namespace conductor::sim
