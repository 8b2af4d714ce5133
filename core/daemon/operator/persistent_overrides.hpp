// What an operator has ordered and a restart must not forget: the override (conductor.md 3.4.8), and a pause
// where `paused.persist` says so. Each is a small file beside the log, written on a thread of its own: an order
// is in force at once, and acknowledged when its mark is on disk too, or when the disk has had its time. Orders
// are carried out even if they cannot be kept: an override is for bad days, and a pause waits for no disk
// (P-30). An override that stands is called to mind once a minute, and clears itself where it was given a time
// to live, restarts included (P-43).
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <functional>
#include <utility>
#include "core/base/clock.hpp"
#include "core/control/interfaces.hpp"
#include "core/daemon/operator/override_record.hpp"
#include "core/raft/storage/file.hpp"

namespace conductor::daemon {

struct SavedOverrides {
    std::optional<OverrideRecord> overridden;
    std::optional<OverrideRecord> paused;
    bool started_by_hand{false};
};
/// What stood when the process ended last; nothing where there is no such directory.
[[nodiscard]] SavedOverrides read_overrides(storage::FileSystem& files, const std::string& directory);

enum class KeepPause : std::uint8_t { no, yes };

/// Called on any thread, waits for nothing; `done` comes on core.
class PersistentOverrides final : public control::ControlOperator {
public:
    /// How long an acknowledgement waits for the disk: of a pause and a resume, and of the override.
    static constexpr std::chrono::milliseconds pause_time_limit{40};
    static constexpr std::chrono::milliseconds override_time_limit{1000};

    /// `core`, `next` and `files` outlive this object. `directory` is the member's own. Every `reminder` a line
    /// says that an override stands.
    PersistentOverrides(boost::asio::io_context& core, control::ControlOperator& next,
                        storage::FileSystem& files, std::string directory, KeepPause keep_pause,
                        std::chrono::milliseconds reminder = std::chrono::minutes{1});
    /// Waits for the disk as long as for an override; a thread that hangs in it is left behind. On core.
    ~PersistentOverrides() override;
    PersistentOverrides(const PersistentOverrides&) = delete;
    PersistentOverrides& operator=(const PersistentOverrides&) = delete;

    /// What stood when the process ended last holds again, for the rest of its time. Once more when the
    /// directory is ours: who held it until then may have been told otherwise.
    void take_up(const SavedOverrides& before);
    void save_started_by_hand(bool started);
    /// When an override expires, `hook` runs on the core thread. The override ends when `hook` calls its
    /// argument, unless an operator has changed the override meanwhile. Set it before take_up().
    using ExpiryHook = std::function<void(const std::function<void()>&)>;
    void before_expiry(ExpiryHook hook) { before_expiry_ = std::move(hook); }

    void pause(std::string by, control::OperatorDone done) override;
    void resume(control::OperatorDone done) override;
    void override_leader(control::LeaderOverride order, control::OperatorDone done) override;
    void waive_peer_check(control::OperatorDone done) override { next_.waive_peer_check(std::move(done)); }
    void stop(control::OperatorDone done) override { next_.stop(std::move(done)); }

private:
    /// Wraps `done` so that it also waits for the writer, for at most `limit` from now.
    [[nodiscard]] control::OperatorDone after_write(control::OperatorDone done, const char* name,
                                                    Duration limit);

    struct ActiveOverride {
        OverrideRecord mark;
        std::optional<Instant> ends;
        Instant remind{};
    };
    // Under the mutex, but for look().
    void give(control::LeaderOverride order, OverrideRecord mark, control::OperatorDone done);
    void stand(std::optional<OverrideRecord> mark);
    void look();
    void call_to_mind(Instant at) const;
    void run_out();

    boost::asio::io_context& core_;
    control::ControlOperator& next_;
    const KeepPause keep_pause_;
    const std::chrono::milliseconds reminder_;
    std::shared_ptr<boost::asio::steady_timer> timer_;  // touched on core; gone with this object
    std::shared_ptr<OverrideWriter> writer_;
    ExpiryHook before_expiry_;
    std::mutex mutex_;                        // two operators at once must leave the files as one of them says
    std::atomic<int> pauses_under_way_{0};    ///< kept, and not yet answered by control
    std::optional<ActiveOverride> active_;    ///< the override that holds
    std::optional<OverrideRecord> taken_up_;  ///< the override that was found on disk
    bool ordered_here_{false};                ///< what is on disk is ours
    std::uint64_t changes_{0};                ///< how often the override has been set or cleared
};

}  // namespace conductor::daemon
