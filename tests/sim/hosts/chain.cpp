#include "chain.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/hex.hpp"
#include "tests/sim/cluster/block.hpp"

namespace conductor::sim::hosts {

Chain::Chain(const Schedule& schedule, std::uint64_t chain_id)
    : id{std::to_string(129 + chain_id)},
      schedule_{schedule},
      salt_{chain_id << 32U},
      genesis_{&add(BlockNumber{}, BlockHash{}, schedule.now())} {}

Block& Chain::add(BlockNumber number, const BlockHash& parent, Instant slot) {
    const auto timestamp_s =
        static_cast<std::uint64_t>((first_unix_time + slot.time_since_epoch()) / std::chrono::seconds{1});
    const Block block{*payload::envelope_from_ssz(make_block(number, parent, ++salt_, timestamp_s)), slot};
    return blocks_.emplace(block.hash, block).first->second;
}

const Block& Chain::add_child(const Block& parent, Instant slot) {
    auto& block = add(parent.number.next(), parent.hash, slot);
    block.orphaned = parent.orphaned;
    block.unnoticed = parent.unnoticed;
    block.invalid = std::exchange(spoils_next_block, false);
    return block;
}

const Block& Chain::build_on(const Block& parent) {
    return add_child(parent, schedule_.now());
}

const Block& Chain::rebuild_on(const Block& parent) {
    return add_child(parent, std::min(schedule_.now(), parent.built + slot_time.value_or(block_time)));
}

void Chain::orphan(const Block& block, bool unnoticed) {
    ledger.dropped_by_l1(to_hex(block.hash));
    for (auto& [hash, other] : blocks_) {
        const Block* ancestor = &other;
        while (ancestor->number > block.number) ancestor = find(ancestor->parent);
        if (ancestor != &block) continue;
        // The ledger cannot follow a branch through a block that was only stored.
        if (!other.published) ledger.dropped_by_l1(to_hex(hash));
        other.orphaned = true;
        other.unnoticed = unnoticed;
    }
}

const Block* Chain::find(const BlockHash& hash) const {
    const auto found = blocks_.find(hash);
    return found == blocks_.end() ? nullptr : &found->second;
}

const Block* Chain::find(const std::string& hex) const {
    const auto bytes = from_hex(hex);
    BlockHash hash;
    if (!bytes || bytes->size() != hash.bytes.size()) return nullptr;
    std::ranges::copy(*bytes, hash.bytes.begin());
    return find(hash);
}

void Chain::publish(const std::string& node, const Block& block) {
    blocks_.at(block.hash).published = true;
    const auto gap = schedule_.now() - std::exchange(published_at_, schedule_.now());
    const bool on_time = gap <= slot_time.value_or(block_time) + std::chrono::milliseconds{500};
    on_time_since_ = on_time ? std::min(on_time_since_, published_at_) : Instant::max();
    if (on_time && false_alarm_.empty()) false_alarm_ = alarm_;
    alarm_.clear();
    last_published_ = &block;
    sequencer_works(node);
    ledger.published({node, block.number.value(), to_hex(block.hash), to_hex(block.parent)});
}

void Chain::called_stopped(Instant asked_at, const std::string& words) {
    if (asked_at > on_time_since_) alarm_ = words;
}

void Chain::reaches_users(const Block& block) {
    if (!fits(block, false)) return;
    const auto now = gossip_arrived_at = schedule_.now();
    if (block.number <= audience.highest) {
        if (!missed_.contains(&block)) ++audience.replaced;
        return;
    }
    const auto missed_before = missed_.size();
    for (const auto* below = find(block.parent); below->number > audience.highest; below = find(below->parent))
        if (!below->published) missed_.insert(below);
    const bool has_gap = missed_.size() > missed_before;
    // Only the engine's peers have such a block. op-node asks them two block times after its head has last
    // moved, and then at that interval.
    const auto before = audience.last_block_at;
    const auto period = 2 * slot_time.value_or(block_time);
    auto at = std::max(now, before);
    if (has_gap && now > before) at = before + ((now - before) / period + 1) * period;
    audience = {at, std::max(audience.longest_gap, at - before), at - block.built, block.number,
                audience.replaced};
}

unsigned Chain::unpublished() const {
    return static_cast<unsigned>(
        std::ranges::count_if(missed_, [](const Block* block) { return !block->published && !block->doomed; }));
}

void Chain::status_arrived(const std::string& speaker, const std::string& listener) {
    for (auto& [member, told] : told_)
        if (told.contains(speaker)) told.insert(listener);
}

void Chain::sequencer_works(const std::string& member) {
    for (const auto& [overridden, told] : told_)
        if (!told.contains(member)) ledger.risk_accepted(test::Risk::override_unseen);
}

}  // namespace conductor::sim::hosts
