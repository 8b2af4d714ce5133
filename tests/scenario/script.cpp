#include "script.hpp"

#include <algorithm>
#include <cctype>
#include <functional>
#include <memory>
#include <sstream>
#include <vector>

#include "core/raft/consensus/membership.hpp"
#include "scripted_cluster.hpp"

namespace conductor::scenario {

using namespace std::chrono_literals;

namespace {

using MemberIndex = ScriptedCluster::MemberIndex;
using Words = std::vector<std::string>;

/// The values for the placeholders of a pattern.
struct StepArguments {
    std::vector<MemberIndex> members;
    std::vector<std::uint64_t> numbers;
    std::vector<std::string> names;
    Duration span{};
};

[[nodiscard]] Words words_of(const std::string& line) {
    std::istringstream text{line.substr(0, line.find('#'))};
    Words words;
    for (std::string word; text >> word;) words.push_back(word);
    return words;
}

[[nodiscard]] std::optional<std::uint64_t> number_in(const std::string& word) {
    const bool digits = !word.empty() && word.size() < 10 &&
                        std::ranges::all_of(word, [](char c) { return c >= '0' && c <= '9'; });
    return digits ? std::optional{std::stoull(word)} : std::nullopt;
}

[[nodiscard]] std::optional<Duration> span_in(const std::string& count, const std::string& unit) {
    const auto number = number_in(count);
    if (!number) return std::nullopt;
    if (unit == "ms") return std::chrono::milliseconds{*number};
    if (unit == "s") return std::chrono::seconds{*number};
    return std::nullopt;
}

// In a pattern M is a member, N a number, T a span of time as "3 s", X a name; any other word must match
// literally.
[[nodiscard]] std::optional<StepArguments> match(const std::string& pattern, const Words& words) {
    StepArguments arguments;
    std::size_t at = 0;
    for (const auto& part : words_of(pattern)) {
        if (at >= words.size()) return std::nullopt;
        const auto& word = words[at];
        if (part == "T") {
            const auto span = at + 1 < words.size() ? span_in(word, words[at + 1]) : std::nullopt;
            if (!span) return std::nullopt;
            arguments.span = *span;
            at += 2;
            continue;
        }
        if (part == "M") {
            if (word.size() != 1 || word[0] < 'a' || word[0] > 'z') return std::nullopt;
            arguments.members.push_back(static_cast<MemberIndex>(word[0] - 'a'));
        } else if (part == "N") {
            const auto number = number_in(word);
            if (!number) return std::nullopt;
            arguments.numbers.push_back(*number);
        } else if (part == "X") {
            if (std::isupper(static_cast<unsigned char>(word[0])) == 0) return std::nullopt;
            arguments.names.push_back(word);
        } else if (part != word) {
            return std::nullopt;
        }
        ++at;
    }
    return at == words.size() ? std::optional{arguments} : std::nullopt;
}

// ---- cluster settings ----

struct SetupStep {
    const char* pattern;
    void (*make)(ClusterSetup&, const StepArguments&);
};
const SetupStep setup_steps[]{
    {"cluster of N",
     [](ClusterSetup& setup, const StepArguments& arguments) {
         setup.voters = static_cast<unsigned>(arguments.numbers[0]);
     }},
    {"cluster of N and N spare",
     [](ClusterSetup& setup, const StepArguments& arguments) {
         setup.voters = static_cast<unsigned>(arguments.numbers[0]);
         setup.spares = static_cast<unsigned>(arguments.numbers[1]);
     }},
    {"with the real store", [](ClusterSetup& setup, const StepArguments&) { setup.real_store = true; }},
    {"with a busy Go leader", [](ClusterSetup& setup, const StepArguments&) { setup.busy_go_leader = true; }},
    {"with fast failover", [](ClusterSetup& setup, const StepArguments&) { setup.fast_failover = true; }},
    {"with control loops", [](ClusterSetup& setup, const StepArguments&) { setup.control = true; }},
    {"with votes at once", [](ClusterSetup& setup, const StepArguments&) { setup.votes_at_once = true; }},
    {"with flushes of T",
     [](ClusterSetup& setup, const StepArguments& arguments) { setup.flush = arguments.span; }},
    {"with round trips of T",
     [](ClusterSetup& setup, const StepArguments& arguments) { setup.round_trip = arguments.span; }},
    {"with a snapshot after N entries",
     [](ClusterSetup& setup, const StepArguments& arguments) {
         setup.snapshot_threshold = arguments.numbers[0];
     }},
};

// ---- actions ----

struct Verb {
    const char* pattern;
    void (*act)(ScriptedCluster&, const StepArguments&);
};
using consensus::Change;
const Verb verbs[]{
    {"elect M", [](ScriptedCluster& s, const StepArguments& a) { s.elect(a.members[0]); }},
    {"M commits N blocks",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.commit(a.members[0], static_cast<unsigned>(a.numbers[0]));
     }},
    {"M proposes X", [](ScriptedCluster& s, const StepArguments& a) { s.propose(a.members[0], a.names[0]); }},
    {"M proposes X beside X",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.propose_beside(a.members[0], a.names[0], a.names[1]);
     }},
    {"M proposes X on X",
     [](ScriptedCluster& s, const StepArguments& a) { s.propose_on(a.members[0], a.names[0], a.names[1]); }},
    {"the sequencer of M makes X alone",
     [](ScriptedCluster& s, const StepArguments& a) { s.make_alone(a.members[0], a.names[0]); }},
    {"wait T", [](ScriptedCluster& s, const StepArguments& a) { s.pass(a.span); }},
    {"cut M -> M", [](ScriptedCluster& s, const StepArguments& a) { s.cut(a.members[0], a.members[1]); }},
    {"cut M and M",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.cut(a.members[0], a.members[1]);
         s.cut(a.members[1], a.members[0]);
     }},
    {"isolate M", [](ScriptedCluster& s, const StepArguments& a) { s.isolate(a.members[0]); }},
    {"lose large frames M -> M",
     [](ScriptedCluster& s, const StepArguments& a) { s.drop_large(a.members[0], a.members[1]); }},
    {"heal", [](ScriptedCluster& s, const StepArguments&) { s.heal(); }},
    {"M stops", [](ScriptedCluster& s, const StepArguments& a) { s.stop(a.members[0], false); }},
    {"M loses power", [](ScriptedCluster& s, const StepArguments& a) { s.stop(a.members[0], true); }},
    {"M starts", [](ScriptedCluster& s, const StepArguments& a) { s.start(a.members[0]); }},
    {"M starts empty", [](ScriptedCluster& s, const StepArguments& a) { s.restart_empty(a.members[0]); }},
    {"M does not start", [](ScriptedCluster& s, const StepArguments& a) { s.fail_to_start(a.members[0]); }},
    {"the first vote slot of M is corrupted",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.corrupt_vote(a.members[0], ScriptedCluster::Slot::first);
     }},
    {"the second vote slot of M is corrupted",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.corrupt_vote(a.members[0], ScriptedCluster::Slot::second);
     }},
    {"the sequencer of M hears nothing",
     [](ScriptedCluster& s, const StepArguments& a) { s.deafen(a.members[0], true); }},
    {"the sequencer of M hears all",
     [](ScriptedCluster& s, const StepArguments& a) { s.deafen(a.members[0], false); }},
    {"M freezes for T", [](ScriptedCluster& s, const StepArguments& a) { s.freeze(a.members[0], a.span); }},
    {"the disk of M hangs for T",
     [](ScriptedCluster& s, const StepArguments& a) { s.disk(a.members[0]).stall = a.span; }},
    {"the disk of M takes T",
     [](ScriptedCluster& s, const StepArguments& a) { s.disk(a.members[0]).flush = a.span; }},
    {"the disk of M fails",
     [](ScriptedCluster& s, const StepArguments& a) { s.disk(a.members[0]).error = true; }},
    {"M adds M", [](ScriptedCluster& s,
                    const StepArguments& a) { s.ask(a.members[0], Change::add_nonvoter, a.members[1]); }},
    {"M adds voter M",
     [](ScriptedCluster& s, const StepArguments& a) { s.ask(a.members[0], Change::add_voter, a.members[1]); }},
    {"M demotes M", [](ScriptedCluster& s,
                       const StepArguments& a) { s.ask(a.members[0], Change::demote_voter, a.members[1]); }},
    {"M removes M", [](ScriptedCluster& s,
                       const StepArguments& a) { s.ask(a.members[0], Change::remove_server, a.members[1]); }},
    {"M hands over", [](ScriptedCluster& s, const StepArguments& a) { s.hand_over(a.members[0], {}); }},
    {"M hands over to M",
     [](ScriptedCluster& s, const StepArguments& a) {
         s.hand_over(a.members[0], ServerId{std::string(1, static_cast<char>('a' + a.members[1]))});
     }},
    {"M is paused", [](ScriptedCluster& s, const StepArguments& a) { s.pause(a.members[0], true); }},
    {"M is resumed", [](ScriptedCluster& s, const StepArguments& a) { s.pause(a.members[0], false); }},
    {"M is overridden",
     [](ScriptedCluster& s, const StepArguments& a) { s.override_leader(a.members[0], true); }},
    {"M is overridden no more",
     [](ScriptedCluster& s, const StepArguments& a) { s.override_leader(a.members[0], false); }},
    {"M finds the leader's host refusing",
     [](ScriptedCluster& s, const StepArguments& a) { s.inject(a.members[0], consensus::LeaderGone{}); }},
};

