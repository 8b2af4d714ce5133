#include "tests/simnode/node.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "tests/simnode/timing.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr Duration idle_look = 100ms;
constexpr Duration backoff = 1s;          // op-node's after a temporary engine error
constexpr Duration base_backoff = 5ms;    // Base's node has none, and so tries 80 to 800 times a second
constexpr Duration longest_stop = 25s;    // op-node has no limit, but its HTTP server ends the call
constexpr Duration longest_import = 10s;  // op-node's limit for a call to its engine
constexpr Duration reset_time = 40ms;
constexpr Duration rebuilding_pace = 100ms;
constexpr std::uint64_t derived_salt = UINT64_MAX;

}  // namespace

std::optional<Flavour> flavour_named(std::string_view name) {
    if (name == "op-node") return Flavour::op_node;
    if (name == "kona") return Flavour::kona;
    if (name == "kona-next") return Flavour::kona_next;
    return name == "base" ? std::optional{Flavour::base} : std::nullopt;
}

Node::Node(asio::any_io_executor executor, NodeSettings settings)
    : gossip{executor},
      executor_{executor},
      settings_{settings},
      chain_{make_genesis(settings.seed, settings.genesis_time_s)},
      wake_{executor},
      inbox_wake_{executor},
      head_since_{now()},
      due_{now()},
      salt_{std::uint64_t{settings.salt} << 32U} {}

void Node::run(TaskGroup& tasks) {
    tasks_ = &tasks;
    gossip.set_tasks(tasks);
    tasks.spawn(executor_, sequence());
    tasks.spawn(executor_, import_inbox());
}

Envelope Node::next_block(std::uint64_t salt) const {
    const auto& head = chain_.own_head();
    BlockRequest request;
    request.seed = settings_.seed;
    request.salt = salt;
    request.timestamp_s = std::max(head.timestamp_s, next_slot_ms() / 1000);
    request.padding = settings_.padding;
    request.invalid = misbehaviour.builds_invalid;
    request.l1_branch = l1_branch(head.number.value() + 1);
    request.hard_fork = hard_fork_after(head);
    request.rules = fork_times.rules_at(request.timestamp_s);
    return make_block(head, request);
}

std::uint64_t Node::l1_branch(std::uint64_t height) const {
    std::uint64_t branch = 0;
    for (const auto& hash : dropped_)
        if (const auto* const block = chain_.find(hash); block != nullptr && block->number.value() <= height)
            branch ^= payload::layout::u64_at(hash.bytes.data());
    return branch;
}

std::uint64_t Node::next_slot_ms() const {
    const auto next = chain_.own_head().number.value() + 1;
    const auto block_ms = static_cast<std::uint64_t>(settings_.block_time.count());
    if (first_slot_ms_) return *first_slot_ms_ + next * block_ms;
    if (!rebuilds_from_ || next < rebuilds_from_->number) return unix_ms();
    return std::min(unix_ms(), rebuilds_from_->unix_ms + (next - rebuilds_from_->number) * block_ms);
}

Duration Node::pace() {
    const auto clock_ms = unix_ms();
    if (next_slot_ms() >= clock_ms) rebuilds_from_.reset();
    return rebuilds_from_ ? std::min<Duration>(rebuilding_pace, settings_.block_time / 2)
                          : settings_.block_time;
}

Duration Node::build_time() const {
    const auto next = chain_.own_head().number.value() + 1;
    const bool heavy = misbehaviour.heavy_every > 0 && next % misbehaviour.heavy_every == 0;
    return heavy ? misbehaviour.heavy_time : misbehaviour.build_time;
}

// The work on a block begins with the start or with its parent's arrival, so a stop discards it.
void Node::plan_next_block() {
    const auto begun = std::max(started_at_, head_since_);
    if (first_slot_ms_) {
        const std::chrono::milliseconds to_slot{static_cast<std::int64_t>(next_slot_ms() - unix_ms())};
        const auto shortest = std::min<Duration>(rebuilding_pace, settings_.block_time / 4);
        due_ = std::max<Instant>({now() + to_slot, begun + std::max(build_time(), shortest), retry_at_});
    } else if (build_time() > 0ms) {
        const auto& head = chain_.own_head();
        due_ = std::max(due_, begun + build_time());
        if (!rebuilds_from_) rebuilds_from_ = {head.number.value(), head.timestamp_s * 1000};
    }
    due_ = std::max(due_, paused_until_);
}

