#include "core/conductor/member/node_standing.hpp"

#include <chrono>
#include <numeric>
#include <utility>

#include "core/lib/base/hex.hpp"

namespace conductor::member {

namespace {

// op-node offers a refused block twice a second, and drops it when it is stopped. Base's node offers it without
// a pause, stopped or not, until it is restarted.
constexpr Duration rivals_persist_after = std::chrono::seconds{2};
constexpr std::uint64_t rivals_flood = 16;
constexpr Duration rivals_end_after = std::chrono::seconds{3};

std::optional<report::Block> reported_block(const std::optional<control::Head>& head) {
    if (!head) return std::nullopt;
    return report::Block{head->number.value(), to_hex(head->hash)};
}

std::optional<std::int64_t> reported_age(Instant now, const std::optional<Instant>& since) {
    if (!since) return std::nullopt;
    return std::chrono::floor<std::chrono::milliseconds>(now - *since).count();
}

}  // namespace

using report::Branch;

void NodeStanding::stored_moved(Instant now, const control::Head& head) {
    const auto before = std::exchange(stored_, head);
    fit_offered_at_.reset();
    if (before && *before != head) stored_moved_at_ = now;
    // The blocks that were rivals before a reset are the new branch. Another leader might undo the reset.
    if (before && *before != head && head.number <= before->number) rivals_.reset();
    // A reset, or the commit of the node's own head, ends a fork at once.
    if (node_ == head) judge(true, head);
    if (own_ && own_->block == head) own_->branch = Branch::on_chain;
    if (node_head() == head || (before && *before != head && head.number != before->number.next()))
        departure_.reset();
}

std::optional<control::Head> NodeStanding::node_seen(Instant now, const std::optional<control::Link>& node,
                                                     const control::StoredChain& chain) {
    answers_ = node.has_value();
    if (!node) refusal_.reset();
    if (!node) return std::nullopt;
    const auto before = std::exchange(node_, node->block);
    const bool moved = before != node->block;
    if (before && moved) node_moved_at_ = now;
    if (moved) {
        own_.reset();
        arrived_ = sequenced_ ? std::nullopt : std::optional{now};
    }
    const auto question = place_newest(*node, moved, chain);
    if (!question) review_departure(chain);
    return question;
}

std::optional<control::Head> NodeStanding::place_newest(const control::Link& node, bool moved,
                                                        const control::StoredChain& chain) {
    // A node that is not initialized yet reports a zero hash.
    if (!chain.head || node.block.hash == BlockHash{}) {
        branch_ = Branch::unknown;
        against_.reset();
        return std::nullopt;
    }
    if (node.block.number <= chain.head->number) {
        // If the log no longer reaches down to a node that stands still, the last judgement holds.
        if (const auto stored = chain.hash_at(node.block.number))
            judge(*stored == node.block.hash, chain.head);
        else if (moved)
            branch_ = Branch::unknown;
        if (node.block.number != chain.head->number) against_.reset();
        return std::nullopt;
    }
    if (node.parent == chain.head->hash || (!moved && branch_ == Branch::on_chain && against_ == chain.head)) {
        judge(true, chain.head);
        return std::nullopt;
    }
    // A fork counts until the node's answer refutes it. A new head may be on any branch.
    if (moved && branch_ == Branch::on_chain) branch_ = Branch::unknown;
    against_.reset();
    return chain.head;
}

void NodeStanding::block_read(const control::Head& stored, const control::Answer& node_block) {
    const auto* found = std::get_if<control::HeadIs>(&node_block);
    // Either head may have moved since the question. A head that has only grown leaves the answer valid.
    if (!found || !node_ || node_->number <= stored.number || node_ == stored_) return;
    judge(found->head == stored, stored);
}

void NodeStanding::judge(bool on_chain, const std::optional<control::Head>& against) {
    branch_ = on_chain ? Branch::on_chain : Branch::forked;
    against_ = against;
}

void NodeStanding::evidence_refused(Instant now, std::string why) {
    const auto since = refusal_ ? refusal_->since : now;
    evidence_failed();
    refusal_ = Refusal{since, std::move(why)};
}

std::string NodeStanding::lasting_refusal(Instant now) const {
    constexpr Duration ordinary_start = std::chrono::seconds{10};
    const bool lasts = refusal_ && now >= refusal_->since + ordinary_start;
    return lasts ? refusal_->why + "; read the node's log, and restart the node if it makes no progress" : "";
}

void NodeStanding::evidence_read(Instant now, const control::Head& newest, const Evidence& evidence,
                                 const control::StoredChain& chain) {
    testifies_ = true;
    refusal_.reset();
    // In a longer pause the node may have crashed, and then derived some of its lost blocks again.
    if (now - std::exchange(evidence_at_, now) > control::quiet_span) last_settled_.reset();
    if (node_ != newest) return;
    settled_ = evidence.settled;
    own_.reset();
    // An engine can be led back to replaced blocks, which must not make its node count as one that keeps them.
    if (branch_ == Branch::on_chain && settled_contradicts(chain)) own_ = OwnHead{*settled_};
    if (evidence.own_head) own_ = OwnHead{*evidence.own_head};
    if (evidence.settled && evidence.settled->number >= newest.number) arrived_.reset();
    review_departure(chain);
    const auto found = chain.head ? find_departure(now, evidence, chain) : std::nullopt;
    if (found && (!departure_ || found->block.number < departure_->block.number)) {
        departure_ = found;
        departure_->stored = *chain.head;
    }
    if (departure_ && settled_ && chain.gave_up(*settled_)) departure_->returns |= departure_->replaced;
    of_protocol_ = evidence.of_protocol;
    if (evidence.settled) last_settled_ = {newest.number, evidence.settled->number};
}

// A binary search, because a derived block shows only that the branches part somewhere below it. Its first
// question tells whether the engine shows the node's branch. If not, it ends with the derived block as a bound.
std::optional<control::Head> NodeStanding::next_to_compare(const control::StoredChain& chain) {
    if (!departure_ || !chain.head) return std::nullopt;
    auto& left = *departure_;
    if (left.replaced && !left.engine_asked && left.block.number <= node_->number) return left.block;
    while (left.common.next() < left.block.number) {
        const BlockNumber middle{std::midpoint(left.common.value(), left.block.number.value())};
        const auto hash = chain.hash_at(middle);
        if (hash && left.replaced && middle <= node_->number) return control::Head{middle, *hash};
        if (hash)
            left.block = {middle, *hash};
        else
            left.common = middle;
    }
    return std::nullopt;
}

void NodeStanding::compared(const control::Head& stored, bool same) {
    if (!departure_) return;
    departure_->engine_asked = true;
    if (same && stored == departure_->block) {
        departure_->common = BlockNumber{stored.number.value() - 1};
    } else if (same) {
        departure_->common = stored.number;
        departure_->exact = true;
    } else {
        departure_->block = stored;
    }
}

// The evidence may vanish with the first block of the new branch, so a departure is remembered. It ends when
// the log has given the block up, when the node has it again, or when the node has lost it for good.
void NodeStanding::review_departure(const control::StoredChain& chain) {
    if (!chain.head) return;
    if (own_) {
        const auto stored = chain.hash_at(own_->block.number);
        own_->branch = own_->block.number > chain.head->number ? branch_ : Branch::unknown;
        if (stored) own_->branch = *stored == own_->block.hash ? Branch::on_chain : Branch::forked;
    }
    head_given_up_ = node_ && own_branch() != Branch::on_chain && chain.gave_up(own_ ? own_->block : *node_);
    if (!departure_) return;
    const auto& block = departure_->block;
    const auto stored = std::exchange(departure_->stored, *chain.head);
    const bool given_up = chain.hash_at(stored.number) != stored.hash;
    const bool over = own_branch() == Branch::on_chain && (!own_ || own_->block.number >= block.number);
    if (given_up || (over && !settled_contradicts(chain))) departure_.reset();
}

// A genesis block is not derived from anything. If it differs, the node was set up for another chain.
bool NodeStanding::settled_contradicts(const control::StoredChain& chain) const {
    return chain.head && settled_ && settled_->number != BlockNumber{} &&
           settled_->number <= chain.head->number &&
           chain.hash_at(settled_->number).value_or(settled_->hash) != settled_->hash;
}

std::optional<Departure> NodeStanding::find_departure(Instant now, const Evidence& evidence,
                                                      const control::StoredChain& chain) const {
    const auto& head = *chain.head;
    const auto stored_at = [&](BlockNumber number) {
        const auto hash = chain.hash_at(number);
        return hash ? control::Head{number, *hash} : head;
    };
    const bool placed =
        node_->number <= head.number ? chain.hash_at(node_->number).has_value() : against_ == head;
    // The execution client still has stored blocks on which the node refuses to build.
    const bool replaced = settled_contradicts(chain);
    if (!replaced && own_ && own_->block.number < head.number &&
        (departure_ || (placed && branch_ == Branch::on_chain))) {
        const auto own = own_->block.number;
        return Departure{stored_at(own.next()), now, false, own, chain.hash_at(own.next()).has_value()};
    }
    const auto& settled = evidence.settled;
    if (!settled) return std::nullopt;
    if (replaced || (placed && settled->number > head.number && branch_ == Branch::forked))
        return Departure{stored_at(settled->number), now, true};
    if (placed) return std::nullopt;
    // The log does not reach down to the node, as after half a day without batches. A node that loses blocks
    // never gains a settled one in the same step, so a head that falls onto a newly settled block was replaced.
    const bool fell =
        last_settled_ && last_settled_->newest > node_->number && last_settled_->settled < settled->number;
    return fell && settled == node_ && node_->number < head.number ? std::optional{Departure{head, now, true}}
                                                                   : std::nullopt;
}

bool NodeStanding::offered(Instant now, bool rival) {
    fit_offered_at_ = rival ? std::nullopt : std::optional{now};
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
    const bool by_hand = situation.sequencer.active() == control::Active::yes && !situation.hears_leader &&
                         situation.sequencer.started_by() == control::StartedBy::other;
    sequenced_ = situation.sequencer.active() == control::Active::yes;
    const auto head = node_head();
    if (situation.overridden || by_hand) {
        unstored_ = true;
    } else if (head && stored_ && (head == stored_ || head->number < stored_->number)) {
        unstored_ = false;
    }
}

std::optional<control::Head> NodeStanding::node_head() const {
    if (!answers_) return std::nullopt;
    return own_ ? own_->block : node_;
}

std::optional<Departure> NodeStanding::proven_departure() const {
    // A node that has stopped answering may have been wrong, and cannot take its report back.
    const bool answers = answers_ && testifies_ && of_protocol_;
    return answers && departure_ && departure_->common.next() >= departure_->block.number ? departure_
                                                                                          : std::nullopt;
}

bool NodeStanding::on_abandoned_branch() const {
    return answers_ && branch() != Branch::on_chain && (head_given_up_ || (departure_ && departure_->returns));
}

Branch NodeStanding::own_branch() const {
    return own_ ? own_->branch : branch_;
}

Branch NodeStanding::branch() const {
    if (!answers_) return Branch::unknown;
    return departure_ ? Branch::forked : own_branch();
}

std::optional<control::Head> NodeStanding::contained() const {
    if (branch() != Branch::on_chain) return std::nullopt;
    if (own_ && own_->block == stored_) return stored_;
    const bool reaches = against_ && branch_ == Branch::on_chain && node_head()->number >= against_->number;
    return reaches ? against_ : std::nullopt;
}

bool NodeStanding::receives_blocks(Instant now) const {
    const bool in_log = stored_ && node_ && node_->number <= stored_->number && branch_ != Branch::forked;
    return answers_ && !own_ && !in_log && node_moved_at_ && arrived_ && now < *arrived_ + control::quiet_span;
}

control::Standing NodeStanding::standing(Instant now) const {
    control::Standing out{branch() == Branch::forked ? node_head() : std::nullopt, offers_rival(now),
                          unstored_};
    if (own_) out.rewind = {*node_, own_->block};
    if (answers_ && departure_) out.left_since = departure_->since;
    if (const auto departure = proven_departure()) out.first_left = departure->first();
    out.abandoned = on_abandoned_branch();
    out.headless = !testifies_;
    out.seen = {own_ ? own_->block : node_.value_or(control::Head{}), arrived_, !node_moved_at_};
    return out;
}

void NodeStanding::fill(Instant now, report::Facts& facts) const {
    facts.head = node_head();
    if (branch() != Branch::unknown) facts.forked = peer_status::tristate(branch() == Branch::forked);
    facts.contains = contained();
    facts.offers_rival = peer_status::tristate(offers_rival(now));
    facts.unstored = peer_status::tristate(unstored_);
    facts.abandoned = on_abandoned_branch();
    facts.departed = answers_ && departure_;
    if (const auto departure = proven_departure()) {
        facts.left = stored_;
        facts.first_left = departure->first();
    }
    facts.follows_reorganisations = of_protocol_;
    facts.receives_blocks = receives_blocks(now);
    // As `behind`, it would count as a second node without gossip, and one deaf standby could depose a leader.
    if (!facts.compat_go && answers_ && !testifies_ && !obstacle_.empty())
        facts.continuation = peer_status::Continuation::cannot;
    // A node whose port fails can be neither stopped nor started. If that fault has reached all hosts, only the
    // last sequencer can continue the chain, and its commits are the only sign of that.
    if (facts.compat_go || !fit_offered_at_ || now >= *fit_offered_at_ + control::silence_limit) return;
    facts.continuation = peer_status::Continuation::ready;
    facts.node_seen = std::min(facts.node_seen.value_or(Duration::max()), now - *fit_offered_at_);
}

void NodeStanding::add_details(Instant now, report::Report& report) const {
    report.stored_head = reported_block(stored_);
    if (answers_ && !testifies_) report.node_blocker.text = obstacle_;
    report.head_age_ms = reported_age(now, node_moved_at_);
    report.stored_head_age_ms = reported_age(now, stored_moved_at_);
    report.watched_ms = reported_age(now, began_);
}

}  // namespace conductor::member
