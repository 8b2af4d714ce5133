#include "advice_proof.hpp"

#include <algorithm>
#include <array>

#include "core/lib/base/text.hpp"
#include "reorganisation_stories.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

struct Ailment {
    std::string_view name;
    void (*strike)(Host& host);
    bool of_all{false};       ///< it concerns the whole cluster
    bool needs_reset{false};  ///< on its own it stops the chain until an operator resets the head
};

void try_command(Host& host, Words words) {
    words.insert(words.end(), {"--wait", "10s"});
    if (host.powered) command(host, words);
}

void fork_node(Host& host, std::size_t length) {
    if (!host.powered) return;
    host.node.restart();
    host.node.branch_off(2, length);
}

void override_and_return(Host& host) {
    Hosts lost;
    for (auto* other : host.peers)
        if (other != &host && other->conductor) lost.push_back(other);
    std::ranges::for_each(lost, &Host::kill);
    host.world.actors.sleep(6s);
    try_command(host, {"override", "on", host.id});
    std::ranges::for_each(lost, &Host::start);
}

void set_on_all_nodes(const Host& host, bool Node::* trait, bool value) {
    for (auto* each : host.peers) each->node.*trait = value;
}

void trust_wrong_l1(Host& host) {
    if (!host.node.up()) return;
    host.node.distrusted =
        host.node.at(BlockNumber{std::max<std::uint64_t>(host.node.head().number.value(), 2) - 1});
    host.node.notice_l1();
}

constexpr std::array<Ailment, 27> ailments{{
    {"conductor killed", [](Host& host) { host.kill(); }},
    {"host off", [](Host& host) { host.power_off(); }},
    {"conductor hangs", [](Host& host) { host.freeze(1h); }},
    {"cut off", [](Host& host) { host.world.isolate(host); }},
    {"node down", [](Host& host) { host.node.kill(); }},
    {"node stalled", [](Host& host) { host.node.stalled = true; }},
    {"node unhealthy", [](Host& host) { host.node.unhealthy = true; }},
    {"no gossip", [](Host& host) { host.node.gossips = false; }},
    {"short branch", [](Host& host) { fork_node(host, 2); }},
    {"long branch", [](Host& host) { fork_node(host, 100); }},
    {"node back active and short",
     [](Host& host) {
         if (host.powered) host.node.restart(true, 3);
     }},
    {"disk lost",
     [](Host& host) {
         if (host.powered) empty_directory(host);
     }},
    {"paused", [](Host& host) { try_command(host, {"pause", host.id}); }},
    {"drained", [](Host& host) { try_command(host, {"drain", host.id}); }},
    {"demoted", [](Host& host) { try_command(host, {"member", "demote", host.id}); }},
    {"left overridden", override_and_return},
    {"all paused", [](Host& host) { try_command(host, {"pause", "--all"}); }, true},
    {"all nodes stalled",
     [](Host& host) {
         for (auto* each : host.peers) each->node.stalled = true;
     },
     true},
    {"left overridden, last gossip lost",
     [](Host& host) {
         override_and_return(host);
         host.node.loses_last_gossip = true;
     }},
    {"L1 reorganised", [](Host& host) { reorganise_l1(host.peers, 2); }, true},
    {"L1 reorganised, old drivers",
     [](Host& host) {
         set_on_all_nodes(host, &Node::gives_evidence, false);
         reorganise_l1(host.peers, 2);
     },
     true, true},
    {"L1 reorganised, one node left",
     [](Host& host) {
         for (auto* other : host.peers)
             if (other != &host) other->node.kill();
         reorganise_l1(host.peers, 2);
     },
     true, true},
    {"L1 reorganised, engines go back",
     [](Host& host) {
         set_on_all_nodes(host, &Node::engine_rewinds, true);
         reorganise_l1(host.peers, 2);
     },
     true},
    {"invalid block",
     [](Host& host) {
         host.chain.spoils_next_block = true;
         host.world.actors.sleep(block_time);  // or a later override would build it, which is a known gap
     },
     true, true},
    {"window expired", [](Host& host) { expire_window(host.peers, 3, 1); }, true},
    {"window expired, old drivers",
     [](Host& host) {
         set_on_all_nodes(host, &Node::gives_evidence, false);
         expire_window(host.peers, 3, 1);
     },
     true, true},
    {"wrong L1 endpoint", trust_wrong_l1},
}};

