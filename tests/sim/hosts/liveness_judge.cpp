#include "liveness_judge.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "conductor.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration sample_period = 250ms;
constexpr Duration poll_period = 1s;  // `peers.poll-interval`
// What follows from a crash, a cut or a command is over by then.
constexpr Duration aftermath = 8s;

/// What a log on disk holds.
struct Stored {
    consensus::Configuration members;
    const Block* head{nullptr};
    std::set<const Block*> blocks;
};

Stored read_log(const Host& host) {
    Stored out;
    for (const auto& entry : host.data.log) {
        if (entry.configuration) out.members = *entry.configuration;
        if (entry.type != consensus::EntryType::command) continue;
        const auto envelope = payload::payload_of_entry(entry.data);
        const auto* block = envelope ? host.chain.find(envelope->hash) : nullptr;
        if (block == nullptr) continue;
        out.blocks.insert(block);
        if (out.head == nullptr || block->number > out.head->number ||
            payload::is_reset_entry(entry.data.span()))
            out.head = block;
    }
    return out;
}

bool votes(const Host& host, const Stored& log) {
    return std::ranges::any_of(log.members.servers, [&](const consensus::Server& server) {
        return server.id.text() == host.id && server.suffrage == consensus::Suffrage::voter;
    });
}

bool is_paused(const Host& host) {
    // A pause that is not on the disk exists only in the process.
    return host.data.files.contains("paused") || (host.conductor && host.conductor->member().loop().paused());
}

// A member that has lost its disk does not vote, and one of another cluster is a stranger.
bool takes_part(const Host& host, const Host& newest) {
    const auto& own = host.data.identity;
    return host.awake() && !host.opens_log() && !host.data.log.empty() &&
           host.data.hard_state.vote_term < consensus::HardState::asking && own &&
           own->cluster == newest.data.identity->cluster && host.world.at(host.ip) == &host;
}

bool log_brings_to_head(const Node& node, const Stored& log, const Chain& chain) {
    const auto* block = log.head;
    for (; block != nullptr && block->number > node.head().number; block = chain.find(block->parent))
        if (!log.blocks.contains(block) || block->invalid || node.imports_nothing ||
            !chain.fits(*block, node.lacks_fork))
            return false;
    return block == &node.head();
}

// It has the stored blocks that L1 still allows and one more, so it can tell where they end.
bool witnesses_reorganisation(const Host& host, const Stored& log) {
    const auto& node = host.node;
    const auto* first = log.head;
    while (host.chain.find(first->parent)->orphaned) first = host.chain.find(first->parent);
    const bool has_evidence =
        node.safe_head().number >= first->number ||
        (node.engine_rewinds && node.head().hash == first->parent && log.blocks.contains(first)) ||
        (node.at(first->number) == first && log.blocks.contains(&node.newest()));
    return has_evidence && node.sound() && !host.has_wrong_port() &&
           node.standing_delay() == Duration::zero() && node.distrusted == nullptr;
}

bool reports_reorganisations(const Host* host) {
    return host->node.gives_evidence && !host->hides_its_node() && !host->world.loses_reports &&
           host->world.setup != Setup::compat_go;
}

bool fails_a_gate(const Host& host) {
    const auto& node = host.node;
    return node.unhealthy || node.custom_gate_fails || node.fails_standing_gate || node.signer_down;
}

// op-conductor's rules let Raft choose the successor, stop an unhealthy sequencer, and repair one block.
bool suits_op_conductor(const Host& host, const Stored& log) {
    return host.awake() && !is_paused(host) && host.node.builds() && !fails_a_gate(host) &&
           !host.has_wrong_port() && !host.node.builder_down &&
           host.node.head().number.next() >= log.head->number && log_brings_to_head(host.node, log, host.chain);
}

// Without a block timeout only the age of the head shows that a node builds nothing, and every turn is long.
Duration time_to_notice(const Host& host) {
    const auto& settings = settings_of(host);
    const auto& policy = settings.member.policy;
    if (policy.block_timeout > Duration::zero()) return {};
    return std::max(settings.daemon.health.unsafe_interval, policy.long_turn - 5s);
}

// docs/design/control-loop.md#additions-to-the-48-s-bound: a start takes up to three calls, and two more for
// each block that is posted. Every slow member may get its turn first.
Duration time_for_slow_calls(const std::vector<const Host*>& hosts) {
    Duration sum{};
    for (const auto* host : hosts) {
        const auto* last = host->chain.last_published();
        const auto own = host->node.head().number.value();
        const auto missing = last == nullptr ? 0 : std::max(last->number.value() + 1, own) - own;
        sum += host->node.standing_delay() * static_cast<std::int64_t>(3 + 2 * missing);
    }
    return sum;
}