// ---- expectations ----

[[nodiscard]] const consensus::Server* seen(ScriptedCluster& cluster, MemberIndex by, MemberIndex subject) {
    return consensus::find_server(cluster.raft(by).latest_configuration(),
                                  ServerId{std::string(1, static_cast<char>('a' + subject))});
}
[[nodiscard]] bool has_vote(ScriptedCluster& cluster, MemberIndex by, MemberIndex subject) {
    const auto* server = seen(cluster, by, subject);
    return server != nullptr && server->suffrage == consensus::Suffrage::voter;
}
[[nodiscard]] std::size_t leaders(ScriptedCluster& cluster) {
    std::size_t count = 0;
    for (MemberIndex member = 0; member < cluster.size(); ++member) count += cluster.leads(member) ? 1U : 0U;
    return count;
}
[[nodiscard]] std::size_t producers(ScriptedCluster& cluster) {
    std::size_t count = 0;
    for (MemberIndex member = 0; member < cluster.size(); ++member) count += cluster.produces(member) ? 1U : 0U;
    return count;
}
template <class Predicate>
[[nodiscard]] bool all(ScriptedCluster& cluster, Predicate holds) {
    for (MemberIndex member = 0; member < cluster.size(); ++member)
        if (cluster.running(member) && cluster.raft(member).latest_configuration_index() != LogIndex{} &&
            !holds(member))
            return false;
    return true;
}