struct Blow {
    const Ailment* ailment;
    std::size_t host;  ///< 0: the first leader
};
using Case = std::vector<Blow>;

// In these known gaps (docs/guarantees.md) no conductor can keep one chain: two nodes agree on a wrong L1, or
// an overridden node replaces its own blocks, which it publishes without a commit.
bool is_known_gap(const Blow& one, const Blow& other) {
    const auto wrong_l1 = [](const Blow& blow) { return blow.ailment->strike == trust_wrong_l1; };
    if (wrong_l1(one) && wrong_l1(other)) return true;
    return one.ailment->name.starts_with("left overridden") &&
           (other.ailment->name == "invalid block" || (wrong_l1(other) && one.host == other.host));
}

// The two followers are alike until the first fault has struck.
const std::vector<Case>& all_cases() {
    static const auto cases = [] {
        const auto blows = [](std::size_t hosts) {
            std::vector<Blow> out;
            for (const auto& ailment : ailments)
                for (std::size_t host = 0; host < (ailment.of_all ? 1 : hosts); ++host)
                    out.push_back({&ailment, host});
            return out;
        };
        std::vector<Case> out;
        for (const auto& first : blows(2)) out.push_back({first});
        for (const auto& first : blows(2))
            for (const auto& second : blows(first.host == 0 ? 2 : 3))
                if ((first.ailment != second.ailment || first.host != second.host) &&
                    !is_known_gap(first, second))
                    out.push_back({first, second});
        return out;
    }();
    return cases;
}

// What `status` says must be true on every host.
void check_sight(Host& at, const Sight& sight, bool stopped_for_long) {
    const auto& problems = sight.problems;
    const auto says = [&](const auto& property) { return std::ranges::any_of(problems, property); };
    const auto first = at.id + " says " + (problems.empty() ? "nothing" : describe(problems.front()));
    if (sight.cluster.responding_voters() < sight.cluster.quorum() && sight.cluster.leaders().empty()) {
        if (!at.chain.runs() || at.node.active()) return;
        return require(says([](const cluster_view::Problem& problem) {
                           return !problem.stopped &&
                                  (problem.text + problem.fix).find("produc") != std::string::npos;
                       }),
                       "advice: the others produce blocks, and " + first);
    }
    if (stopped_for_long)
        require(says([](const cluster_view::Problem& problem) {
                    return problem.critical && problem.text.find("chain has stopped") != std::string::npos;
                }),
                "advice: the chain has stopped, and " + first);
}

/// Whether a reset from `stored` to the block with that hash loses a block that L1 has not dropped.
bool gives_up_sound_block(const Chain& chain, const Block& stored, const std::string& hash) {
    const auto* kept = chain.find(hash);
    const auto* lost = &stored;
    while (kept != lost) {
        if (kept->number > lost->number) {
            kept = chain.find(kept->parent);
            continue;
        }
        if (!lost->orphaned) return true;
        lost = chain.find(lost->parent);
    }
    return false;
}

// The operator accepts the condition, and types the command as `status` has printed it.
void reset_as_advised(Host& at, const Sight& sight) {
    const auto& problem = sight.problems.front();
    const auto& stored = *at.chain.find(sight.cluster.leader()->report.value().stored_head.value().hash);
    for (const auto* host : at.peers) {
        const auto& report = sight.cluster.find(host->id)->report;
        const auto& node = host->node;
        require(!report || !report->head || node.head().number < stored.number ||
                    node.at(stored.number) != &stored || stored.orphaned,
                "advice: " + host->id + " has the replicated head: " + describe(problem));
    }
    require(std::ranges::none_of(sight.problems,
                                 [](const cluster_view::Problem& other) {
                                     return other.advice.action == cluster_view::Action::resync_node;
                                 }),
            "advice: it rewinds a node, although none has the replicated head");
    const std::string named{"conductorctl reset-head "};
    // While the leader's node tries the head once more, only the command itself can learn the block.
    const auto fix = problem.fix.ends_with("reset-head") ? command(at, {"reset-head"}).output : problem.fix;
    const auto place = fix.rfind(named);
    require(place != std::string::npos, "advice: it names no block: " + describe(problem) + "\n" + fix);
    const auto hash = fix.substr(place + named.size(), to_hex(stored.hash).size());
    if (gives_up_sound_block(at.chain, stored, hash))
        at.chain.ledger.risk_accepted(test::Risk::reset_head_hash);
    const auto outcome = command(at, {"reset-head", hash, "--wait", "20s"});
    // A second fault may keep the blocks from coming after the reset.
    require(outcome.done() || outcome.output.find("[2/2] wait for the next block") != std::string::npos,
            "advice: the reset fails: " + describe(problem) + "\n" + outcome.output);
}

}  // namespace

