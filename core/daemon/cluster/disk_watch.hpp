// Notices a slow disk by the writes that Raft makes anyway. Core thread.
#pragma once

#include <algorithm>

#include "core/conductor/report/report.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::daemon {

class DiskWatch {
public:
    /// A vote takes two flushes and a round trip, and must fit into that timeout
    /// (docs/limits.md#slow-disks-and-long-links).
    explicit DiskWatch(Duration heartbeat_timeout) : bound_{heartbeat_timeout * 2 / 5} {}

    /// A slow flush counts up and a quick one down, so that a single one neither begins the state nor ends it.
    void flushed(Instant now, Duration took) {
        constexpr int lasting = 5;
        score_ = std::clamp(score_ + (took > bound_ ? 1 : -1), 0, lasting);
        slow_ = score_ == lasting || (slow_ && score_ > 0);
        if (took > bound_) last_slow_ = took;
        flushed_at_ = now;
    }
    void set_free_bytes(std::optional<std::uint64_t> bytes) { free_bytes_ = bytes; }

    /// Without writes nothing would show that the disk has recovered, so the state then expires.
    [[nodiscard]] report::Disk state(Instant now) const {
        if (!slow_ || now > flushed_at_ + std::chrono::minutes{1}) return {free_bytes_};
        return {free_bytes_, last_slow_ / std::chrono::milliseconds{1}};
    }

private:
    Duration bound_;
    std::optional<std::uint64_t> free_bytes_;
    int score_{0};
    bool slow_{false};
    Duration last_slow_{};
    Instant flushed_at_{};
};

}  // namespace conductor::daemon
