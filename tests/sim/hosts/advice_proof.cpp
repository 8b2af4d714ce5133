#include "advice_proof.hpp"

#include <algorithm>
#include <array>

#include "chat.hpp"
#include "core/lib/base/text.hpp"
#include "reorganisation_stories.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

struct Ailment {
    std::string_view name;
    /// The codes of which one must come first if this is the only fault. `-`: the cluster may mend it by
    /// itself.
    std::string_view causes;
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
    {"conductor killed", "unreachable", [](Host& host) { host.kill(); }},
    {"host off", "unreachable", [](Host& host) { host.power_off(); }},
    {"conductor hangs", "unreachable", [](Host& host) { host.freeze(1h); }},
    {"cut off", "unreachable", [](Host& host) { host.world.isolate(host); }},
    {"node down", "unhealthy", [](Host& host) { host.node.kill(); }},
    {"node stalled", "-", [](Host& host) { host.node.stalled = true; }},
    {"node unhealthy", "unhealthy", [](Host& host) { host.node.unhealthy = true; }},
    {"no gossip", "gossip_missing blocks_unpublished", [](Host& host) { host.node.gossips = false; }},
    {"short branch", "forked -", [](Host& host) { fork_node(host, 2); }},
    {"long branch", "forked -", [](Host& host) { fork_node(host, 100); }},
    {"node back active and short", "-",
     [](Host& host) {
         if (host.powered) host.node.restart(true, 3);
     }},
    {"disk lost", "-",
     [](Host& host) {
         if (host.powered) empty_directory(host);
     }},
    {"paused", "paused", [](Host& host) { try_command(host, {"pause", host.id}); }},
    {"drained", "paused", [](Host& host) { try_command(host, {"drain", host.id}); }},
    {"demoted", "no_reserve", [](Host& host) { try_command(host, {"member", "demote", host.id}); }},
    {"left overridden", "overridden unstored_blocks", override_and_return},
    {"all paused", "all_paused", [](Host& host) { try_command(host, {"pause", "--all"}); }, true},
    {"all nodes stalled", "chain_stalled",
     [](Host& host) {
         for (auto* each : host.peers) each->node.stalled = true;
     },
     true},
    {"left overridden, last gossip lost", "overridden unstored_blocks",
     [](Host& host) {
         override_and_return(host);
         host.node.loses_last_gossip = true;
     }},
    {"L1 reorganised", "-", [](Host& host) { reorganise_l1(host.peers, 2); }, true},
    {"L1 reorganised, old drivers", "head_lost",
     [](Host& host) {
         set_on_all_nodes(host, &Node::gives_evidence, false);
         reorganise_l1(host.peers, 2);
     },
     true, true},
    {"L1 reorganised, one node left", "head_lost",
     [](Host& host) {
         for (auto* other : host.peers)
             if (other != &host) other->node.kill();
         reorganise_l1(host.peers, 2);
     },
     true, true},
    {"L1 reorganised, engines go back", "head_lost -",
     [](Host& host) {
         set_on_all_nodes(host, &Node::engine_rewinds, true);
         reorganise_l1(host.peers, 2);
     },
     true},
    {"invalid block", "head_lost",
     [](Host& host) {
         host.chain.spoils_next_block = true;
         host.world.actors.sleep(block_time);  // or a later override would build it, which is a known gap
     },
     true, true},
    {"window expired", "-", [](Host& host) { expire_window(host.peers, 3, 1); }, true},
    {"window expired, old drivers", "head_lost",
     [](Host& host) {
         set_on_all_nodes(host, &Node::gives_evidence, false);
         expire_window(host.peers, 3, 1);
     },
     true, true},
    {"wrong L1 endpoint", "forked", trust_wrong_l1},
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

void check_cause(const Blow& blow, const Host& struck, const Sight& sight) {
    const auto causes = text::split(blow.ailment->causes, ' ');
    if (sight.problems.empty())
        return require(std::ranges::count(causes, "-") > 0, "cause: no problem is shown");
    const auto& first = sight.problems.front();
    const bool of_host = !blow.ailment->of_all && !first.member.empty();
    require(first.code != cluster_view::Code::blocks_unpublished || blow.host == 0,
            "cause: one standby without gossip leads to " + describe(first));
    require(std::ranges::count(causes, name_of(first.code)) > 0 && (!of_host || first.member == struck.id),
            "cause: the first problem is " + describe(first));
    // A dead node is a cause of its own, also if the same blow has stopped the chain.
    const auto node_is_down = [&](const std::string& id) {
        return std::ranges::any_of(struck.peers,
                                   [&](const Host* host) { return host->id == id && !host->node.up(); });
    };
    for (const auto& other : sight.problems)
        require(&other == &first || other.effect_of || (first.critical && node_is_down(other.member)) ||
                    (!other.group_key.empty() && other.group_key == first.group_key),
                "cause: " + describe(other) + " stands beside " + describe(first));
}

// The operator undoes the fault, and does what `status` still asks for.
void repair(const Hosts& hosts) {
    for (auto* host : hosts) {
        if (std::exchange(host->node.distrusted, nullptr) != nullptr) host->node.restart();
        if (!host->awake()) host->kill();
        host->frozen_until = {};
    }
    mend(hosts);
    for (auto* host : hosts) command(*hosts.front(), {"member", "promote", host->id});
    hosts.front()->world.actors.sleep(20s);
}

void require_no_problem(const Hosts& hosts) {
    for (auto* host : hosts)
        if (const auto problems = status(*host).value_or(Sight{}).problems; !problems.empty())
            throw Violation{"repair: " + host->id + " still says " + describe(problems.front())};
}

// Any sequence of these leaves one chain.
constexpr auto everyday_ailments = std::to_array<std::string_view>(
    {"conductor killed", "host off", "conductor hangs", "cut off", "node down", "node stalled",
     "node unhealthy", "no gossip", "long branch", "paused", "drained", "demoted", "all paused",
     "all nodes stalled", "L1 reorganised"});

void repair_one(Host& host) {
    host.say("is repaired");
    if (!host.awake()) host.kill();
    host.frozen_until = {};
    host.start();
    if (host.world.one_in(2)) host.node.restart();
    if (host.world.one_in(2)) host.world.heal();
    host.world.actors.sleep(2s);
    try_command(host, host.world.one_in(2) ? Words{"undrain", host.id} : Words{"sequencer", "start", host.id});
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

std::string follow_advice(Host& at, bool needs_reset) {
    auto& world = at.world;
    const auto& chain = at.chain;
    int resets = 0;
    std::vector<std::string> followed;
    for (int waits = 0;;) {
        require_one_chain(world);
        const bool ran = chain.runs();
        const auto sight = status(at);
        require(sight.has_value(), "advice: after it no conductor responds");
        if (needs_reset && resets > 0) require(ran, "advice: no blocks after the reset");
        if (needs_reset && resets == 0)
            require(!sight->problems.empty() && sight->problems.front().code == cluster_view::Code::head_lost,
                    "advice: it does not begin with the lost head");
        if (sight->problems.empty() && ran) return "the chain runs";
        if (sight->problems.empty() || sight->problems.front().advice.action == cluster_view::Action::wait) {
            require(++waits < 8, "advice: it says to wait, again and again");
            world.actors.sleep(5s);
            continue;
        }
        const auto& problem = sight->problems.front();
        if (problem.code == cluster_view::Code::head_lost) {
            require(!ran, "advice: it gives up blocks of a running chain: " + describe(problem));
            require(++resets <= 2, "advice: it asks for one reset after the other");
            reset_as_advised(at, *sight);
            world.actors.sleep(5s);
            continue;
        }
        if (problem.advice.needs_person())
            return ran ? "the chain runs" : "a person is needed: " + std::string{name_of(problem.code)};
        const auto typed = text::join(problem.advice.command, " ");
        require(std::ranges::count(followed, typed) < 2,
                "advice: it goes round in a circle: " + describe(problem));
        require(ran || followed.size() < 3, "advice: no blocks after " + text::join(followed, "; "));
        followed.push_back(typed);
        command(at, problem.advice.command);
        world.actors.sleep(5s);
        require(!ran || chain.runs(), "advice: it stops the chain: " + describe(problem));
    }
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
    const auto& struck = all_cases().at(number);
    const bool single = struck.size() == 1;
    for (const auto& [ailment, host] : struck) {
        hosts[host]->say(std::string{ailment->name});
        ailment->strike(*hosts[host]);
        world.actors.sleep(world.one_in(2) ? 100ms : 4s);
    }
    // Longer than `healthcheck.unsafe-interval`: the cluster has done what it can.
    world.actors.sleep(20s);
    if (single) check_cause(struck.front(), *hosts[struck.front().host], status(*hosts.back()).value());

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

    const auto ending = follow_advice(*at, single && struck.front().ailment->needs_reset);
    if (!single) return ending;
    repair(hosts);
    require_no_problem(hosts);
    return ending;
}

std::string prove_chat(World& world) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    Hosts filtering;
    for (auto count = world.below(3); count > 0; --count) filtering.push_back(&any_of(hosts));
    Chat chat{hosts, filtering};
    chat.watch_during([&] {
        world.actors.sleep(4s);
        try_command(*hosts.front(), {"transfer"});
        world.actors.sleep(16s);
        require(chat.posts() == 0, "chat: a sound cluster has posted a problem");
        for (int step = 0; step < 6; ++step) {
            auto& host = any_of(hosts);
            const auto& ailment = *std::ranges::find(
                ailments, everyday_ailments.at(world.below(everyday_ailments.size())), &Ailment::name);
            if (!world.one_in(3)) {
                host.say(std::string{ailment.name});
                ailment.strike(host);
            } else {
                repair_one(host);
            }
            world.actors.sleep(world.one_in(3) ? world.random.between(100ms, 12s) : 24s);
        }
        repair(hosts);
    });
    return "the reader has kept up";
}

std::string prove_chat_in_disaster(World& world) {
    const auto hosts = found_cluster(world, NodeKind::op_node);
    auto& survivor = any_of(hosts);
    auto& node = survivor.node;
    const std::vector<std::function<void()>> events{
        [&] { node.restart(); }, [&] { node.kill(); }, [&] { node.stalled = !node.stalled; },
        [&] { node.unhealthy = !node.unhealthy; },
        [&] { try_command(survivor, {"override", "off", survivor.id, "--force"}); }};
    Chat chat{hosts, {}};
    chat.watch_during([&] {
        for (auto* host : hosts)
            if (host != &survivor) host->kill();
        for (int step = 0; step < 10; ++step) {
            world.actors.sleep(world.one_in(3) ? world.random.between(100ms, 12s) : 30s);
            if (node.up() && !node.active() && !world.one_in(4))
                try_command(survivor, {"override", "on", survivor.id});
            else
                events.at(world.below(events.size()))();
        }
    });
    return "the reader has kept up without a majority";
}

}  // namespace conductor::sim::hosts