std::size_t advice_cases() {
    return all_cases().size();
}

std::string advice_case_name(std::size_t number) {
    std::vector<std::string> parts;
    for (const auto& [ailment, host] : all_cases().at(number))
        parts.push_back((ailment->of_all ? ""
                         : host == 0     ? "leader: "
                                         : "follower " + std::to_string(host) + ": ") +
                        std::string{ailment->name});
    return text::join(parts, " + ");
}

std::string prove_advice(World& world, std::size_t number) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    const auto& chain = hosts.front()->chain;
    for (const auto& [ailment, host] : all_cases().at(number)) {
        hosts[host]->say(std::string{ailment->name});
        ailment->strike(*hosts[host]);
        world.actors.sleep(world.one_in(2) ? 100ms : 4s);
    }
    world.actors.sleep(20s);  // longer than `healthcheck.unsafe-interval`: the cluster has done what it can

    Host* at = nullptr;
    for (std::size_t i = 0; i < hosts.size(); ++i) {
        auto& host = *hosts[(number + i) % hosts.size()];
        const bool stopped_for_long = world.schedule.now() - chain.published_at() > 15s;
        const auto sight = host.powered ? status(host) : std::nullopt;
        if (!sight) continue;
        check_sight(host, *sight, stopped_for_long && !chain.runs());
        at = &host;
    }
    if (at == nullptr) return "no conductor responds";

    const auto& struck = all_cases().at(number);
    const bool needs_reset = struck.size() == 1 && struck.front().ailment->needs_reset;
    int resets = 0;
    std::vector<std::string> followed;
    for (int waits = 0;;) {
        require_one_chain(world);
        const bool ran = chain.runs();
        const auto sight = status(*at);
        require(sight.has_value(), "advice: after it no conductor responds");
        if (needs_reset && resets > 0) require(ran, "advice: no blocks after the reset");
        if (needs_reset && resets == 0)
            require(!sight->problems.empty() && sight->problems.front().code == "head_lost",
                    "advice: it does not begin with the lost head");
        if (sight->problems.empty() && ran) return "the chain runs";
        if (sight->problems.empty() || sight->problems.front().advice.action == cluster_view::Action::wait) {
            require(++waits < 8, "advice: it says to wait, again and again");
            world.actors.sleep(5s);
            continue;
        }
        const auto& problem = sight->problems.front();
        if (problem.code == "head_lost") {
            require(!ran, "advice: it gives up blocks of a running chain: " + describe(problem));
            require(++resets <= 2, "advice: it asks for one reset after the other");
            reset_as_advised(*at, *sight);
            world.actors.sleep(5s);
            continue;
        }
        if (problem.advice.needs_person())
            return ran ? "the chain runs" : "a person is needed: " + problem.code;
        const auto typed = text::join(problem.advice.command, " ");
        require(std::ranges::count(followed, typed) < 2,
                "advice: it goes round in a circle: " + describe(problem));
        require(ran || followed.size() < 3, "advice: no blocks after " + text::join(followed, "; "));
        followed.push_back(typed);
        command(*at, problem.advice.command);
        world.actors.sleep(5s);
        require(!ran || chain.runs(), "advice: it stops the chain: " + describe(problem));
    }
}

}  // namespace conductor::sim::hosts