asio::awaitable<void> Node::sequence() {
    const auto works = [this] {
        return programs_run() && !first_reset.runs() &&
               (clings_to_block() || (active_ && !misbehaviour.stalled && !misbehaviour.headless &&
                                      !above_engine_ && stopping_ == 0));
    };
    while (true) {
        if (first_slot_ms_) plan_next_block();
        wake_.expires_after(works() ? std::max<Duration>(due_ - now(), 0ms) : idle_look);
        (void)co_await wake_.async_wait(asio::as_tuple(asio::use_awaitable));
        plan_next_block();
        if (!works() || now() < due_) continue;
        if (leave_dropped_blocks()) continue;
        const bool made = co_await produce();
        if (!made) retry_at_ = now() + (clings_to_block() ? base_backoff : backoff);
        due_ = made ? std::max(due_ + pace(), now()) : retry_at_;
    }
}

void Node::keep_slots(std::uint64_t first_slot_ms) {
    first_slot_ms_ = first_slot_ms;
    wake_.cancel();
}

void Node::set_consensus_state(ProgramState state) {
    if (state == ProgramState::dead) restarted(0);
    if (consensus_ == ProgramState::dead && is_base()) first_reset.begin(misbehaviour.reset_time);
    consensus_ = state;
    inbox_wake_.cancel();
}

void Node::set_engine_state(ProgramState state) {
    engine_ = state;
    inbox_wake_.cancel();
}

// Seals, commits, and only then inserts and publishes. A block that could not be committed is kept and tried
// again while its parent is the head, as op-node gets the same payload from its engine again. kona-node inserts
// first.
asio::awaitable<bool> Node::produce() {
    if (unpublished_) co_return co_await import_and_publish();
    if (!sealed_ || (sealed_->parent != chain_.own_head().hash && !clings_to_block())) {
        if (settings_.salt != 0) ++salt_;
        sealed_ = next_block(salt_);
        misbehaviour.builds_invalid = false;
        ++fork_choices_;
    }
    const auto block = *sealed_;
    const auto restarts = restarts_;
    if (is_kona() && is_valid(block)) chain_.adopt(block);
    const auto began = now();
    auto committing = conductor.commit(block);
    committing_ = true;
    const auto committed = co_await std::move(committing);
    const auto took = std::chrono::duration_cast<std::chrono::microseconds>(now() - began);
    while (consensus_ == ProgramState::frozen) co_await sleep(idle_look);
    committing_ = false;
    if (restarts != restarts_) co_return false;
    if (!committed) {
        ++counts.commits_failed;
        counts.last_commit_error = committed.error().text;
        if (!is_kona()) co_return false;
    }
    sealed_.reset();
    if (committed) last_sealed_ = block.hash;
    was_set_back_ = !is_valid(block);
    if (was_set_back_ || chain_.find(block.parent) == nullptr) co_return false;
    const auto stored = committed && !conductor.bypassed() ? Stored::yes : Stored::no;
    if (std::exchange(misbehaviour.engine_dies_in_import, false)) (void)co_await engine_dies();
    if (imports_first && settings_.flavour == Flavour::op_node) {
        unpublished_ = {block, stored, took};
        co_return co_await import_and_publish();
    }
    const bool imports_late = !is_kona() && misbehaviour.own_import_time.count() > 0;
    if (!is_kona() && !imports_late) chain_.adopt(block);
    announce(block, stored, took, !committed);
    if (!imports_late) co_return true;
    committing_ = true;  // so a stop waits, as in op-node
    for (const auto since = now(); restarts == restarts_ && now() < since + misbehaviour.own_import_time;)
        co_await sleep(idle_look);
    committing_ = false;
    if (restarts == restarts_ && chain_.own_head().hash == block.parent) chain_.adopt(block);
    co_return true;
}

