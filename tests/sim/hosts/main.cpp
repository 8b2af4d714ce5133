// sim_hosts: runs stories of hosts and operators from seeds (tests/sim/README.md#hosts-and-operators).
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>
#include <map>

#include "advice_proof.hpp"
#include "core/lib/base/text.hpp"
#include "planted_stories.hpp"
#include "scene.hpp"
#include "stories.hpp"
#include "tests/sim/cluster/loop_hash.hpp"
#include "tests/sim/cluster/mutations/planted.hpp"
#include "twins.hpp"

namespace conductor::sim::hosts {
namespace {

constexpr const char* usage =
    "usage: sim_hosts [--seeds N] [--first S] [--every K] [--story NAME] [--setup NAME] [--fault NAME] "
    "[--twice] [--hashes] [--plain]\n"
    "       sim_hosts --seed S [--story NAME] [--trace] [--shrink] [--skip N,...]\n"
    "       sim_hosts --advice [--seed CASE [--trace]] [--every K] [--hashes]\n"
    "       sim_hosts --advice --case NAME [--seeds N]\n"
    "       sim_hosts --twins [--seeds N] [--first S] [--every K] [--shrink]\n"
    "       sim_hosts --twins --seed S [--skip N,...] [--trace] [--plain]\n"
    "       sim_hosts --chat [--seeds N] [--first S] [--seed S --trace] [--hashes]\n"
    "       sim_hosts --planted [--seeds N]\n";

struct Options {
    std::uint64_t first{0};
    std::optional<std::uint64_t> seeds;
    std::uint64_t every{1};
    std::string story;
    std::optional<Setup> setup;
    std::optional<std::size_t> advice_case;  ///< otherwise the seed is the number of the case
    std::string fault;
    std::set<unsigned> skipped;
    bool trace{false}, shrink{false}, twice{false}, advice{false}, planted{false}, twins{false}, chat{false};
    bool hashes{false};
    bool plain{false};  ///< no standing conditions, and in the twins only the first kinds of faults
};

struct Run {
    std::string violation;  ///< empty: it has passed
    std::string ending;
    unsigned twists{0};
    std::uint64_t hash{0};
};

std::array<char, 64> last_words;  // a failed check of the product aborts

void name_the_seed(int /*signal*/) {
    (void)!::write(STDERR_FILENO, last_words.data(), std::string_view{last_words.data()}.size());
}

const Story& story_for(const Options& options, std::uint64_t seed) {
    return options.story.empty() ? story_of(seed) : *std::ranges::find(stories(), options.story, &Story::name);
}

Setup setup_for(const Options& options, std::uint64_t seed) {
    if (options.setup || options.advice || options.chat) return options.setup.value_or(Setup::packaged);
    const auto count = static_cast<std::uint64_t>(story_for(options, seed).last_setup) + 1;
    return static_cast<Setup>(consensus::Random{~seed}.next() % count);
}

std::string setup_name(Setup setup) {
    return std::string{setup_names.at(static_cast<std::size_t>(setup))};
}

std::optional<std::size_t> advice_case_named(const std::string& name) {
    for (std::size_t number = 0; number < advice_cases(); ++number)
        if (advice_case_name(number) == name) return number;
    return std::nullopt;
}

Run run_seed(const Options& options, std::uint64_t seed) {
    last_words = {};
    ("in seed " + std::to_string(seed) + "\n").copy(last_words.data(), last_words.size() - 1);
    if (options.twins) {
        auto verdict = play_twins(seed, options.skipped, options.plain, options.trace);
        return {std::move(verdict.violation), std::move(verdict.ending), verdict.events, verdict.hash};
    }
    World world{seed, setup_for(options, seed)};
    world.hashes_texts = options.hashes || options.twice;
    if (options.trace) world.trace.write_to(std::cout);
    Twists twists{world, options.skipped};
    Run run;
    try {
        if (options.chat) {
            run.ending = seed % 5 == 0 ? prove_chat_in_disaster(world) : prove_chat(world);
        } else if (options.advice) {
            run.ending = prove_advice(world, options.advice_case.value_or(seed));
        } else {
            for (const auto& condition : options.plain ? Conditions{} : draw_conditions(seed))
                if (twists.keeps_next()) world.conditions.push_back(condition);
            story_for(options, seed).tell(world, twists);
            run.ending = std::string{story_for(options, seed).name};
        }
    } catch (const std::exception& violation) {
        run.violation = violation.what();
    }
    for (const auto& verifier : world.verifiers)
        if (!verifier.violation().empty()) run.violation = verifier.violation();
    for (const auto& judge : world.judges)
        if (!judge.violation().empty()) run.violation = judge.violation();
    for (const auto& chain : world.chains)
        if (!chain.false_alarm().empty())
            run.violation = "alarm: blocks come on time, and " + chain.false_alarm();
    try {
        require_one_chain(world);
    } catch (const Violation& violation) {
        run.violation = violation.what();  // a fork explains whatever else went wrong
    }
    if (std::ranges::any_of(world.chains,
                            [](const Chain& chain) { return chain.ledger.verdict().excused > 0; }))
        run.ending += ", with an excused fork";
    run.twists = twists.count();
    run.hash = world.trace.hash();
    return run;
}

// The hashes of the advice and the chat leave the control loops out, so that they depend on texts alone.
Run run_with_hash(const Options& options, std::uint64_t seed) {
    if (!options.advice && !options.chat) loop_hash.emplace();
    auto run = run_seed(options, seed);
    auto hash = std::exchange(loop_hash, std::nullopt).value_or(LoopHash{});
    hash.add(run.hash, run.violation, run.ending);
    run.hash = hash.value();
    return run;
}

std::string rule_of(const Run& run) {
    return run.violation.substr(0, run.violation.find(':'));
}

void shrink(Options options, std::uint64_t seed, const Run& whole) {
    options.trace = false;
    for (auto twist = whole.twists; twist-- > 0;) {
        auto smaller = options;
        smaller.skipped.insert(twist);
        if (rule_of(run_seed(smaller, seed)) != rule_of(whole)) continue;
        options = smaller;
    }
    std::vector<std::string> skipped;
    skipped.reserve(options.skipped.size());
    for (const auto twist : options.skipped) skipped.push_back(std::to_string(twist));
    std::cout << "  smallest:" << (options.advice ? " --advice" : "") << (options.twins ? " --twins" : "")
              << (options.plain ? " --plain" : "") << (options.story.empty() ? "" : " --story " + options.story)
              << (options.setup ? " --setup " + setup_name(*options.setup) : "")
              << (options.fault.empty() ? "" : " --fault " + options.fault) << " --seed " << seed
              << (skipped.empty() ? "" : " --skip " + text::join(skipped, ",")) << " --trace\n";
    if (options.twins) std::cout << "    " << run_seed(options, seed).violation << '\n';
}

std::string subject_of(const Options& options, std::uint64_t seed) {
    if (options.twins) return "twins";
    if (options.chat) return "chat";
    return (options.advice ? advice_case_name(options.advice_case.value_or(seed))
                           : std::string{story_for(options, seed).name}) +
           ", " + setup_name(setup_for(options, seed));
}

int run_seeds(const Options& options) {
    const bool all_cases = options.advice && !options.advice_case;
    const auto count = options.seeds.value_or(all_cases ? advice_cases() : 100);
    const auto end = std::min<std::uint64_t>(options.first + count, all_cases ? advice_cases() : UINT64_MAX);
    std::map<std::string, std::uint64_t> endings;
    std::uint64_t ran = 0, failed = 0;
    for (auto seed = options.first; seed < end; seed += options.every) {
        auto run = options.hashes || options.twice ? run_with_hash(options, seed) : run_seed(options, seed);
        if (options.hashes) std::cout << "hash " << seed << ' ' << run.hash << '\n';
        if (options.twice && run_with_hash(options, seed).hash != run.hash)
            run.violation = "replay: the runs differ";
        ++ran;
        if (run.violation.empty()) {
            ++endings[run.ending];
            if (options.twins && run.ending != "no worse")
                std::cout << "  " << run.ending << ": seed " << seed << '\n';
            continue;
        }
        ++failed;
        std::cout << "seed " << seed << " (" << subject_of(options, seed) << "): " << run.violation
                  << std::endl;
        if (options.shrink) shrink(options, seed, run);
    }
    for (const auto& [ending, times] : endings) std::cout << "  " << times << " " << ending << '\n';
    std::cout << ran << " runs, " << failed << " failed\n";
    for (const auto& [ending, times] : endings)
        if (const auto most = most_seeds_with(ending, ran); times > most) {
            std::cout << "FAILED: at most " << most << " of these seeds may end with: " << ending << '\n';
            ++failed;
        }
    return failed == 0 && ran > 0 ? 0 : 1;
}

// A fault whose name begins with changed_ breaks no rule, so the hash must show it.
std::string how_it_shows(Options options, std::uint64_t seed, std::size_t fault) {
    options.hashes = planted_names[fault].starts_with("changed_");
    const auto run_with = [&](Fault planted) {
        planted_fault = planted;
        return options.hashes ? run_with_hash(options, seed) : run_seed(options, seed);
    };
    const auto run = run_with(static_cast<Fault>(fault + 1));
    if (options.hashes) return run_with(Fault::none).hash == run.hash ? "" : "the hash differs";
    const bool fits = !planted_names[fault].starts_with("fork_") || rule_of(run) == "one chain";
    // A seed counts only if it passes without the fault.
    return !run.violation.empty() && fits && run_with(Fault::none).violation.empty() ? run.violation : "";
}

int hunt(const Options& given) {
    int missed = 0;
    for (std::size_t i = 0; i < planted_count; ++i) {
        if (!given.fault.empty() && given.fault != planted_names[i]) continue;
        auto options = given;
        if (options.story.empty()) options.story = story_of_fault(planted_names[i]);
        options.twins = options.story == "twins";
        options.chat = options.story == "chat";
        options.advice = options.story == "advice";
        std::string found;
        const bool placed = std::ranges::count(planted_misplaced, planted_names[i]) == 0;
        const auto usual = hunt_of_fault(planted_names[i]);
        const auto first = options.first + usual.first;
        options.plain = options.plain || usual.plain;
        for (auto seed = first; placed && found.empty() && seed < first + options.seeds.value_or(usual.seeds);
             ++seed) {
            if (const auto sign = how_it_shows(options, seed, i); !sign.empty())
                found = "seed " + std::to_string(seed) + " (" + options.story + "): " + sign;
        }
        if (found.empty()) ++missed;
        std::cout << planted_names[i] << ": "
                  << (!placed         ? "ITS PLACE IN core IS GONE"
                      : found.empty() ? "NOT FOUND"
                                      : found)
                  << std::endl;
    }
    return missed == 0 ? 0 : 1;
}

bool read_option(Options& options, const std::string& name, const std::string& value) {
    const auto number = text::to_integer<std::uint64_t>(value);
    if (name == "--seed" && number) options.seeds = 1;
    if ((name == "--seed" || name == "--first") && number) {
        options.first = *number;
    } else if (name == "--seeds" && number) {
        options.seeds = number;
    } else if (name == "--every" && number > 0U) {
        options.every = *number;
    } else if (name == "--story" && std::ranges::count(stories(), value, &Story::name) > 0) {
        options.story = value;
    } else if (const auto* setup = std::ranges::find(setup_names, value);
               name == "--setup" && setup != setup_names.end()) {
        options.setup = static_cast<Setup>(setup - setup_names.begin());
    } else if (name == "--case" && advice_case_named(value)) {
        options.advice_case = advice_case_named(value);
    } else if (const auto* fault = std::ranges::find(planted_names, value);
               name == "--fault" && fault != planted_names.end()) {
        planted_fault = static_cast<Fault>(fault - planted_names.begin() + 1);
        options.fault = value;
    } else if (name == "--skip") {
        for (const auto& word : text::split(value, ',')) {
            const auto twist = text::to_integer<unsigned>(word);
            if (!twist) return false;
            options.skipped.insert(*twist);
        }
    } else {
        return false;
    }
    return true;
}

int run_program(const std::vector<std::string>& words) {
    Options options;
    const std::map<std::string, bool*> flags{
        {"--trace", &options.trace},   {"--shrink", &options.shrink}, {"--twice", &options.twice},
        {"--advice", &options.advice}, {"--twins", &options.twins},   {"--planted", &options.planted},
        {"--chat", &options.chat},     {"--hashes", &options.hashes}, {"--plain", &options.plain}};
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (const auto flag = flags.find(words[i]); flag != flags.end()) {
            *flag->second = true;
        } else if (i + 1 < words.size() && read_option(options, words[i], words[i + 1])) {
            ++i;
        } else {
            std::cerr << "sim_hosts: cannot use " << words[i] << '\n' << usage;
            return 2;
        }
    }
    std::signal(SIGABRT, name_the_seed);
    return options.planted ? hunt(options) : run_seeds(options);
}

}  // namespace
}  // namespace conductor::sim::hosts

int main(int argc, char** argv) {
    return conductor::sim::hosts::run_program({argv + 1, argv + argc});
}
