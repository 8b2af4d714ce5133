#include "core/conductor/control/ancestry.hpp"

#include <algorithm>

namespace conductor::control {

using peer_status::Tristate;

namespace {

// A node that went back for another reason confirms nothing. Neither does a report without the first dropped
// block, because that node may only be behind.
bool confirms(const peer_status::Status& status, const Head& first, const Head& replicated) {
    if (!status.left || !status.first_left) return false;
    if (status.left != replicated && status.left->number >= replicated.number) return false;  // before a reset
    const auto covers = [](const Head& bound, const Head& block) {
        return bound.hash == BlockHash{} && block.number <= bound.number;
    };
    return status.first_left == first || covers(first, *status.first_left) || covers(*status.first_left, first);
}

}  // namespace

// A node publishes every block that is acknowledged. So whatever is not on the stored chain would be a second
// block of its number, or the child of one.
Descent judge_commit(const Link& offered, const StoredChain& chain) {
    if (!chain.head) return Descent::on_chain;
    const auto number = offered.block.number;
    if (number <= chain.head->number)
        return chain.hash_at(number) == offered.block.hash ? Descent::on_chain : Descent::rival;
    // A node may seal the block that it had begun before a reset. It has the stored head by then, so asking it
    // would prove nothing.
    if (number != chain.head->number.next())
        return chain.gave_up({BlockNumber{number.value() - 1}, offered.parent}) ? Descent::rival
                                                                                : Descent::skips;
    return offered.parent == chain.head->hash ? Descent::on_chain : Descent::rival;
}

// The parent does not matter, because an override may have replaced the head. But another commit may have taken
// the block's number since the comparison.
bool may_supersede(const Head& block, const StoredChain& chain) {
    return !chain.head || block.number > chain.head->number || chain.hash_at(block.number) == block.hash;
}

bool is_linked(const Link& offered, const StoredChain& chain) {
    const auto knows = [&](const Head& block) {
        return chain.head &&
               ((block.number <= chain.head->number && chain.hash_at(block.number) == block.hash) ||
                chain.gave_up(block));
    };
    const auto number = offered.block.number.value();
    return number == 0 || knows({BlockNumber{number - 1}, offered.parent}) || knows(offered.block);
}

Holding holding_of(const BlockHash& hash, const Answer& node_block) {
    if (const auto* found = std::get_if<HeadIs>(&node_block))
        return found->head.hash == hash ? Holding::has : Holding::has_another;
    const auto kind = std::get<Failed>(node_block).kind;
    if (kind == FailureKind::not_found) return Holding::has_none;
    return kind == FailureKind::unsupported ? Holding::cannot_tell : Holding::silent;
}

// Blocks skip numbers after an override, and after another sequencer has run the chain for a while. Refusing
// them all would stop a node that an operator has started by hand under a paused leader. A node that lacks the
// number has pruned it, and that will not change. A silent one can be asked again at its next offer.
bool may_skip(Holding newest) {
    return newest != Holding::has_another && newest != Holding::silent;
}

bool has_block(const peer_status::Status& status, const Head& replicated) {
    return status.head == replicated || (status.head && status.contains == replicated);
}

bool may_lead(const peer_status::Status& status) {
    return status.forked != Tristate::yes && status.offers_rival != Tristate::yes;
}

bool any_node_has(const peer_status::View& peers, const Head& replicated, bool held_here) {
    return held_here || std::ranges::any_of(peers.rows, [&](const peer_status::PeerEntry& row) {
               return has_block(row.status, replicated);
           });
}

// One node may be wrong, for example about its parent chain, and published blocks must not depend on it. So it
// takes a second node, if the cluster has one, and more that have left than keep the head. Silence is no
// evidence. A node that merely lacks blocks counts for neither side. A member that cannot report evidence may
// also misread the reset, so the operator decides then.
//
// Late nodes still call a branch safe that the log has given up, and any number of them may be late. But L1 may
// really have the batches of that branch. Then every node derives it, so the way back takes all of them.
bool protocol_overrules(const peer_status::View& peers, const Head& first, const Head& replicated,
                        OwnNode own) {
    std::size_t nodes = own == OwnNode::none ? 0 : 1;
    bool way_back = own == OwnNode::left_for_abandoned;
    std::size_t left = own == OwnNode::left || way_back ? 1 : 0;
    std::size_t keep = own == OwnNode::keeps ? 1 : 0;
    for (const auto& row : peers.rows) {
        if (row.blind_to_reorganisations) return false;
        if (!row.witness) ++nodes;
        if (confirms(row.status, first, replicated)) {
            ++left;
            way_back = way_back || row.status.abandoned;
        }
        // On a running chain a report names an earlier replicated head.
        const auto& held = row.status.contains;
        if (has_block(row.status, replicated) || (held && held->number >= first.number)) ++keep;
    }
    if (way_back && left < nodes) return false;
    return left >= std::min<std::size_t>(nodes, 2) && left > keep;
}

// A node on another branch has published nothing that the log must take, with one exception: an override
// replaces the block that was being committed when the majority was lost. That block was never published, so no
// node has it. A start on it would fork the chain. A nonvoter can be overridden too. But it cannot be given
// leadership to store its blocks, so it counts only if it says that it has published them.
const peer_status::PeerEntry* member_ahead(const peer_status::View& peers, const Head& replicated,
                                           bool held_here) {
    const bool published = any_node_has(peers, replicated, held_here);
    const peer_status::PeerEntry* highest = nullptr;
    std::optional<BlockNumber> height;
    for (const auto& row : peers.rows) {
        const auto& status = row.status;
        if (!status.head || (!row.member.voter && status.unstored != Tristate::yes)) continue;
        const auto number = status.head->number;
        const bool ahead = status.forked == Tristate::yes
                               ? status.unstored == Tristate::yes && !published && number >= replicated.number
                               : number > replicated.number;
        if (!ahead || (height && (number < *height || (number == *height && highest->member.voter)))) continue;
        highest = &row;
        height = number;
    }
    return highest;
}

const peer_status::PeerEntry* member_with_unstored(const peer_status::View& peers, BlockNumber above,
                                                   BlockNumber up_to) {
    const peer_status::PeerEntry* highest = nullptr;
    for (const auto& row : peers.rows) {
        const auto& status = row.status;
        if (status.unstored != Tristate::yes || status.forked == Tristate::yes) continue;
        if (!status.head || status.head->number <= above || status.head->number > up_to) continue;
        highest = &row;
        above = status.head->number;
    }
    return highest;
}

}  // namespace conductor::control