// A failed import is repeated without a commit. If the head has moved meanwhile, as by a post of that block,
// the block is never published.
asio::awaitable<bool> Node::import_and_publish() {
    const auto restarts = restarts_;
    const auto began = now();
    const auto runs = [&] {
        return engine_ == ProgramState::frozen || now() < began + misbehaviour.own_import_time;
    };
    committing_ = true;  // so a stop waits
    while (restarts == restarts_ && engine_ != ProgramState::dead && runs() && now() < began + longest_import)
        co_await sleep(5ms);
    committing_ = false;
    if (!unpublished_ || !programs_run() || above_engine_ || runs()) co_return false;
    const auto [block, stored, commit_time] = *std::exchange(unpublished_, {});
    if (block.parent != chain_.own_head().hash) co_return false;
    chain_.adopt(block);
    announce(block, stored, commit_time, false);
    co_return true;
}

void Node::announce(const Envelope& block, Stored stored, std::chrono::microseconds commit_time, bool refused) {
    engine_shows.reset();
    ++fork_choices_;
    if (stored == Stored::yes) batch_up_to(block.number.value());
    head_since_ = now();
    ++counts.sealed;
    produced_.add(block, commit_time);
    journal.published(block, refused);
    publish(block, stored);
}

// op-node makes one attempt. A block that it has not published then is never published.
void Node::publish(const Envelope& block, Stored stored) {
    const auto limit_ms = static_cast<std::uint64_t>(misbehaviour.publish_limit.count());
    const bool too_old = limit_ms > 0 && block.timestamp_s * 1000 + limit_ms < unix_ms();
    if (misbehaviour.signer_fails || too_old)
        ++counts.unpublished;
    else
        gossip.publish(block, stored);
}

rpc::RpcError Node::start_refusal(std::string text) const {
    return is_base() ? rpc::RpcError{rpc::code::internal, "Internal error", {}}
                     : rpc::application_error(std::move(text));
}

asio::awaitable<rpc::Answer> Node::start(BlockHash head) {
    first_reset.sequencer_called();
    if (settings_.flavour != Flavour::op_node && active_) co_return done();
    if (settings_.flavour == Flavour::kona) {
        start_unasked();
        co_return done();
    }
    const auto leads = co_await conductor.leader();
    if (!leads) co_return start_refusal("sequencer leader check failed: " + leads.error().text);
    if (!*leads && is_base()) co_return rpc::RpcError{-32002, "Node is not the conductor leader.", {}};
    if (!*leads) co_return rpc::application_error("sequencer is not the leader, aborting");
    if (active_) co_return rpc::application_error("sequencer already running");
    if (misbehaviour.headless || misbehaviour.unstarted)
        co_return start_refusal("no prestate, cannot determine if sequencer start at " + to_hex(head) +
                                " is safe");
    const auto& own = own_head();
    if (head != own.hash)
        co_return start_refusal("block hash does not match: head " + to_hex(own.hash) + ":" +
                                std::to_string(own.number.value()) + ", received " + to_hex(head));
    start_unasked();
    co_return done();
}

void Node::start_unasked() {
    active_ = true;
    started_at_ = now();
    retry_at_ = {};
    due_ = std::max(now(), head_since_ + settings_.block_time);  // a late block is built at once
    wake_.cancel();
}

asio::awaitable<rpc::Answer> Node::override_leader() {
    first_reset.sequencer_called();
    if (settings_.flavour == Flavour::op_node) {
        conductor.set_overridden(true);
        co_return done();
    }
    auto calling = conductor.override_conductor();
    const auto called = co_await std::move(calling);
    if (!called) co_return rpc::application_error("failed to override the leader: " + called.error().text);
    co_return done();
}

