#include "node.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "world.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration oldest_gossip = 60s;
constexpr Duration longest_import = 10s;  // op-node's limit for a call to its engine

}  // namespace

Node::Node(Host& host, NodeKind node_kind)
    : kind{node_kind},
      import_time{host.world.random.between(0ms, 15ms)},
      build_time{host.world.random.between(0ms, host.chain.slot_time ? 40ms : 300ms)},
      host_{host},
      blocks_{&host.chain.genesis()} {
    host.world.schedule.after(host.world.random.between(1ms, block_time), [this] { tick(); });
    if (host.chain.slot_time) keep_slots();
}

const Chain& Node::chain() const {
    return host_.chain;
}

Duration Node::slot_time() const {
    return host_.chain.slot_time.value_or(block_time);
}

void Node::kill() {
    host_.world.disturb();
    ++run_;
    for (const auto* block : {sealed_, unpublished_})
        if (block != nullptr) host_.chain.doom(*block);
    up_ = active_ = overridden_ = committing_ = stalled = unhealthy = withholds_ = imports_nothing = false;
    failing_stops = refusals_ = 0;
    imports_own_ = dies_after_commit = false;
    own_import_time = next_import_time = {};
    op_node.frozen_until = engine.frozen_until = {};
    engine_down = headless = above_engine = false;
    sealed_ = unpublished_ = rewound_to_ = engine_shows = nullptr;
    stop_waits_ = false;
}

void Node::restart(bool sequencing, std::size_t lost) {
    kill();
    blocks_.resize(blocks_.size() - std::min(lost, blocks_.size() - 1));
    up_ = !host_.witness;
    active_ = sequencing && up_;
    safe_ = std::min(safe_, newest().number.value());
    notice_l1();
}

void Node::restart_engine(std::size_t lost) {
    host_.world.disturb();
    blocks_.resize(blocks_.size() - std::min(lost, blocks_.size() - 1));
    above_engine = true;
}

void Node::interrupt_engine(Duration time, std::size_t lost) {
    host_.world.disturb();
    engine_down = true;
    for (const auto* block : {sealed_, unpublished_})
        if (block != nullptr && lost > 0) host_.chain.doom(*block);
    host_.world.schedule.after(time, [this, lost, run = run_] {
        if (run != run_) return;
        host_.say("its engine is back");
        host_.world.disturb();
        engine_down = false;
        if (lost > 0) restart_engine(lost);
    });
}

void Node::split_off(GossipCut cut) {
    if (split_at_) return;
    host_.say(cut == GossipCut::silent ? "its gossip vanishes" : "its gossip links are closed");
    split_at_ = host_.world.schedule.now();
    listed_after_split_ = cut == GossipCut::silent ? keepalive_time : Duration{};
}

bool Node::allows(const Block& block) const {
    const bool distrusts = distrusted != nullptr && at(distrusted->number) == distrusted;
    return (!block.orphaned || block.unnoticed) && !(distrusts && block.number >= distrusted->number);
}

void Node::notice_l1() {
    if (!up_ || allows(head())) return;
    const auto allowed = std::ranges::find_if(blocks_.rbegin(), blocks_.rend(),
                                              [this](const Block* block) { return allows(*block); });
    rewound_to_ = *allowed;
    host_.world.disturb();
    host_.say("its node goes back to block " + std::to_string(head().number.value()));
    if (engine_rewinds) blocks_.resize(std::exchange(rewound_to_, nullptr)->number.value() + 1);
    rebuilds_ = stop_waits_ = true;
    sealed_ = committing_ ? sealed_ : nullptr;
}

void Node::derive(const std::vector<const Block*>& derived) {
    const auto first = derived.front()->number.value();
    if (!up_ || blocks_.size() < first || blocks_[first - 1]->hash != derived.front()->parent) return;
    blocks_.resize(first);
    blocks_.insert(blocks_.end(), derived.begin(), derived.end());
    rewound_to_ = nullptr;
    safe_ = newest().number.value();
    host_.world.disturb();
    host_.say("its node derives block " + std::to_string(safe_));
    stop_waits_ = true;
    sealed_ = committing_ ? sealed_ : nullptr;
}