struct Expectation {
    const char* pattern;
    bool (*holds)(ScriptedCluster&, const StepArguments&);
};
const Expectation expectations[]{
    {"M leads", [](ScriptedCluster& s, const StepArguments& a) { return s.leads(a.members[0]); }},
    {"M does not lead", [](ScriptedCluster& s, const StepArguments& a) { return !s.leads(a.members[0]); }},
    {"one member leads", [](ScriptedCluster& s, const StepArguments&) { return leaders(s) == 1; }},
    {"no member leads", [](ScriptedCluster& s, const StepArguments&) { return leaders(s) == 0; }},
    {"M produces", [](ScriptedCluster& s, const StepArguments& a) { return s.produces(a.members[0]); }},
    {"M does not produce",
     [](ScriptedCluster& s, const StepArguments& a) { return !s.produces(a.members[0]); }},
    {"one member produces", [](ScriptedCluster& s, const StepArguments&) { return producers(s) == 1; }},
    {"no member produces", [](ScriptedCluster& s, const StepArguments&) { return producers(s) == 0; }},
    {"M follows M",
     [](ScriptedCluster& s, const StepArguments& a) {
         const auto leader = s.raft(a.members[0]).leader().id;
         return leader.text() == std::string(1, static_cast<char>('a' + a.members[1]));
     }},
    {"M is down", [](ScriptedCluster& s, const StepArguments& a) { return !s.running(a.members[0]); }},
    {"M holds its vote",
     [](ScriptedCluster& s, const StepArguments& a) {
         return s.raft(a.members[0]).vote_hold() != consensus::VoteHold::none;
     }},
    {"M gives its vote",
     [](ScriptedCluster& s, const StepArguments& a) {
         return s.raft(a.members[0]).vote_hold() == consensus::VoteHold::none;
     }},
    {"M has N blocks",
     [](ScriptedCluster& s, const StepArguments& a) { return s.blocks(a.members[0]) == a.numbers[0]; }},
    {"M has some blocks",
     [](ScriptedCluster& s, const StepArguments& a) { return s.blocks(a.members[0]) > 0; }},
    {"all have N blocks",
     [](ScriptedCluster& s, const StepArguments& a) {
         return all(s, [&](MemberIndex member) { return s.blocks(member) == a.numbers[0]; });
     }},
    {"M has X", [](ScriptedCluster& s, const StepArguments& a) { return s.has(a.members[0], a.names[0]); }},
    {"M lacks X", [](ScriptedCluster& s, const StepArguments& a) { return !s.has(a.members[0], a.names[0]); }},
    {"all have X",
     [](ScriptedCluster& s, const StepArguments& a) {
         return all(s, [&](MemberIndex member) { return s.has(member, a.names[0]); });
     }},
    {"X is acknowledged",
     [](ScriptedCluster& s, const StepArguments& a) { return s.answer(a.names[0]) == std::optional{true}; }},
    {"X is refused",
     [](ScriptedCluster& s, const StepArguments& a) { return s.answer(a.names[0]) == std::optional{false}; }},
    {"X is open",
     [](ScriptedCluster& s, const StepArguments& a) { return s.answer(a.names[0]) == std::nullopt; }},
    {"M is in the term of M",
     [](ScriptedCluster& s, const StepArguments& a) {
         return s.raft(a.members[0]).term() == s.raft(a.members[1]).term();
     }},
    {"M counts M as voter",
     [](ScriptedCluster& s, const StepArguments& a) { return has_vote(s, a.members[0], a.members[1]); }},
    {"M counts M as nonvoter",
     [](ScriptedCluster& s, const StepArguments& a) {
         return seen(s, a.members[0], a.members[1]) != nullptr && !has_vote(s, a.members[0], a.members[1]);
     }},
    {"M does not know M",
     [](ScriptedCluster& s, const StepArguments& a) { return seen(s, a.members[0], a.members[1]) == nullptr; }},
    {"the hand-over works",
     [](ScriptedCluster& s, const StepArguments&) { return s.hand_over_worked() == std::optional{true}; }},
    {"the hand-over fails",
     [](ScriptedCluster& s, const StepArguments&) { return s.hand_over_worked() == std::optional{false}; }},
};

