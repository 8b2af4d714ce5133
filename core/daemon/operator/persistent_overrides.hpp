// Keeps the leadership override, and with `paused.persist` the pause, across restarts. Both take effect at
// once, even if the disk fails, because they are needed in emergencies. The RPC call returns when the file is
// on disk, or after a time limit. An active override is logged once a minute. An override with a duration
// expires, also across restarts.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/interfaces.hpp"
#include "core/daemon/operator/override_record.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/raft/storage/file.hpp"

namespace conductor::daemon {

struct SavedOverrides {
    std::optional<OverrideRecord> overridden;
    std::optional<OverrideRecord> paused;
    bool started_by_hand{false};
    bool override_ended{false};
};
/// The settings that the previous process saved; none if the directory does not exist.
[[nodiscard]] SavedOverrides read_overrides(storage::FileSystem& files, const std::string& directory);

enum class KeepPause : std::uint8_t { no, yes };

/// Any thread; never blocks. `done` runs on the core thread.
class PersistentOverrides final : public control::ControlOperator {
public:
    /// How long a response waits for the disk. The first limit also applies to a resume.
    static constexpr std::chrono::milliseconds pause_time_limit{40};
    static constexpr std::chrono::milliseconds override_time_limit{1000};

    /// `core`, `next` and `files` outlive this object. `directory` is the member's data directory. An active
    /// override is logged every `reminder`.
    PersistentOverrides(boost::asio::io_context& core, control::ControlOperator& next,
                        storage::FileSystem& files, std::string directory, KeepPause keep_pause,
                        std::chrono::milliseconds reminder = std::chrono::minutes{1});
    /// Waits for the disk for at most `override_time_limit`. Core thread.
    ~PersistentOverrides() override;
    PersistentOverrides(const PersistentOverrides&) = delete;
    PersistentOverrides& operator=(const PersistentOverrides&) = delete;

    /// Restores the saved settings for their remaining time. Call it again after taking the directory lock,
    /// because the previous owner may have changed them.
    void restore(const SavedOverrides& saved);
    /// Saves whether the running sequencer was started by hand and not by this conductor.
    void save_started_by_hand(bool started);
    /// True from the end of an override until the next resume, also across restarts.
    [[nodiscard]] bool override_ended() const { return override_ended_.load(); }
    /// When an override expires, `hook` runs on the core thread. The override ends when `hook` calls its
    /// argument, unless an operator has changed the override meanwhile. Set it before restore().
    using ExpiryHook = std::function<void(const std::function<void()>&)>;
    void before_expiry(ExpiryHook hook) { before_expiry_ = std::move(hook); }

    void pause(std::string by, control::OperatorDone done) override;
    void resume(control::OperatorDone done) override;
    void override_leader(control::LeaderOverride request, control::OperatorDone done) override;
    void waive_peer_check(control::OperatorDone done) override { next_.waive_peer_check(std::move(done)); }
    void stop(control::OperatorDone done) override { next_.stop(std::move(done)); }

private:
    /// Wraps `done` so that it also waits for the writer, for at most `limit` from now.
    [[nodiscard]] control::OperatorDone after_write(control::OperatorDone done, const char* name,
                                                    Duration limit);

    struct ActiveOverride {
        OverrideRecord record;
        std::optional<Instant> ends;
        Instant remind{};
    };
    // The caller holds the mutex, except for check_timer(), which takes it.
    void set_override(control::LeaderOverride request, OverrideRecord record, control::OperatorDone done);
    void activate(std::optional<OverrideRecord> record);
    void check_timer();
    void log_reminder(Instant at) const;
    void expire();
    void set_override_ended(bool ended);

    boost::asio::io_context& core_;
    control::ControlOperator& next_;
    const KeepPause keep_pause_;
    const std::chrono::milliseconds reminder_;
    std::shared_ptr<boost::asio::steady_timer>
        timer_;  // core thread; also tells handlers that this object exists
    std::shared_ptr<OverrideWriter> writer_;
    ExpiryHook before_expiry_;
    std::mutex mutex_;                      // keeps files and control loop in the same order
    std::atomic<int> pauses_under_way_{0};  ///< saved, but not yet confirmed by the control loop
    std::atomic<bool> override_ended_{false};
    std::optional<ActiveOverride> active_;
    std::optional<OverrideRecord> restored_;  ///< the override that was found on disk
    bool changed_here_{false};                ///< this process has changed the override
    std::uint64_t changes_{0};                ///< how often the override has been set or cleared
};

}  // namespace conductor::daemon