asio::awaitable<rpc::Answer> Node::stop() {
    first_reset.sequencer_called();
    if (is_base()) {
        // It stops at once, but answers this and each later stop only when its last block is inserted.
        stop_sequencing();
        const auto until = now() + longest_stop;
        while (sealed_ && now() < until) co_await sleep(5ms);
        if (sealed_) co_return rpc::application_error("context deadline exceeded");
        co_return '"' + to_hex(chain_.own_head().hash) + '"';
    }
    if (!active_ && is_kona()) co_return '"' + to_hex(chain_.own_head().hash) + '"';
    if (!active_) co_return rpc::application_error("sequencer not running");
    if (committing_) {
        // While it leads, op-node waits for a running commit. It does not wait for a block whose commit has
        // failed. kona-node always waits. This call may be cancelled during the wait.
        struct Waiting {
            explicit Waiting(int& counted) : count{counted} { ++count; }
            ~Waiting() { --count; }
            Waiting(const Waiting&) = delete;
            Waiting& operator=(const Waiting&) = delete;
            int& count;
        };
        const Waiting waiting{stopping_};
        bool waits = is_kona() || imports_first;
        if (!waits) {
            const auto leads = co_await conductor.leader();
            waits = leads && *leads;
        }
        const auto until = now() + longest_stop;
        while (waits && committing_ && active_ && now() < until) co_await sleep(5ms);
        if (waits && committing_ && now() >= until)
            co_return rpc::application_error("context deadline exceeded");
    }
    if (settings_.flavour == Flavour::op_node) {
        const bool arrived = co_await await_last_sealed();
        if (!arrived) co_return rpc::application_error("context deadline exceeded");
    }
    stop_sequencing();
    co_return '"' + to_hex(chain_.own_head().hash) + '"';
}

// op-node asks its conductor once, and again only after a fork choice. It sequences meanwhile.
asio::awaitable<bool> Node::await_last_sealed() {
    const auto until = now() + longest_stop;
    while ((was_set_back_ || unpublished_) && chain_.own_head().hash != last_sealed_) {
        const auto seen = fork_choices_;
        const auto leads = co_await conductor.leader();
        if (!leads || !*leads) break;
        while (fork_choices_ == seen && active_ && now() < until) co_await sleep(5ms);
        if (!active_) break;
        if (now() >= until) co_return false;
    }
    co_return true;
}

void Node::stop_sequencing() {
    active_ = false;
    unpublished_.reset();
    wake_.cancel();
}

void Node::restarted(std::uint64_t lost_blocks) {
    ++restarts_;
    inbox_.clear();
    above_engine_.reset();
    if (lost_blocks > 0) lose(lost_blocks);
    chain_.take_engine_head();
    (void)leave_dropped_blocks();
    last_sealed_ = {};
    sealed_.reset();
    conductor.set_overridden(false);
    conductor.set_enabled(has_conductor_flags);
    first_reset = {};
    if (is_base()) first_reset.begin(misbehaviour.reset_time);
    stop_sequencing();
}

void Node::engine_restarted(std::uint64_t lost_blocks, bool keeps_blocks) {
    above_engine_ = own_head();
    for (; lost_blocks > 0; --lost_blocks) {
        if (keeps_blocks) without_state_.emplace(chain_.head().number.value(), chain_.head());
        lose(1);
    }
}

const Envelope* Node::engine_block(std::uint64_t number) const {
    if (engine_shows) {
        const auto* block = &*engine_shows;
        while (block != nullptr && block->number.value() > number) block = chain_.find(block->parent);
        return block != nullptr && block->number.value() == number ? block : nullptr;
    }
    const auto found = without_state_.find(number);
    return found == without_state_.end() ? chain_.at(number) : &found->second;
}

void Node::fork(std::uint64_t depth, std::uint64_t count) {
    lose(depth);
    sealed_.reset();
    ++salt_;
    for (std::uint64_t i = 0; i < count; ++i) chain_.adopt(next_block(salt_));
    head_since_ = now();
}

void Node::lose(std::uint64_t blocks) {
    chain_.rewind(blocks);
    const auto head = chain_.head().number.value();
    chain_.set_safe(
        std::min(chain_.safe_head().number.value(), head - std::min(head, settings_.safe_distance)));
}