class Player {
public:
    void step(const Words& words) {
        if (!cluster_ && setup(words)) return;
        if (!cluster_) cluster_ = std::make_unique<ScriptedCluster>(setup_);
        if (words.front() == "expect") return expect({words.begin() + 1, words.end()});
        for (const auto& verb : verbs)
            if (const auto arguments = parse(verb.pattern, words)) return verb.act(*cluster_, *arguments);
        throw StepFailed{"no such step"};
    }
    [[nodiscard]] std::string text() { return cluster_ ? cluster_->text() : std::string{}; }

private:
    bool setup(const Words& words) {
        for (const auto& setup_step : setup_steps) {
            if (const auto arguments = match(setup_step.pattern, words)) {
                setup_step.make(setup_, *arguments);
                if (setup_.voters == 0 || setup_.voters + setup_.spares > 9) throw StepFailed{"1 to 9 members"};
                return true;
            }
        }
        return false;
    }

    [[nodiscard]] std::optional<StepArguments> parse(const char* pattern, const Words& words) const {
        auto arguments = match(pattern, words);
        if (!arguments) return arguments;
        for (const auto member : arguments->members)
            if (member >= cluster_->size())
                throw StepFailed{"there is no member " + std::string(1, static_cast<char>('a' + member))};
        return arguments;
    }

    // An expectation must hold now. With `within T` it must hold at some moment of T, with `for T` during all
    // of T.
    void expect(Words words) {
        std::optional<Duration> span;
        bool always = false;
        if (words.size() > 3) {
            const auto& how = words[words.size() - 3];
            const auto limit = span_in(words[words.size() - 2], words.back());
            if (limit && (how == "within" || how == "for")) {
                span = limit;
                always = how == "for";
                words.resize(words.size() - 3);
            }
        }
        for (const auto& expectation : expectations) {
            const auto arguments = parse(expectation.pattern, words);
            if (!arguments) continue;
            const auto holds = [&] { return expectation.holds(*cluster_, *arguments); };
            if (always) {
                if (cluster_->until(*span, [&] { return !holds(); }))
                    throw StepFailed{"it is not so for that long"};
            } else if (!cluster_->until(span.value_or(Duration{}), holds)) {
                throw StepFailed{"it is not so"};
            }
            return;
        }
        throw StepFailed{"no such expectation"};
    }

    ClusterSetup setup_;
    std::unique_ptr<ScriptedCluster> cluster_;
};

}  // namespace

std::optional<std::string> play(const std::string& name, std::istream& script) {
    Player player;
    unsigned number = 0;
    for (std::string line; std::getline(script, line);) {
        ++number;
        const auto words = words_of(line);
        if (words.empty()) continue;
        try {
            player.step(words);
        } catch (const std::exception& failure) {
            auto report = name + ":" + std::to_string(number) + ": ";
            return report.append(line).append(": ").append(failure.what()).append(player.text());
        }
    }
    return std::nullopt;
}

}  // namespace conductor::scenario