void Node::follow_source(const Block& safe) {
    if (at(safe.number) != &safe) resync(safe);
    safe_ = safe.number.value();
}

void Node::seal_late(const Block& parent) {
    if (committing_) return;
    sealed_ = &host_.chain.build_on(parent);
    commit();
}

void Node::branch_off(std::size_t back, std::size_t length) {
    host_.world.disturb();
    rewound_to_ = nullptr;
    blocks_.resize(blocks_.size() - std::min(back, blocks_.size() - 1));
    for (; length > 0; --length) blocks_.push_back(&host_.chain.build_on(head()));
    sealed_ = committing_ ? sealed_ : nullptr;
}

void Node::resync(const Block& last) {
    restart();
    rewound_to_ = nullptr;
    blocks_.clear();
    for (const auto* block = &last; block != nullptr; block = host_.chain.find(block->parent))
        blocks_.push_back(block);
    std::ranges::reverse(blocks_);
}

// Base's node clings to a block whose commit has failed.
bool Node::sound() const {
    const bool clings = kind == NodeKind::base && sealed_ != nullptr && !committing_;
    return up_ && !stalled && !engine_down && !engine_syncs && !headless && !clings && !frozen() &&
           own_import_time == Duration::zero();
}

bool Node::offers_rival() const {
    const auto* last = host_.chain.last_published();
    return sealed_ != nullptr && last != nullptr && sealed_->number <= last->number;
}

bool Node::frozen() const {
    return host_.world.schedule.now() < std::max(op_node.frozen_until, engine.frozen_until);
}

Duration Node::next_build_time() const {
    const auto& slow = host_.chain.slow_blocks;
    if (const auto found = slow.find(head().number.next()); found != slow.end()) return found->second;
    return has_heavy_blocks && head().number.value() % 6 == 5 ? 3 * slot_time() : build_time;
}

bool Node::builds() const {
    return sound() && !lacks_l1 && allows(newest());
}

const Block* Node::at(BlockNumber number) const {
    return number.value() < blocks_.size() ? blocks_[number.value()] : nullptr;
}

const Block* Node::shown_at(BlockNumber number) const {
    if (engine_syncs && number != BlockNumber{}) return nullptr;
    if (engine_shows == nullptr) return at(number);
    const auto* block = engine_shows;
    while (block->number > number) block = host_.chain.find(block->parent);
    return block->number == number ? block : nullptr;
}

// ---- the calls of the driver ----

control::Answer Node::start(const BlockHash& on) {
    using control::FailureKind;
    if (active_) return control::Done{true, {}};
    const auto& beside = host_.conductor;
    if (kind != NodeKind::kona && !overridden_ && uses_conductor &&
        !(host_.awake() && beside->claims_leadership()))
        return control::Failed{FailureKind::remote_error, "sequencer is not the leader, aborting"};
    if (on != head().hash) return control::Failed{FailureKind::remote_error, "block hash does not match"};
    active_ = true;
    withholds_ = false;
    ++starts;
    retry_at_ = {};
    building_since_ = std::max(host_.world.schedule.now(), busy_until_);
    works();
    host_.say("its node starts on block " + std::to_string(head().number.value()));
    return control::Done{};
}

// An override does not run unseen by a member whose node is getting its blocks.
void Node::works() {
    for (const auto& other : host_.world.hosts) {
        const auto& node = other.node;
        if (node.overridden_ && node.active_ && !node.stalled && hears(other) &&
            node.at(head().number) == &head() && head().built >= node.overridden_at_)
            host_.chain.status_arrived(other.id, host_.id);
    }
    host_.chain.sequencer_works(host_.id);
}