// The same table: with a block timeout, the only working node may have to wait for its long turn.
Duration time_for_long_turn(const Host& able, const std::vector<const Host*>& hosts) {
    const auto builders = std::ranges::count_if(hosts, [](const Host* host) { return host->node.builds(); });
    return able.world.block_timeout > Duration::zero() && able.node.build_time > 5s && builders == 1 ? 90s : 0s;
}

bool is_overridden(const Host& host) {
    const auto& files = host.data.files;
    return files.contains("override") || files.contains("unstored-blocks") || host.node.overridden();
}

// These halts protect published blocks or obey an operator, and `status` names the way out.
bool halts_on_purpose(const Host& host, const Stored& log) {
    const auto& node = host.node;
    const bool leads = host.conductor && host.conductor->is_elected();
    // Without reports, a leader cannot tell a foreign branch from that of an override which has replaced the
    // head.
    const bool cannot_tell = leads && std::ranges::any_of(host.peers, &Host::hides_its_node);
    const bool above_log = node.up() && node.head().number > log.head->number &&
                           (node.at(log.head->number) == log.head || cannot_tell);
    return is_overridden(host) || above_log || (leads && is_paused(host));
}

auto merits(const Host& host) {
    return std::tuple{!fails_a_gate(host), !host.node.builder_down, host.priority};
}

}  // namespace

LivenessJudge::LivenessJudge(World& world, const Chain& chain) : world_{world}, chain_{chain} {
    if (!chain.slot_time) world_.schedule.after(sample_period, [this] { sample(); });
}

std::vector<const Host*> LivenessJudge::hosts() const {
    std::vector<const Host*> out;
    for (const auto& host : world_.hosts)
        if (&host.chain == &chain_) out.push_back(&host);
    return out;
}

void LivenessJudge::accuse(const std::string& text) {
    if (!violation_.empty()) return;
    violation_ = text;
    world_.say("VIOLATION " + text);
}

// An old head is no excuse, and neither is a failing health check.
const Host* LivenessJudge::member_that_could_produce(bool at_full_speed) const {
    const auto all = hosts();
    const auto position = [](const Host* host) {
        const auto last = host->data.log.empty() ? consensus::Position{} : host->data.log.back().position;
        return std::pair{last.term, last.index};
    };
    const auto& newest = **std::ranges::max_element(all, {}, position);
    const auto log = read_log(newest);
    if (log.head == nullptr || !last_heard_overridden_.empty()) return nullptr;
    if (std::ranges::any_of(all, [&](const Host* host) { return halts_on_purpose(*host, log); }))
        return nullptr;
    if (log.head->orphaned && !std::ranges::all_of(all, reports_reorganisations)) return nullptr;
    const auto unsuited = [&](const Host* host) { return !suits_op_conductor(*host, log); };
    if (world_.setup == Setup::compat_go && std::ranges::count_if(all, unsuited) > 1) return nullptr;
    const auto may_lead = [&](const Host& host) {
        return votes(host, log) && takes_part(host, newest) && !is_paused(host);
    };
    const auto can_continue = [&](const Host& host) {
        if (host.has_wrong_port()) return false;
        if (!log.head->orphaned) return host.node.builds() && log_brings_to_head(host.node, log, chain_);
        return witnesses_reorganisation(host, log) && std::ranges::any_of(all, [&](const Host* second) {
                   return second != &host && may_lead(*second) && world_.reaches(host, second) &&
                          witnesses_reorganisation(*second, log);
               });
    };
    const auto voters =
        std::ranges::count(log.members.servers, consensus::Suffrage::voter, &consensus::Server::suffrage);
    for (const auto* host : all) {
        const auto reached = std::ranges::count_if(all, [&](const Host* other) {
            return votes(*other, log) && takes_part(*other, newest) && world_.reaches(*host, other);
        });
        // A restarted sole voter may be an old copy, so it waits for the other conductors on purpose.
        const auto answers = [&](const Host* peer) {
            return peer == host || (peer->awake() && world_.reaches(*host, peer));
        };
        if (voters == 1 && host->conductor && !host->conductor->is_elected() &&
            !std::ranges::all_of(host->peers, answers))
            continue;
        if (at_full_speed && (host->node.build_time >= block_time || host->node.unhealthy)) continue;
        if (2 * reached > voters && may_lead(*host) && can_continue(*host)) return host;
    }
    return nullptr;
}

bool LivenessJudge::deserves_to_lead(const Host& leader) const {
    // Such a leader cannot know that the others fail the same gate.
    const bool compares =
        world_.setup != Setup::compat_go && std::ranges::none_of(hosts(), &Host::hides_its_node);
    if (fails_a_gate(leader) && !compares) return false;
    if (!leader.node.builds() || leader.node.build_time > block_time || world_.has_cuts() ||
        world_.schedule.now() < world_.disturbed_at + aftermath)
        return false;
    if (leader.node.signer_fails || leader.has_wrong_port()) return false;
    // With a block timeout, a leader hands over without asking which side is cut off.
    const auto parted = [&](const Node& node) {
        return world_.block_timeout > Duration::zero() && node.is_split_off() != leader.node.is_split_off();
    };
    return std::ranges::none_of(hosts(), [&](const Host* other) {
        const auto& node = other->node;
        return node.up() && (!node.gossips || node.misses_key_change || parted(node) ||
                             (!node.imports_nothing && merits(*other) > merits(leader)));
    });
}

