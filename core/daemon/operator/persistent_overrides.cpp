#include "core/daemon/operator/persistent_overrides.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <thread>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr const char* override_name{"override"};
constexpr const char* ended_name{"override-ended"};
constexpr const char* pause_name{"paused"};
constexpr const char* by_hand_name{"started-by-hand"};
constexpr std::chrono::milliseconds writer_poll{1};
/// The file may contain any time, and the timer must not overflow.
constexpr std::chrono::hours longest_wait{24 * 366};

OverrideRecord::Wall wall_now() {
    return std::chrono::floor<std::chrono::milliseconds>(wall_clock());
}

/// Zero if the record has no start time or the clock has been set back.
std::chrono::seconds age_of(const OverrideRecord& record) {
    if (!record.since) return {};
    return std::max(std::chrono::floor<std::chrono::seconds>(wall_now() - *record.since),
                    std::chrono::seconds{0});
}

/// The remaining time. It never exceeds the requested duration, even if the clock has been set back.
std::chrono::milliseconds time_left(const OverrideRecord& record) {
    if (!record.until) return std::chrono::milliseconds::max();
    const auto left = *record.until - wall_now();
    return record.since ? std::min(left, *record.until - *record.since) : left;
}

void wait_for_writer(boost::asio::io_context& core, const std::shared_ptr<OverrideWriter>& writer,
                     const char* name, Instant deadline, const std::function<void()>& done) {
    if (writer->idle()) return done();
    if (now() >= deadline) {
        logging::error("the disk is slow, the operator's setting is in force but not saved yet",
                       {{"order", name}, {"event", "order_not_kept"}});
        return done();
    }
    const auto timer = std::make_shared<boost::asio::steady_timer>(core, writer_poll);
    timer->async_wait([&core, timer, writer, name, deadline, done](const auto&) {
        wait_for_writer(core, writer, name, deadline, done);
    });
}

}  // namespace

SavedOverrides read_overrides(storage::FileSystem& files, const std::string& directory) {
    return {find_record(files, directory, override_name), find_record(files, directory, pause_name),
            find_record(files, directory, by_hand_name).has_value(),
            find_record(files, directory, ended_name).has_value()};
}

PersistentOverrides::PersistentOverrides(boost::asio::io_context& core, control::ControlOperator& next,
                                         storage::FileSystem& files, std::string directory,
                                         KeepPause keep_pause, std::chrono::milliseconds reminder)
    : core_{core},
      next_{next},
      keep_pause_{keep_pause},
      reminder_{reminder},
      timer_{std::make_shared<boost::asio::steady_timer>(core)},
      writer_{std::make_shared<OverrideWriter>(files, std::move(directory))} {}

PersistentOverrides::~PersistentOverrides() {
    const auto deadline = now() + override_time_limit;
    while (!writer_->idle() && now() < deadline) std::this_thread::sleep_for(writer_poll);
}

control::OperatorDone PersistentOverrides::after_write(control::OperatorDone done, const char* name,
                                                       Duration limit) {
    return [this, done = std::move(done), name, deadline = now() + limit](const std::string& error) {
        wait_for_writer(core_, writer_, name, deadline, [done, error] { done(error); });
    };
}

void PersistentOverrides::pause(std::string by, control::OperatorDone done) {
    const std::lock_guard lock{mutex_};
    if (keep_pause_ == KeepPause::no) return next_.pause(std::move(by), std::move(done));
    writer_->store(pause_name, OverrideRecord{wall_now(), std::nullopt, by});
    ++pauses_under_way_;
    next_.pause(std::move(by), [this, respond = after_write(std::move(done), pause_name, pause_time_limit)](
                                   const std::string& error) {
        --pauses_under_way_;
        respond(error);
    });
}

void PersistentOverrides::resume(control::OperatorDone done) {
    next_.resume([this, done = std::move(done)](const std::string& error) {
        const std::lock_guard lock{mutex_};
        if (error.empty()) set_override_ended(false);
        // The file stays if the resume failed. It also stays if a pause is still unanswered: the control loop
        // responds in order, so that pause follows this resume.
        if (!error.empty() || pauses_under_way_ != 0) return done(error);
        writer_->store(pause_name, std::nullopt);
        after_write(done, "resumed", pause_time_limit)({});
    });
}

void PersistentOverrides::save_started_by_hand(bool started) {
    writer_->store(by_hand_name,
                   started ? std::optional{OverrideRecord{wall_now(), std::nullopt, {}}} : std::nullopt);
}

void PersistentOverrides::set_override_ended(bool ended) {
    if (override_ended_.exchange(ended) == ended) return;
    writer_->store(ended_name,
                   ended ? std::optional{OverrideRecord{wall_now(), std::nullopt, {}}} : std::nullopt);
}