control::Answer Node::stop() {
    using control::FailureKind;
    if (failing_stops > 0) {
        --failing_stops;
        return control::Failed{FailureKind::remote_error, "HTTP status 503"};
    }
    // op-node waits until its head is the block that it sealed last, for as long as its conductor leads.
    if (kind == NodeKind::op_node && active_ && stop_waits_ && host_.awake() &&
        host_.conductor->claims_leadership())
        return control::Failed{FailureKind::timed_out, "context deadline exceeded"};
    const bool was_active = std::exchange(active_, false);
    if (was_active) host_.say("its node stops");
    if (was_active && building_since_ <= host_.world.schedule.now())
        busy_until_ = building_since_ + next_build_time();
    if (was_active && overridden_ && std::exchange(loses_last_gossip, false)) {
        withholds_ = true;
        publish(host_.chain.build_on(head()));
    }
    if (kind == NodeKind::base && sealed_ != nullptr)
        return control::Failed{FailureKind::timed_out, "context deadline exceeded"};
    if (unpublished_ != nullptr && (signer_fails || !gossips)) host_.chain.doom(*unpublished_);
    sealed_ = unpublished_ = nullptr;
    return control::Done{!was_active && kind != NodeKind::kona, head().hash};
}

bool Node::holds_stop() const {
    return unpublished_ != nullptr && host_.awake() && host_.conductor->claims_leadership();
}

control::Answer Node::override_conductor() {
    if (kind != NodeKind::op_node && host_.conductor) host_.conductor->node_calls_back();
    overridden_ = kind == NodeKind::op_node;
    overridden_at_ = host_.world.schedule.now();
    // A sequencer that already runs is no accepted risk, because no simulated operator claims to have fenced
    // it. Only a firewall that refuses connections can hide it, and only if its blocks do not arrive.
    const auto is_seen = [this](const Host& other) {
        const bool leads = &other != &host_ && other.conductor && other.conductor->claims_leadership();
        return other.node.active() && (hears(other) || (leads && !host_.world.rejects(host_, &other)));
    };
    if (overridden_ && !(host_.chain.runs() && std::ranges::any_of(host_.world.hosts, is_seen)))
        host_.chain.override_began(host_.id);
    return control::Done{};
}

bool Node::is_busy_with(const Block& block) {
    if (!imports_late || active_ || block.number.value() % 10 != 0) return false;
    auto& schedule = host_.world.schedule;
    if (std::exchange(importing_, &block) != &block) {
        imported_at_ = schedule.now() + 3s;
        schedule.after(3s, [this, &block] { insert(block); });
    }
    return schedule.now() < imported_at_;
}

void Node::insert(const Block& block) {
    if (block.parent != head().hash || block.invalid || above_engine || (imports_nothing && !active_)) return;
    if (!host_.chain.fits(block, lacks_fork) || is_busy_with(block)) return;
    // op-node does not check the origin, so it also takes a block that it has dropped.
    if (at(block.number) != &block) {
        blocks_.resize(block.number.value());
        blocks_.push_back(&block);
    }
    engine_shows = nullptr;
    rewound_to_ = &block == &newest() ? nullptr : &block;
}

// ---- building and gossip ----

void Node::tick() {
    rebuilds_ = rebuilds_ && head().built + 2 * block_time < host_.world.schedule.now();
    host_.world.schedule.after(rebuilds_ && active_ ? block_time / 4 : block_time, [this] { tick(); });
    rebuilds_ = rebuilds_ || (active_ && frozen());
    if (!up_ || committing_ || frozen()) return;
    if (kind == NodeKind::base && sealed_ != nullptr) return commit();
    if (!active_) {
        for (const auto& other : host_.world.hosts)
            if (hears(other)) catch_up(other.node);
        return;
    }
    if (host_.chain.slot_time) return;
    const auto unfinished = building_since_ + next_build_time() - host_.world.schedule.now();
    if (unfinished <= Duration::zero()) return seal();
    if (next_build_time() < block_time) host_.world.schedule.after(unfinished, [this] { seal(); });
}

void Node::keep_slots() {
    auto& schedule = host_.world.schedule;
    schedule.after(50ms, [this] { keep_slots(); });
    if (!active_ || committing_ || schedule.now() < std::max(head().built + slot_time(), retry_at_)) return;
    if (kind == NodeKind::base && sealed_ != nullptr) return;
    if (kind != NodeKind::op_node && schedule.now() < engine.frozen_until && !imports_own_ && !above_engine)
        return seal_in_stalled_engine();
    rebuilds_ = true;
    seal();
}

