#include "twin_procedures.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "core/lib/base/json_write.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

// A conductor may rightly prefer another member to a target that is not fit to lead.
bool is_fit(const Host& host) {
    const auto& node = host.node;
    const auto answers = [](const Program& program) {
        return !program.errs && std::max(program.delay, program.standing_delay) < 1s;
    };
    return host.awake() && !host.conductor->is_drained() && !host.has_wrong_port() && node.builds() &&
           answers(node.op_node) && answers(node.engine) && !node.unhealthy && !node.gate_fails &&
           !node.custom_gate_fails && !node.fails_standing_gate && !node.signer_down &&
           node.gossip_delay == Duration::zero();
}

bool holds_soon(World& world, const std::function<bool()>& condition) {
    for (const auto end = world.schedule.now() + 5s; !condition(); world.actors.sleep(10ms))
        if (world.schedule.now() > end) return false;
    return true;
}

bool transfer(Host& leader, const Host& target) {
    return call_rpc(leader, "conductor_transferLeaderToServer",
                    json::Array{}.add(target.id).add(target.raft_address()).text());
}

// The scripts wait only for the last block to reach the target's node.
bool move_by_hand(Host& leader, Host& target) {
    auto& world = leader.world;
    const auto is_done = [](const control::Answer& answer) {
        return std::holds_alternative<control::Done>(answer);
    };
    if (!holds_soon(world, [&] { return !leader.node.committing(); }) || !is_done(leader.node.stop()))
        return false;
    const auto* last = leader.chain.last_published();
    return transfer(leader, target) && holds_soon(world, [&] { return &target.node.head() == last; }) &&
           is_done(target.node.start(last->hash));
}

}  // namespace

bool follow_procedure(Procedure procedure, const Hosts& hosts, Host& leader, Host& target) {
    using enum Procedure;
    auto& world = leader.world;
    if (!is_fit(leader) || !is_fit(target) || !leader.conductor->is_elected()) return true;
    Hosts paused;
    for (auto* host : hosts)
        if (host != &target && host->awake() && !host->conductor->is_drained() && procedure != paused_target &&
            (host == &leader || procedure != of_two_members))
            paused.push_back(host);
    paused.insert(procedure == after_long_pause ? paused.end() : paused.begin(), &target);

    for (auto* host : paused) call_rpc(*host, "conductor_pause");
    if (procedure == after_long_pause || procedure == paused_target) world.actors.sleep(3s);
    const bool moved = procedure <= after_long_pause ? move_by_hand(leader, target) : transfer(leader, target);
    if (!moved) world.actors.sleep(5s);  // until a person has noticed
    for (auto* host : paused) {
        world.actors.sleep(world.random.between(0ms, 100ms));  // each call is a process of its own
        call_rpc(*host, "conductor_resume");
    }
    world.actors.sleep(4s);
    return !is_fit(target) || (moved && target.conductor->is_elected() && target.node.active());
}

}  // namespace conductor::sim::hosts
