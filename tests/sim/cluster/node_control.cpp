// The control loop's calls to the cluster, answered as the daemon answers them.
#include <algorithm>

#include "block.hpp"
#include "mutations/planted.hpp"
#include "node.hpp"

namespace conductor::sim {

void Node::run(std::uint64_t incarnation, std::function<void()> work) {
    if (!running() || incarnation != incarnation_) return;
    if (awake()) return work();
    when_awake([this, incarnation, work = std::move(work)] { run(incarnation, work); });
}

void Node::index_entry(const consensus::Entry& entry) {
    chain_.ignore(entry.position.index);
    if (entry.type == consensus::EntryType::command)
        chain_.entry_stored(entry.position.index, entry.data.span());
}

bool Node::may_commit(const Checker::Block& block, bool compared) {
    const control::Head offered{block.number, block.hash};
    const auto chain = chain_.logged_chain(applied_);
    const bool leads = !stalled_ && raft_->holds_lease(local());
    if (compared) return leads && control::may_supersede(offered, chain);
    const auto descent = control::judge_commit({offered, block.parent}, chain);
    const bool rival =
        descent == control::Descent::rival || (descent == control::Descent::skips && !check_skip(*chain.head));
    on_offered(rival);
    return leads && !rival && admits(raft_->term(), offered, chain.head);
}

void Node::commit(const Checker::Block& block, const Bytes& bytes, std::function<void(bool)> done,
                  bool compared) {
    if (!awake() || !may_commit(block, compared)) return done(false);
    env_.checker.proposes(digest(bytes));
    const auto request_id = next_request_id();
    proposals_.emplace(request_id, Commit{block, std::move(done)});
    step(consensus::Proposed{request_id, bytes});
}

void Node::confirm(std::function<void(std::optional<control::Confirmed>)> done) {
    if (!stalled_ && raft_->holds_lease(local()) && applied_ >= raft_->commit_index())
        return done(confirmed_state());
    const auto request_id = next_request_id();
    confirms_.emplace(request_id, std::move(done));
    step(consensus::ReadIndexRequest{request_id});
}

void Node::transfer(const ServerId& target, std::function<void(bool)> done) {
    const auto request_id = next_request_id();
    transfers_.emplace(request_id, std::move(done));
    step(consensus::TransferLeadershipRequest{request_id, target});
}

void Node::fail_waiters() {
    if (planted(Fault::waits_by_index_alone)) return;
    for (auto& [place, lost] : std::exchange(waiting_, {})) lost.done(false);
}

void Node::serve_confirmed() {
    while (!confirmed_later_.empty() && confirmed_later_.front().first <= applied_) {
        const auto done = std::move(confirmed_later_.front().second);
        confirmed_later_.pop_front();
        done(confirmed_state());
    }
}

control::Confirmed Node::confirmed_state() const {
    control::Confirmed now;
    now.term = raft_->term();
    const auto& head = head_.head();
    if (!head) return now;
    now.head = control::Head{head->number, head->hash};
    now.postable_from = head->number;
    for (auto parent = payload(BlockNumber{head->number.value() - 1}); parent;
         parent = payload(BlockNumber{now.postable_from->value() - 1}))
        now.postable_from = parent->first.number;
    return now;
}

std::optional<std::pair<Checker::Block, Bytes>> Node::payload(BlockNumber number) const {
    const auto of = [](const payload::Envelope& envelope) {
        return std::pair{Checker::Block{envelope.number, envelope.hash, envelope.parent}, envelope.ssz};
    };
    if (head_.head() && head_.head()->number == number) return of(*head_.head());
    const auto place = former_heads_.find(number);
    const auto entry = place != former_heads_.end() ? memory_.find(place->second) : memory_.end();
    if (entry == memory_.end()) return std::nullopt;
    return of(*payload::envelope_from_ssz(entry->second.data));
}

// Finds the ancestors of the snapshot's head among the retained entries.
void Node::find_former_heads() {
    former_heads_.clear();
    for (const auto& [index, entry] : memory_) {
        if (index > applied_) break;
        if (entry.type != consensus::EntryType::command) continue;
        const auto number = payload::envelope_from_ssz(entry.data)->number;
        if (former_heads_.empty() || former_heads_.rbegin()->first < number)
            former_heads_.emplace(number, index);
    }
}

}  // namespace conductor::sim