void PersistentOverrides::override_leader(control::LeaderOverride request, control::OperatorDone done) {
    const std::lock_guard lock{mutex_};
    OverrideRecord record{wall_now(), std::nullopt, request.by};
    if (request.lasts) record.until = *record.since + *request.lasts;
    set_override(std::move(request), std::move(record), std::move(done));
}

void PersistentOverrides::set_override(control::LeaderOverride request, OverrideRecord record,
                                       control::OperatorDone done) {
    changed_here_ = true;
    if (request.on || active_) set_override_ended(!request.on);
    writer_->store(override_name, request.on ? std::optional{record} : std::nullopt);
    activate(request.on ? std::optional{std::move(record)} : std::nullopt);
    next_.override_leader(std::move(request), after_write(std::move(done), override_name, override_time_limit));
}

// ---- reminder and expiry of an override ---------------------------------------------------------------------

void PersistentOverrides::activate(std::optional<OverrideRecord> record) {
    ++changes_;
    active_.reset();
    if (record) {
        const auto left = time_left(*record);
        const auto began = now();
        active_ = ActiveOverride{std::move(*record), {}, began + reminder_};
        if (active_->record.until)
            active_->ends = began + std::min<std::chrono::milliseconds>(left, longest_wait);
    }
    boost::asio::post(core_, [this, alive = std::weak_ptr{timer_}] {
        if (alive.lock()) check_timer();
    });
}

void PersistentOverrides::check_timer() {
    const std::lock_guard lock{mutex_};
    timer_->cancel();
    if (!active_) return;
    const auto at = now();
    if (active_->ends && *active_->ends <= at) return expire();
    if (active_->remind <= at) {
        log_reminder(at);
        active_->remind = at + reminder_;
    }
    const auto next = active_->ends ? std::min(*active_->ends, active_->remind) : active_->remind;
    timer_->expires_after(next - at);
    timer_->async_wait([this, alive = std::weak_ptr{timer_}](const auto& error) {
        if (!error && alive.lock()) check_timer();
    });
}

void PersistentOverrides::log_reminder(Instant at) const {
    constexpr const char* message{"leadership is still overridden by an operator"};
    const auto& record = active_->record;
    const logging::Field age{"for", age_of(record)};
    if (active_->ends) {
        const auto left = std::chrono::ceil<std::chrono::seconds>(*active_->ends - at);
        logging::warn(message, {age, {"by", record.by}, {"ends_in", left}, {"event", "override_stands"}});
    } else {
        logging::warn(message, {age, {"by", record.by}, {"event", "override_stands"}});
    }
}

void PersistentOverrides::expire() {
    logging::warn(
        "leadership override has expired",
        {{"for", age_of(active_->record)}, {"by", active_->record.by}, {"event", "override_ran_out"}});
    set_override_ended(true);
    if (!before_expiry_) return set_override({}, {}, [](const std::string&) {});
    active_.reset();
    const auto clear = [this, expired = changes_] {
        const std::lock_guard lock{mutex_};
        if (changes_ == expired) set_override({}, {}, [](const std::string&) {});
    };
    boost::asio::post(core_, [this, clear, alive = std::weak_ptr{timer_}] {
        if (alive.lock()) before_expiry_(clear);
    });
}

void PersistentOverrides::restore(const SavedOverrides& saved) {
    const std::lock_guard lock{mutex_};
    if (saved.paused && keep_pause_ == KeepPause::yes) {
        logging::warn("still paused by an operator, from before the restart",
                      {{"for", age_of(*saved.paused)}, {"by", saved.paused->by}, {"event", "pause_stands"}});
        next_.pause(saved.paused->by, [](const std::string&) {});
    }
    if (!changed_here_ && saved.override_ended) override_ended_ = true;
    if (changed_here_ || restored_ == saved.overridden) return;
    restored_ = saved.overridden;
    if (!saved.overridden) {
        activate(std::nullopt);
        return next_.override_leader({}, [](const std::string&) {});
    }
    // An override that expired while the process was down is removed without taking effect.
    const auto left = time_left(*saved.overridden);
    if (left <= std::chrono::milliseconds{0}) {
        active_ = ActiveOverride{*saved.overridden, {}, {}};
        return expire();
    }
    activate(saved.overridden);
    log_reminder(now());
    control::LeaderOverride request{true, std::nullopt, saved.overridden->by};
    if (saved.overridden->until) request.lasts = std::chrono::ceil<std::chrono::seconds>(left);
    next_.override_leader(std::move(request), [](const std::string&) {});
}

}  // namespace conductor::daemon
