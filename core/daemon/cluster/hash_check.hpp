// `commit.check-hash=async`: verifies each stored payload's block hash on a separate thread after its commit
// was answered, and logs a mismatch. Hashing pauses while another commit is in progress. If the queue is full,
// a payload is skipped and counted. A commit is never rejected or delayed. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <thread>

#include "core/conductor/control/interfaces.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/runtime/log_rate_limiter.hpp"

namespace conductor::daemon {

class HashCheck final : public control::Committer {
public:
    struct Stats {
        std::uint64_t right{0};
        std::uint64_t not_checked{0};  ///< with unknown keys, or skipped
        std::uint64_t wrong{0};
        std::string error;  ///< of the last payload that was hashed
    };

    /// Forwards every commit to `next`, which must answer all of them before this object is destroyed.
    explicit HashCheck(control::Committer& next);
    ~HashCheck() override;

    void commit(payload::Envelope envelope, std::string caller, control::CommitDone done) override;
    /// For a payload that another member has stored. Does nothing if it was the last one to be checked.
    void check_stored(const payload::Envelope& envelope);
    [[nodiscard]] Stats stats() const;

private:
    static constexpr std::size_t queue_limit = 8;  // payloads; each keeps its bytes alive
    /// After a commit, the response and the slowest follower's copy are still being sent.
    static constexpr std::chrono::milliseconds quiet_time{10};

    void enqueue(const payload::Envelope& envelope);
    void wait_for_quiet();
    void work();
    void check(const payload::Envelope& envelope);

    control::Committer& next_;
    mutable std::mutex mutex_;  // guards the next four members; never held while hashing
    std::condition_variable changed_;
    std::deque<payload::Envelope> queue_;
    Stats stats_;
    BlockHash last_queued_;
    std::atomic<std::size_t> in_flight_{0};
    std::atomic<Instant> last_answer_{Instant{}};
    std::atomic<bool> stopping_{false};
    LogRateLimiter log_limiter_;
    std::uint64_t unlogged_{0};  // mismatches since the last log line
    std::thread thread_;
};

}  // namespace conductor::daemon
