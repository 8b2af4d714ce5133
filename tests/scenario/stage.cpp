#include "stage.hpp"

#include <sstream>

#include "tests/sim/group/block.hpp"
#include "tests/sim/group/real_disk.hpp"

namespace conductor::scenario {

using namespace std::chrono_literals;

namespace {

constexpr Duration time_limit = 30s;  // of the verbs that wait

sim::Plan plan_of(const ClusterSetup& cast) {
    sim::Plan plan;
    plan.seed = 1;
    plan.voters = cast.voters;
    plan.spares = cast.spares;
    plan.bytes_declared = 4;  // a block does not fit into one frame
    plan.block_time = 1s;
    plan.announces_as_go = plan.busy_as_go = cast.busy_go_leader;
    if (cast.fast_failover) plan.fast_failover = ~std::uint64_t{0};
    plan.raft.add_voter_at_once = cast.votes_at_once;
    if (cast.real_store) plan.troubles.set(static_cast<std::size_t>(sim::Trouble::real_store));
    if (cast.control) plan.troubles.set(static_cast<std::size_t>(sim::Trouble::control));
    if (cast.compact) {
        plan.raft.snapshot_interval = 200ms;
        plan.raft.snapshot_threshold = *cast.compact;
        plan.raft.trailing_logs = plan.raft.trailing_payloads = 1;
    }
    return plan;
}

}  // namespace

Stage::Stage(const ClusterSetup& cast) : World{plan_of(cast)} {
    found_group();
    if (!cast.control) return;
    keep_producing();
    keep_polling();
}

const consensus::Raft& Stage::raft(MemberIndex who) {
    if (!running(who)) throw StepFailed{"it is down"};
    return node(who).raft();
}

bool Stage::until(Duration limit, const std::function<bool()>& so) {
    for (Duration passed{}; passed < limit && !so(); passed += 1ms) run_for(1ms);
    return so();
}

void Stage::elect(MemberIndex who) {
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
    if (const auto one = leader_index(); one && one != who)
        node(*one).transfer(node(who).sender().id, [](bool) {});
    if (!until(time_limit, [&] { return leads(who) && settled(); })) throw StepFailed{"it is not elected"};
}

void Stage::commit(MemberIndex who, unsigned blocks) {
    for (unsigned i = 0; i < blocks; ++i) {
        const auto name = "#" + std::to_string(++unnamed_);
        propose(who, name);
        if (!until(time_limit, [&] { return answer(name).has_value(); }))
            throw StepFailed{"a block is not answered"};
        if (!*answer(name)) throw StepFailed{"a block is refused"};
    }
}

void Stage::propose(MemberIndex who, const std::string& name) {
    const auto& head = node(who).head();
    propose(who, name, head ? head->number.next() : BlockNumber{1}, head ? head->hash : BlockHash{});
}

void Stage::propose_beside(MemberIndex who, const std::string& name, const std::string& other) {
    propose(who, name, block(other).number, block(other).parent);
}

void Stage::propose_on(MemberIndex who, const std::string& name, const std::string& parent) {
    propose(who, name, block(parent).number.next(), block(parent).hash);
}

void Stage::propose(MemberIndex who, const std::string& name, BlockNumber number, const BlockHash& parent) {
    const auto made = make(name, number, parent);
    node(who).commit(made.block, made.bytes, [this, name](bool taken) { answers_[name] = taken; });
}

sim::Sequencer::Known Stage::make(const std::string& name, BlockNumber number, const BlockHash& parent) {
    const auto bytes = sim::make_block(number, parent, sim::digest(byte_view(name)));
    const sim::Checker::Block made{number, payload::envelope_from_ssz(bytes)->hash, parent};
    blocks_[name] = made;
    return {made, bytes};
}

const sim::Checker::Block& Stage::block(const std::string& name) const {
    const auto found = blocks_.find(name);
    if (found == blocks_.end()) throw StepFailed{"there is no block " + name};
    return found->second;
}

void Stage::make_alone(MemberIndex who, const std::string& name) {
    auto& sequencer = station(who).sequencer;
    sequencer.take(make(name, sequencer.head.number.next(), sequencer.head.hash), schedule_.now());
}

sim::Station& Stage::station(MemberIndex who) {
    if (stations_.empty()) throw StepFailed{"there are no control loops"};
    return *stations_[who];
}

void Stage::pause(MemberIndex who, bool on) {
    if (!stations_.empty()) return station(who).pause(on);
    tell(who, on ? consensus::EligibilityChanged{false, true, "paused"} : consensus::EligibilityChanged{});
}

bool Stage::produces(MemberIndex who) {
    return station(who).sequencer.active;
}

void Stage::fail_to_start(MemberIndex who) {
    if (running(who)) throw StepFailed{"it is up"};
    try {
        node(who).boot();
    } catch (const sim::RealDisk::Refused&) {
        return;
    }
    throw StepFailed{"it starts"};
}

void Stage::spoil_vote(MemberIndex who, Slot slot) {
    if (running(who)) throw StepFailed{"it is up"};
    auto* disk = dynamic_cast<sim::RealDisk*>(&node(who).disk());
    if (disk == nullptr) throw StepFailed{"only the real store has slots"};
    disk->spoil_vote(slot == Slot::second);
}

void Stage::isolate(MemberIndex who) {
    for (MemberIndex far = 0; far < size(); ++far) cut(who, far), cut(far, who);
}

void Stage::stop(MemberIndex who, bool power) {
    if (!running(who)) throw StepFailed{"it is down"};
    node(who).crash(power, power);
}

void Stage::restart_empty(MemberIndex who) {
    if (running(who)) node(who).crash(true, false);
    node(who).disk().wipe();
    wiped_ = who;
    checker_.wiped(who);
    start(who);
}

void Stage::ask(MemberIndex who, consensus::Change change, MemberIndex whom) {
    const auto& id = node(whom).sender().id;
    node(who).step(consensus::ConfChangeRequest{node(who).next_ask(), change, id, id.text() + ":1", {}});
}

void Stage::hand_over(MemberIndex who, const ServerId& target) {
    handed_over_.reset();
    node(who).transfer(target, [this](bool worked) { handed_over_ = worked; });
}

bool Stage::leads(MemberIndex who) {
    return running(who) && node(who).awake() && node(who).leading_until() > schedule_.now();
}

std::uint64_t Stage::blocks(MemberIndex who) {
    const auto& head = node(who).head();
    return running(who) && head ? head->number.value() : 0;
}

bool Stage::has(MemberIndex who, const std::string& name) {
    const auto& named = block(name);
    if (!running(who)) return false;
    const auto held = node(who).payload(named.number);
    return held && held->first.hash == named.hash;
}

std::optional<bool> Stage::answer(const std::string& name) const {
    const auto found = answers_.find(name);
    return found == answers_.end() ? std::nullopt : std::optional{found->second};
}

std::string Stage::text() {
    std::ostringstream out;
    for (MemberIndex who = 0; who < size(); ++who) out << node(who).text();
    return out.str();
}

}  // namespace conductor::scenario
