// The chain's block time, from the timestamps of its blocks. Their arrival tells nothing: a sequencer that
// catches up builds many blocks a second. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace conductor::control {

/// A sequencer that has been active for so long has offered a block.
[[nodiscard]] constexpr Duration first_commit_due(std::optional<Duration> block_time) {
    return block_time.value_or(std::chrono::seconds{2}) + std::chrono::seconds{3};
}

class BlockTime {
public:
    // Timestamps are whole seconds, so a faster chain is measured between the first blocks of two seconds.
    void block_stored(std::uint64_t number, std::uint64_t timestamp_s) {
        const auto before = std::exchange(last_, {number, timestamp_s});
        if (number != before.number + 1 || timestamp_s < before.timestamp_s ||
            timestamp_s - before.timestamp_s > longest_s)
            return mark_.reset();
        if (timestamp_s == before.timestamp_s) return;
        const auto from = std::exchange(mark_, last_);
        if (!from) return;
        if (samples_ms_.size() == most_samples) samples_ms_.erase(samples_ms_.begin());
        samples_ms_.push_back(
            static_cast<std::int64_t>((timestamp_s - from->timestamp_s) * 1000 / (number - from->number)));
    }

    /// Empty until the timestamp has risen twice.
    [[nodiscard]] std::optional<std::chrono::milliseconds> median() const {
        if (samples_ms_.empty()) return std::nullopt;
        auto sorted = samples_ms_;
        std::ranges::sort(sorted);
        return std::chrono::milliseconds{sorted[sorted.size() / 2]};
    }

private:
    struct Stamp {
        std::uint64_t number{0};
        std::uint64_t timestamp_s{0};
    };
    static constexpr std::size_t most_samples = 15;
    static constexpr std::uint64_t longest_s = 3600;

    Stamp last_;
    std::optional<Stamp> mark_;  ///< the last block at which the timestamp rose
    std::vector<std::int64_t> samples_ms_;
};

}  // namespace conductor::control