// kona-node and Base's node cannot give up a seal, so they offer that block even after a handover.
void Node::seal_in_stalled_engine() {
    sealed_ = &host_.chain.rebuild_on(head());
    committing_ = true;
    host_.world.schedule.at(engine.frozen_until, [this, run = run_] {
        if (run == run_) commit();
    });
}

void Node::seal() {
    if (!active_ || committing_ || imports_own_ || unpublished_ != nullptr || stalled || above_engine ||
        engine_down || headless || lacks_l1 || frozen())
        return;
    if (host_.world.schedule.now() < building_since_ + next_build_time()) return;
    rebuilds_ = rebuilds_ || next_build_time() > block_time;
    if (!allows(head())) return notice_l1();
    // After a failed commit op-node seals again, which may give another block.
    if (sealed_ == nullptr || sealed_->parent != head().hash || (!seals_alike && host_.world.one_in(4)))
        sealed_ = rebuilds_ ? &host_.chain.rebuild_on(head()) : &host_.chain.build_on(head());
    if (overridden_ || !uses_conductor) return committed(true);
    commit();
}

void Node::commit() {
    committing_ = true;
    if (lacks_fork) host_.chain.built_without_fork(*sealed_);
    host_.world.call<bool>(
        host_, &host_, 1s,
        [block = sealed_](Conductor& conductor, const Respond<bool>& respond) {
            conductor.commit(*block, respond);
        },
        [this, run = run_](const Result<bool, Loss>& stored) {
            if (run != run_) return;
            if (stored && *stored) committed_at_ = host_.world.schedule.now();
            committed(stored && *stored);
        });
}

void Node::committed(bool stored) {
    if (stored && dies_after_commit) {
        host_.say("its node dies after the commit of block " + std::to_string(sealed_->number.value()));
        return kill();
    }
    committing_ = false;
    refusals_ = stored ? 0 : refusals_ + 1;
    if (!stored && kind == NodeKind::base) repeat_commit();
    if (!stored) host_.say("the commit of block " + std::to_string(sealed_->number.value()) + " fails");
    if (!stored && kind == NodeKind::op_node) retry_at_ = host_.world.schedule.now() + 1s;
    if (!stored && kind != NodeKind::kona) return;
    if (!stored) host_.chain.ledger.commit_failed(to_hex(sealed_->hash));
    if (imports_first) {
        unpublished_ = std::exchange(sealed_, nullptr);
        const auto time = std::max(slot_time() / 4, take_import_time(*unpublished_));
        return import_unpublished(host_.world.schedule.now() + time);
    }
    publish(*std::exchange(sealed_, nullptr));
    if (!stored || overridden_) host_.chain.block_was_not_stored();
}

// Base's node tries 80 times a second or more. Once its conductor has seen that, a lower rate saves time.
void Node::repeat_commit() {
    host_.world.schedule.after(refusals_ < 40 ? 12ms : 250ms, [this, run = run_, tries = refusals_] {
        if (run == run_ && tries == refusals_ && sealed_ != nullptr && !committing_ && !frozen()) commit();
    });
}

void Node::publish(const Block& block) {
    stop_waits_ = block.invalid || block.parent != head().hash;
    import_own(block);
    announce(block);
}

void Node::announce(const Block& block) {
    host_.say("publishes block " + std::to_string(block.number.value()) + " " +
              to_hex(block.hash).substr(0, 8));
    if (lacks_fork) host_.chain.built_without_fork(block);
    host_.chain.publish(host_.id, block);
    building_since_ = host_.world.schedule.now();
    const bool too_old = !publishes_old_blocks && block.built + oldest_gossip < host_.world.schedule.now();
    if (!signer_fails && !misses_key_change && !too_old) gossip(block);
}

Duration Node::take_import_time(const Block& block) {
    const auto usual = imports_own_late && block.number.value() % 10 == 0 ? 4s : own_import_time;
    if (next_import_time > usual) host_.world.disturb();
    return std::max(usual, std::exchange(next_import_time, {}));
}