// No batch of a dropped block is on this node's L1, so the safe head stays below it.
void Node::batch_up_to(std::uint64_t stored) {
    auto safe = std::max(chain_.safe_head().number.value(), stored - std::min(stored, settings_.safe_distance));
    if (const auto* const dropped = first_dropped()) safe = std::min(safe, dropped->number.value() - 1);
    chain_.set_safe(safe);
}

bool Node::resetting() const {
    return misbehaviour.headless || now() < reset_ends_;
}

const Envelope* Node::first_dropped() const {
    const Envelope* first = nullptr;
    for (const auto& hash : dropped_) {
        const auto* const block = chain_.find(hash);
        if (block != nullptr && chain_.builds_on(*block) && (first == nullptr || block->number < first->number))
            first = block;
    }
    return first;
}

bool Node::leave_dropped_blocks() {
    const auto* const dropped = first_dropped();
    if (dropped == nullptr) return false;
    const Slot slot{dropped->number.value(), dropped->timestamp_s * 1000};
    chain_.fall_back(slot.number - 1);
    if (engine_goes_back_) chain_.rewind(chain_.head().number.value() - (slot.number - 1));
    reset_ends_ = now() + reset_time;
    set_back(slot);
    return true;
}

void Node::set_back(Slot slot) {
    rebuilds_from_ = slot;
    was_set_back_ = true;
    sealed_.reset();
    ++salt_;
    ++fork_choices_;
    head_since_ = now();
    retry_at_ = now() + settings_.block_time;
    due_ = retry_at_;
}

// op-node handles one event at a time, so neither a reset nor a derived block falls into a commit.
asio::awaitable<rpc::Answer> Node::drop_by_l1(BlockHash block, Notice notice) {
    if (block == chain_.genesis().hash) co_return rpc::invalid_argument(0, "genesis cannot be dropped");
    while (committing_) co_await sleep(1ms);
    dropped_.insert(block);
    engine_goes_back_ = notice == Notice::with_engine;
    batch_up_to(0);
    if (notice != Notice::later) (void)leave_dropped_blocks();
    co_return done();
}

asio::awaitable<rpc::Answer> Node::reset() {
    first_reset.sequencer_called();
    while (committing_) co_await sleep(1ms);
    if (misbehaviour.light) co_return done();
    above_engine_.reset();
    chain_.take_engine_head();
    (void)leave_dropped_blocks();
    reset_ends_ = now() + reset_time;
    co_return done();
}

asio::awaitable<rpc::Answer> Node::derive(std::uint64_t parent, std::uint64_t count) {
    if (count == 0 || count > 256) co_return rpc::invalid_argument(1, "not from 1 to 256 blocks");
    while (committing_) co_await sleep(1ms);
    const auto* const base = chain_.at(parent);
    if (base == nullptr || !chain_.builds_on(*base)) co_return rpc::invalid_argument(0, "no such block");
    const auto block_ms = static_cast<std::uint64_t>(settings_.block_time.count());
    auto block = *base;
    auto slot_ms = block.timestamp_s * 1000;
    for (std::uint64_t i = 0; i < count; ++i) {
        slot_ms += block_ms;
        block = make_block(block, {settings_.seed, derived_salt, slot_ms / 1000, 0, false, 0,
                                   hard_fork_after(block), fork_times.rules_at(slot_ms / 1000)});
        if (chain_.builds_on(block)) continue;
        chain_.adopt(block);
        set_back({block.number.value(), slot_ms});
    }
    chain_.set_safe(std::max(chain_.safe_head().number, block.number).value());
    co_return '"' + to_hex(block.hash) + '"';
}

rpc::Answer Node::follow_source(const BlockHash& safe) {
    const auto* const known = chain_.find(safe);
    if (known == nullptr) return rpc::invalid_argument(0, "no such block");
    const auto block = *known;
    if (!chain_.builds_on(block)) chain_.adopt(block);
    chain_.set_safe(block.number.value());
    return done();
}

}  // namespace conductor::simnode
