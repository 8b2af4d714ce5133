#include "scripted_cluster.hpp"

#include <sstream>

#include "tests/sim/cluster/block.hpp"
#include "tests/sim/cluster/real_disk.hpp"

namespace conductor::scenario {

using namespace std::chrono_literals;

namespace {

constexpr Duration time_limit = 30s;  // of the verbs that wait

sim::Plan plan_of(const ClusterSetup& setup) {
    sim::Plan plan;
    plan.seed = 1;
    plan.voters = setup.voters;
    plan.spares = setup.spares;
    plan.bytes_declared = 4;  // a block does not fit into one frame
    plan.block_time = 1s;
    plan.least_flush = setup.flush;
    plan.least_round_trip = setup.round_trip;
    plan.announces_as_go = plan.busy_as_go = setup.busy_go_leader;
    if (setup.fast_failover) plan.fast_failover = ~std::uint64_t{0};
    plan.raft.add_voter_at_once = setup.votes_at_once;
    if (setup.real_store) plan.troubles.set(static_cast<std::size_t>(sim::Trouble::real_store));
    if (setup.control) plan.troubles.set(static_cast<std::size_t>(sim::Trouble::control));
    if (setup.snapshot_threshold) {
        plan.raft.snapshot_interval = 200ms;
        plan.raft.snapshot_threshold = *setup.snapshot_threshold;
        plan.raft.trailing_logs = plan.raft.trailing_payloads = 1;
    }
    return plan;
}

}  // namespace

ScriptedCluster::ScriptedCluster(const ClusterSetup& setup) : World{plan_of(setup)} {
    bootstrap_cluster();
    if (!setup.control) return;
    keep_producing();
    keep_polling();
}

const consensus::Raft& ScriptedCluster::raft(MemberIndex member) {
    if (!running(member)) throw StepFailed{"it is down"};
    return node(member).raft();
}

bool ScriptedCluster::until(Duration limit, const std::function<bool()>& holds) {
    for (Duration passed{}; passed < limit && !holds(); passed += 1ms) run_for(1ms);
    return holds();
}

void ScriptedCluster::elect(MemberIndex member) {
    const auto leader_index = [this]() -> std::optional<MemberIndex> {
        for (MemberIndex one = 0; one < size(); ++one)
            if (leads(one)) return one;
        return std::nullopt;
    };
    if (!until(time_limit, [&] { return leader_index().has_value(); }))
        throw StepFailed{"no leader is elected"};
    const auto settled = [&] {
        const auto one = leader_index();
        return one && node(*one).raft().commit_index() == node(*one).raft().last().index;
    };
    (void)until(1s, settled);
    if (const auto one = leader_index(); one && one != member)
        node(*one).transfer(node(member).sender().id, [](bool) {});
    if (!until(time_limit, [&] { return leads(member) && settled(); })) throw StepFailed{"it is not elected"};
}

void ScriptedCluster::commit(MemberIndex member, unsigned blocks) {
    for (unsigned i = 0; i < blocks; ++i) {
        const auto name = "#" + std::to_string(++unnamed_);
        propose(member, name);
        if (!until(time_limit, [&] { return answer(name).has_value(); }))
            throw StepFailed{"a block is not answered"};
        if (!*answer(name)) throw StepFailed{"a block is refused"};
    }
}

void ScriptedCluster::propose(MemberIndex member, const std::string& name) {
    const auto& head = node(member).head();
    propose(member, name, head ? head->number.next() : BlockNumber{1}, head ? head->hash : BlockHash{});
}

void ScriptedCluster::propose_beside(MemberIndex member, const std::string& name, const std::string& other) {
    propose(member, name, block(other).number, block(other).parent);
}

void ScriptedCluster::propose_on(MemberIndex member, const std::string& name, const std::string& parent) {
    propose(member, name, block(parent).number.next(), block(parent).hash);
}

void ScriptedCluster::propose(MemberIndex member, const std::string& name, BlockNumber number,
                              const BlockHash& parent) {
    const auto made = make(name, number, parent);
    node(member).commit(made.block, made.bytes, [this, name](bool taken) { answers_[name] = taken; });
}

sim::Sequencer::FullBlock ScriptedCluster::make(const std::string& name, BlockNumber number,
                                                const BlockHash& parent) {
    const auto bytes = sim::make_block(number, parent, sim::digest(byte_view(name)));
    const sim::Checker::Block made{number, payload::envelope_from_ssz(bytes)->hash, parent};
    blocks_[name] = made;
    return {made, bytes};
}

const sim::Checker::Block& ScriptedCluster::block(const std::string& name) const {
    const auto found = blocks_.find(name);
    if (found == blocks_.end()) throw StepFailed{"there is no block " + name};
    return found->second;
}

void ScriptedCluster::make_alone(MemberIndex member, const std::string& name) {
    auto& sequencer = host(member).sequencer;
    sequencer.take(make(name, sequencer.head.number.next(), sequencer.head.hash), schedule_.now());
}

sim::SequencerHost& ScriptedCluster::host(MemberIndex member) {
    if (hosts_.empty()) throw StepFailed{"there are no control loops"};
    return *hosts_[member];
}

void ScriptedCluster::pause(MemberIndex member, bool on) {
    if (!hosts_.empty()) return host(member).pause(on);
    inject(member, on ? consensus::EligibilityChanged{false, true, "paused"} : consensus::EligibilityChanged{});
}

bool ScriptedCluster::produces(MemberIndex member) {
    return host(member).sequencer.active;
}

void ScriptedCluster::fail_to_start(MemberIndex member) {
    if (running(member)) throw StepFailed{"it is up"};
    try {
        node(member).boot();
    } catch (const sim::RealDisk::Refused&) {
        return;
    }
    throw StepFailed{"it starts"};
}

void ScriptedCluster::corrupt_vote(MemberIndex member, Slot slot) {
    if (running(member)) throw StepFailed{"it is up"};
    auto* disk = dynamic_cast<sim::RealDisk*>(&node(member).disk());
    if (disk == nullptr) throw StepFailed{"only the real store has slots"};
    disk->corrupt_vote(slot == Slot::second);
}

void ScriptedCluster::isolate(MemberIndex member) {
    for (MemberIndex far = 0; far < size(); ++far) cut(member, far), cut(far, member);
}

void ScriptedCluster::stop(MemberIndex member, bool power) {
    if (!running(member)) throw StepFailed{"it is down"};
    node(member).crash(power, power);
}

void ScriptedCluster::restart_empty(MemberIndex member) {
    if (running(member)) node(member).crash(true, false);
    node(member).disk().wipe();
    wiped_ = member;
    checker_.wiped(member);
    start(member);
}

void ScriptedCluster::ask(MemberIndex member, consensus::Change change, MemberIndex subject) {
    const auto& id = node(subject).sender().id;
    node(member).step(
        consensus::ConfChangeRequest{node(member).next_request_id(), change, id, id.text() + ":1", {}});
}

void ScriptedCluster::hand_over(MemberIndex member, const ServerId& target) {
    handed_over_.reset();
    node(member).transfer(target, [this](bool worked) { handed_over_ = worked; });
}

bool ScriptedCluster::leads(MemberIndex member) {
    return running(member) && node(member).awake() && node(member).leading_until() > schedule_.now();
}

std::uint64_t ScriptedCluster::blocks(MemberIndex member) {
    const auto& head = node(member).head();
    return running(member) && head ? head->number.value() : 0;
}

bool ScriptedCluster::has(MemberIndex member, const std::string& name) {
    const auto& named = block(name);
    if (!running(member)) return false;
    const auto held = node(member).payload(named.number);
    return held && held->first.hash == named.hash;
}

std::optional<bool> ScriptedCluster::answer(const std::string& name) const {
    const auto found = answers_.find(name);
    return found == answers_.end() ? std::nullopt : std::optional{found->second};
}

std::string ScriptedCluster::text() {
    std::ostringstream out;
    for (MemberIndex member = 0; member < size(); ++member) out << node(member).text();
    return out.str();
}

}  // namespace conductor::scenario
