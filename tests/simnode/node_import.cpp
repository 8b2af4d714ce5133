// How the node takes blocks that it has not built: posted ones, gossip, and those that it asks its peers for.
#include <boost/asio/as_tuple.hpp>

#include "tests/simnode/node.hpp"
#include "tests/simnode/timing.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr Duration longest_catch_up = 10s;
constexpr std::size_t max_inbox = 256;

}  // namespace

// As in op-node, the block's origin is not checked: a block that L1 has dropped is taken again.
Imported Node::import(const Envelope& block) {
    ++fork_choices_;
    if (!follows_rules(block, fork_times.rules_at(block.timestamp_s))) {
        ++counts.refused;
        return Imported::invalid;
    }
    if (block.parent == own_head().hash && without_state_.contains(block.number.value())) above_engine_ = block;
    if (above_engine_) return Imported::old;
    // Base's node keeps no block above a gap. Its engine fetches them from its peers.
    if (is_base() && block.number > own_head().number.next()) return Imported::full;
    const auto outcome = chain_.import(block);
    if (outcome == Imported::new_head) {
        engine_shows.reset();
        head_since_ = now();
        imported_.add(chain_.own_head());
    }
    return outcome;
}

asio::awaitable<rpc::Answer> Node::post(Envelope block) {
    if (const auto checked = check_hash(block); !checked)
        co_return rpc::application_error(checked.error().text);
    if (failed_insertion_ && failed_insertion_->hash == block.hash) co_return done();
    if (const auto queued = std::exchange(failed_insertion_, {})) (void)import(*queued);
    if (misbehaviour.insert_delay > 0ms) {
        tasks_->spawn(executor_, insert_later(std::move(block)));
    } else if (imports_at_once()) {
        (void)import(block);
    } else {
        enqueue(now(), {std::move(block), std::nullopt});
    }
    co_return done();
}

asio::awaitable<void> Node::insert_later(Envelope block) {
    co_await sleep(misbehaviour.insert_delay);
    (void)import(block);
}

Result<Imported, ErrorText> Node::receive(const Envelope& block, Stored stored) {
    if (misbehaviour.engine_ahead && block.parent == own_head().hash) failed_insertion_ = block;
    if (misbehaviour.engine_ahead) chain_.sync_engine(block);
    if (misbehaviour.lagging || misbehaviour.engine_ahead || consensus_ == ProgramState::dead) {
        ++counts.ignored;
        return Imported::ignored;
    }
    if (const auto checked = check_hash(block); !checked) {
        ++counts.refused;
        return checked.error();
    }
    if (imports_at_once() && misbehaviour.gossip_delay == 0ms) return import_gossip(block, stored);
    enqueue(now() + misbehaviour.gossip_delay, {block, stored});
    return Imported::queued;
}

Imported Node::import_gossip(const Envelope& block, Stored stored) {
    const auto outcome = import(block);
    if (stored == Stored::yes && chain_.builds_on(block)) batch_up_to(block.number.value());
    ++(outcome == Imported::new_head ? counts.imported : counts.ignored);
    const bool gap = outcome == Imported::queued || outcome == Imported::full;
    if (gap && misbehaviour.syncs && !catching_up_) {
        catching_up_ = true;
        tasks_->spawn(executor_, catch_up(now() + longest_catch_up));
    }
    return outcome;
}

bool Node::imports_at_once() const {
    return can_work() && misbehaviour.import_time == 0ms;
}

void Node::enqueue(Instant ready, Arrival arrival) {
    if (inbox_.size() >= max_inbox) inbox_.erase(inbox_.begin());
    inbox_.emplace(ready, std::move(arrival));
    inbox_wake_.cancel();
}

asio::awaitable<void> Node::import_inbox() {
    while (true) {
        const bool idle = inbox_.empty() || !programs_run();
        const Duration wait = idle ? Duration{1h} : std::max(inbox_.begin()->first, busy_until()) - now();
        if (wait > 0ms) {
            inbox_wake_.expires_after(wait);
            (void)co_await inbox_wake_.async_wait(asio::as_tuple(asio::use_awaitable));
            continue;  // a cancelled task ends at its next co_await
        }
        auto arrival = std::move(inbox_.begin()->second);
        inbox_.erase(inbox_.begin());
        const auto restarts = restarts_;
        if (arrival.block.parent == own_head().hash) co_await sleep(misbehaviour.import_time);
        if (restarts != restarts_) continue;
        if (!can_work())
            enqueue({}, std::move(arrival));
        else
            (void)(arrival.gossiped ? import_gossip(arrival.block, *arrival.gossiped) : import(arrival.block));
    }
}

asio::awaitable<void> Node::catch_up(Instant until) {
    while (now() < until && !misbehaviour.lagging && misbehaviour.syncs) {
        // op-node takes only a block that leads to a gossiped one, so none from a peer that is on a dead
        // branch.
        const auto fits = [this](const Envelope& found) {
            return found.parent == chain_.own_head().hash && !dropped_.contains(found.hash) &&
                   !replaced_.contains(found.hash);
        };
        auto asking = gossip.ask(chain_.own_head().number.value() + 1, fits);
        const auto block = co_await std::move(asking);
        if (!block && follows_forks) {
            const bool left = co_await leave_replaced_head();
            if (left) continue;
        }
        if (block && misbehaviour.import_time > 0ms) co_await sleep(misbehaviour.import_time);
        // No peer has a further block, or the block is on another branch and would need a reorg.
        if (!block || misbehaviour.lagging || !can_work() || import(*block) != Imported::new_head) break;
    }
    catching_up_ = false;
}

// True if a peer has a longer chain without the head. The node has then gone back by one block.
asio::awaitable<bool> Node::leave_replaced_head() {
    const auto head = chain_.own_head();
    const auto is_rival = [&](const Envelope& found) {
        return found.parent != head.hash && !replaced_.contains(found.hash);
    };
    auto asking = gossip.ask(head.number.value() + 1, is_rival);
    const auto rival = co_await std::move(asking);
    if (!rival || head.number.value() == 0 || head.hash != chain_.own_head().hash) co_return false;
    replaced_.insert(head.hash);
    lose(1);
    co_return true;
}

}  // namespace conductor::simnode
