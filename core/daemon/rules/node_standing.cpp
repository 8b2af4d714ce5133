#include "core/daemon/rules/node_standing.hpp"

#include <chrono>
#include <utility>

#include "core/lib/base/hex.hpp"

namespace conductor::daemon {

namespace {

// op-node offers a refused block twice a second, and drops it when it is stopped. Base's node offers it without
// a pause, stopped or not, until it is restarted.
constexpr Duration rivals_persist_after = std::chrono::seconds{2};
constexpr std::uint64_t rivals_flood = 16;
constexpr Duration rivals_end_after = std::chrono::seconds{3};

std::optional<cluster_view::Block> reported_block(const std::optional<control::Head>& head) {
    if (!head) return std::nullopt;
    return cluster_view::Block{head->number.value(), to_hex(head->hash)};
}

std::optional<std::int64_t> reported_age(Instant now, const std::optional<Instant>& since) {
    if (!since) return std::nullopt;
    return std::chrono::floor<std::chrono::milliseconds>(now - *since).count();
}

}  // namespace

using cluster_view::Branch;

void NodeStanding::stored_moved(Instant now, const control::Head& head) {
    const auto before = std::exchange(stored_, head);
    if (before && *before != head) stored_moved_at_ = now;
    // A reset, or the commit of the node's own head, ends a fork at once.
    if (node_ == head) judge(true, head);
}

std::optional<control::Head> NodeStanding::node_seen(Instant now, const std::optional<control::Link>& node,
                                                     const control::StoredChain& chain) {
    answers_ = node.has_value();
    if (!node) return std::nullopt;
    const auto before = std::exchange(node_, node->block);
    const bool moved = before != node->block;
    if (before && moved) node_moved_at_ = now;
    // A node that is not initialized yet reports a zero hash.
    if (!chain.head || node->block.hash == BlockHash{}) {
        branch_ = Branch::unknown;
        contains_.reset();
        return std::nullopt;
    }
    if (node->block.number <= chain.head->number) {
        // If the log no longer reaches down to a node that stands still, the last judgement holds.
        if (const auto stored = chain.hash_at(node->block.number))
            judge(*stored == node->block.hash, node->block == chain.head ? chain.head : std::nullopt);
        else if (moved)
            branch_ = Branch::unknown;
        if (node->block != chain.head) contains_.reset();
        return std::nullopt;
    }
    if (node->parent == chain.head->hash || (!moved && contains_ == chain.head)) {
        judge(true, chain.head);
        return std::nullopt;
    }
    // A fork counts until the node's answer refutes it. A new head may be on any branch.
    if (moved && branch_ == Branch::on_chain) branch_ = Branch::unknown;
    contains_.reset();
    return chain.head;
}

void NodeStanding::block_read(const control::Head& stored, const control::Answer& node_block) {
    const auto* found = std::get_if<control::HeadIs>(&node_block);
    // Either head may have moved since the question. A head that has only grown leaves the answer valid.
    if (!found || !node_ || node_->number <= stored.number || node_ == stored_) return;
    judge(found->head == stored, stored);
}

void NodeStanding::judge(bool on_chain, const std::optional<control::Head>& contains) {
    branch_ = on_chain ? Branch::on_chain : Branch::forked;
    contains_ = on_chain ? contains : std::nullopt;
}

bool NodeStanding::offered(Instant now, bool rival) {
    if (!rival) {
        rivals_.reset();
        return false;
    }
    if (!rivals_ || now - rivals_->last > rivals_end_after) rivals_ = Rivals{now, now, now};
    auto& rivals = *rivals_;
    rivals.last = now;
    ++rivals.count;
    // Each report makes a leader stop and start its node, which has not helped so far.
    if (rivals.count > rivals_flood && now - rivals.reported < rivals_persist_after) return false;
    rivals.reported = now;
    return true;
}

bool NodeStanding::offers_rival(Instant now) const {
    return rivals_ && now - rivals_->last <= rivals_end_after &&
           (rivals_->count >= rivals_flood || rivals_->last - rivals_->first >= rivals_persist_after);
}

// Without a leader a sequencer can be started only if the node itself is overridden, so that counts too.
void NodeStanding::follow(const control::Situation& situation) {
    const bool by_hand = situation.active == control::Active::yes && !situation.hears_leader &&
                         situation.started_by == control::StartedBy::other;
    if (situation.overridden || by_hand) {
        unstored_ = true;
    } else if (answers_ && node_ && stored_ && (node_ == stored_ || node_->number < stored_->number)) {
        unstored_ = false;
    }
}

Branch NodeStanding::branch() const {
    return answers_ ? branch_ : Branch::unknown;
}

control::Standing NodeStanding::standing(Instant now) const {
    return {branch() == Branch::forked ? node_ : std::nullopt, offers_rival(now), unstored_};
}

void NodeStanding::fill(Instant now, peer_status::Status& status) const {
    status.head = node_head();
    if (branch() != Branch::unknown) status.forked = peer_status::tristate(branch() == Branch::forked);
    if (answers_) status.contains = contains_;
    status.offers_rival = peer_status::tristate(offers_rival(now));
    status.unstored = peer_status::tristate(unstored_);
}

void NodeStanding::fill(Instant now, cluster_view::Report& report) const {
    report.head = reported_block(node_head());
    report.stored_head = reported_block(stored_);
    report.branch = branch();
    report.offers_rival = offers_rival(now);
    report.head_age_ms = reported_age(now, node_moved_at_);
    report.stored_head_age_ms = reported_age(now, stored_moved_at_);
    report.watched_ms = reported_age(now, began_);
}

}  // namespace conductor::daemon
