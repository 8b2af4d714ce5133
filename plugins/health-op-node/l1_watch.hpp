// Judges a node's view of L1 from its sync status. A node with any of these faults still imports blocks, so it
// is only degraded: it may lead if no better member can.
#pragma once

#include <algorithm>
#include <conductor/cpp/health_check.hpp>
#include <optional>
#include <string>
#include <utility>

namespace op_node {

constexpr std::int64_t second_ns = 1'000'000'000;
// Ten slots of Ethereum. op-node builds on an old L1 block for another half hour, so the node may still lead.
constexpr std::uint64_t l1_silence_s = 120;
// op-node polls L1 every 12 s, so its L1 head may trail the origin of a new block for that long.
constexpr std::uint64_t l1_lag_s = 30;

/// For how long a block number has not changed, on the steady clock.
class Standstill {
public:
    std::uint64_t seconds(std::uint64_t number, std::uint64_t now_ns) {
        if (std::exchange(number_, number) != number) since_ns_ = now_ns;
        return (now_ns - since_ns_) / second_ns;
    }

private:
    std::optional<std::uint64_t> number_;
    std::uint64_t since_ns_{0};
};

class L1Watch {
public:
    /// `conductorctl status` recognises the words "no L1 block" in the details.
    conductor::Finding judge(const conductor::Json& status, std::uint64_t now_ns) {
        using conductor::Finding;
        using std::to_string;
        const auto number = [&](const char* at) {
            return status.kind(at) == CONDUCTOR_JSON_NUMBER ? std::optional{status.natural(at)} : std::nullopt;
        };
        const auto head = number("/head_l1/number");
        const auto origin = number("/unsafe_l2/l1origin/number").value_or(0);
        has_had_head_ = has_had_head_ || head > 0U;
        const auto silent_s = head ? head_.seconds(*head, now_ns) : 0;
        // The node could not build the next block. Timestamps would not show that on a development L1.
        const bool lacks_origin = head && has_had_head_ && *head < origin;
        const auto unchanged_s = lag_.seconds(lacks_origin ? 1 : 0, now_ns);

        // op-batcher waits for a leader that does not derive. Only the highest blocks count, because a node
        // that resets again and again keeps moving below them, and shows zero. During a long batch only the
        // pending block rises. The safe head tells nothing, because batches may be rare.
        derived_ = std::max(derived_, number("/current_l1/number").value_or(0));
        pending_ = std::max(pending_, number("/pending_safe_l2/number").value_or(0));
        const auto underived_s = derivation_.seconds(derived_ + pending_, now_ns);

        if (silent_s > l1_silence_s)
            return Finding::degraded("l1.silent", "the node has seen no L1 block after " +
                                                      to_string(head.value_or(0)) + " for " +
                                                      to_string(silent_s) + " s");
        if (lacks_origin && unchanged_s >= l1_lag_s)
            return Finding::degraded("l1.behind", "the node has no L1 block after " + to_string(*head) +
                                                      ", but its newest block builds on " + to_string(origin) +
                                                      ", so its L1 node lags");
        // Some nodes never report what they derive.
        if (derived_ > 0 && underived_s > l1_silence_s)
            return Finding::degraded("l1.underived", "the node has derived from no L1 block after " +
                                                         to_string(derived_) + " for " +
                                                         to_string(underived_s) + " s");
        return Finding::healthy();
    }

private:
    Standstill head_, lag_, derivation_;
    bool has_had_head_{false};
    std::uint64_t derived_{0};  ///< the highest `current_l1`
    std::uint64_t pending_{0};  ///< the highest `pending_safe_l2`
};

}  // namespace op_node