void LivenessJudge::sample() {
    world_.schedule.after(sample_period, [this] { sample(); });
    const auto now = world_.schedule.now();
    for (const auto* host : hosts()) {
        const auto heard = last_heard_overridden_.find(host);
        const bool remembered = heard != last_heard_overridden_.end();
        if (is_overridden(*host) || (remembered && (!host->awake() || world_.has_cuts())))
            last_heard_overridden_[host] = now;
        else if (remembered && now > heard->second + poll_period)
            last_heard_overridden_.erase(heard);
    }
    const auto* able = chain_.runs() ? nullptr : member_that_could_produce();
    // An operator may take leadership from the only member that could produce, and the turns then begin anew.
    able_since_ = able == nullptr
                      ? std::nullopt
                      : std::optional{std::max(able_since_.value_or(now), world_.transfer_asked_at)};
    slow_calls_ = able == nullptr ? Duration{} : std::max(slow_calls_, time_for_slow_calls(hosts()));
    if (able != nullptr && now - *able_since_ > progress_limit + time_to_notice(*able) + able->node.build_time +
                                                    slow_calls_ + time_for_long_turn(*able, hosts()))
        accuse("progress: the chain stands although " + able->id + " could produce");

    judge_pace();
    const Host* leader = nullptr;
    for (const auto* host : hosts())
        if (host->conductor && host->conductor->is_elected() && chain_.runs() && deserves_to_lead(*host))
            leader = host;
    if (leader == nullptr && calm_leader_ != nullptr && chain_.runs() && deserves_to_lead(*calm_leader_))
        leader = calm_leader_;  // it is just handing over
    // A check that fails on all members at once shows in their reports only a moment later.
    const bool unhealthy = leader != nullptr && fails_a_gate(*leader);
    if (leader != calm_leader_ || unhealthy != calm_leader_unhealthy_) calm_since_ = now;
    calm_leader_ = leader;
    calm_leader_unhealthy_ = unhealthy;
}

void LivenessJudge::judge_pace() {
    const auto* block = chain_.last_published();
    if (std::exchange(judged_block_, block) == block) return;
    const auto before = std::exchange(lag_, chain_.published_at() - block->built);
    const bool lags = lag_ > before && lag_ > block_time &&
                      lag_ > settings_of(*hosts().front()).daemon.health.unsafe_interval;
    const auto* faster = lags ? member_that_could_produce(true) : nullptr;
    lagging_blocks_ = faster == nullptr ? 0 : lagging_blocks_ + 1;
    if (faster != nullptr && lagging_blocks_ > most_lagging_blocks)
        accuse("pace: the chain falls ever further behind the clock although " + faster->id + " is ready");
}

void LivenessJudge::log_reset(const Host& leader) {
    const auto* head = read_log(leader).head;
    if (head != nullptr && !head->orphaned && world_.reset_asked_at < world_.schedule.now() - 1s)
        accuse("reset: " + leader.id + " gives up a head that L1 has not dropped");
}

bool LivenessJudge::has_been_calm(const Host* leader) const {
    return leader != nullptr && leader == calm_leader_ && world_.schedule.now() - calm_since_ >= aftermath &&
           fails_a_gate(*leader) == calm_leader_unhealthy_ && deserves_to_lead(*leader);
}

void LivenessJudge::sequencer_stopped(const Host& owner, const Host& by) {
    if (&owner.chain != &by.chain) return accuse("stop: " + by.id + " stops the sequencer of another chain");
    if (has_been_calm(&owner))
        accuse("stop: the sequencer of " + owner.id + " is stopped without a fault or a command");
}

void LivenessJudge::elected(const Host& host) {
    if (chain_.slot_time) return;
    const auto now = world_.schedule.now();
    if (has_been_calm(calm_leader_))
        accuse("calm: " + host.id + " is elected although " + calm_leader_->id +
               " produces, and no better member is ready");
    calm_leader_ = nullptr;

    if (world_.setup == Setup::compat_go) return;  // op-conductor sets no limit
    elections_.push_back({now, elections_.empty() || chain_.published_at() > elections_.back().at});
    const auto since = std::max(now - 1min, world_.disturbed_at + aftermath);
    while (!elections_.empty() && elections_.front().at < since) elections_.pop_front();
    if (elections_.size() > most_elections_a_minute) accuse("calm: leadership circles");
    if (std::ranges::count_if(elections_, &Election::after_block) > most_relapses_a_minute)
        accuse("calm: leadership circles, with blocks in between");
}

}  // namespace conductor::sim::hosts