void Node::import_unpublished(Instant done_at) {
    imports_own_ = true;
    await_import(done_at, host_.world.schedule.now() + longest_import);
}

// A failed import is repeated each second, without a commit. If the head moves meanwhile, as by a post of that
// block, or the engine refuses the block, it is never published.
void Node::await_import(Instant done_at, Instant given_up_at) {
    auto& schedule = host_.world.schedule;
    const auto later = [&](Duration wait, std::function<void()> work) {
        schedule.after(wait, [this, run = run_, block = unpublished_, work = std::move(work)] {
            if (run == run_ && block == unpublished_) work();
        });
    };
    const auto ends_at = std::max({done_at, engine.frozen_until, op_node.frozen_until});
    const auto now = schedule.now();
    if (now < std::min(ends_at, given_up_at) && !engine_down)
        return later(std::min<Duration>(ends_at - now, 100ms),
                     [=, this] { await_import(done_at, given_up_at); });
    imports_own_ = false;
    rebuilds_ = rebuilds_ || now > unpublished_->built + slot_time();
    if (now < ends_at || engine_down || above_engine)
        return later(1s, [=, this] { import_unpublished(done_at); });
    const auto& block = *std::exchange(unpublished_, nullptr);
    if (block.invalid || block.parent != head().hash) return;
    stop_waits_ = false;
    insert(block);
    announce(block);
    if (overridden_) host_.chain.block_was_not_stored();
}

void Node::import_own(const Block& block) {
    const auto time = take_import_time(block);
    if (time == Duration::zero() || kind == NodeKind::kona) return insert(block);
    imports_own_ = rebuilds_ = true;
    host_.world.schedule.after(time, [this, &block, run = run_] {
        if (run != run_) return;
        imports_own_ = false;
        rebuilds_ = true;
        insert(block);
    });
}

void Node::gossip(const Block& block) {
    auto& chain = host_.chain;
    chain.gossip(block);
    if (gossips && !withholds_ && !split_at_) chain.reaches_users(block);
    for (const auto& other : host_.world.hosts)
        if (other.node.hears(host_) && chain.fits(block, other.node.lacks_fork))
            chain.gossip_arrived_at = host_.world.schedule.now();
    // A sequencer is building its own block of that number already.
    host_.world.schedule.after(host_.world.random.between(1ms, 50ms) + import_time, [this, &block] {
        for (auto& other : host_.world.hosts)
            if (other.node.hears(host_) && other.node.sealed_ == nullptr && !other.node.active_ &&
                other.node.gossip_delay == Duration::zero() && !other.node.frozen())
                other.node.insert(block);
    });
}

bool Node::hears(const Host& other) const {
    return &other != &host_ && &other.chain == &host_.chain && up_ && gossips && !misses_key_change &&
           other.node.up_ && other.node.gossips && !other.node.withholds_ &&
           is_split_off() == other.node.is_split_off();
}

bool Node::lists(const Host& other) const {
    const auto& peer = other.node;
    if (&peer == this || &other.chain != &host_.chain || !up_ || !gossips || !peer.up_ || !peer.gossips)
        return false;
    if (is_split_off() == peer.is_split_off()) return true;
    const auto& apart = split_at_ ? *this : peer;
    return host_.world.schedule.now() < apart.split_at_.value_or(Instant{}) + apart.listed_after_split_;
}

// A node fetches what it has missed, but never leaves its own branch.
void Node::catch_up(const Node& other) {
    if (imports_nothing || above_engine || other.at(head().number) != &head()) return;
    const auto last =
        std::ranges::find_if(other.blocks_.rbegin(), other.blocks_.rend(), [&](const Block* block) {
            return block->gossiped && block->number <= other.head().number &&
                   block->built + gossip_delay <= host_.world.schedule.now();
        });
    if (last == other.blocks_.rend() || ((rewound_to_ != nullptr || engine_rewinds) && !allows(**last))) return;
    for (auto next = head().number.next(); next <= (*last)->number; next = next.next()) insert(*other.at(next));
}

}  // namespace conductor::sim::hosts
