#include "core/daemon/operator/persistent_overrides.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <thread>

#include "core/runtime/clock.hpp"
#include "core/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr const char* override_name{"override"};
constexpr const char* pause_name{"paused"};
constexpr const char* by_hand_name{"started-by-hand"};
constexpr std::chrono::milliseconds writer_poll{1};
/// A mark may say anything; a timer must not overflow.
constexpr std::chrono::hours longest_wait{24 * 366};

OverrideRecord::Wall wall_now() {
    return std::chrono::floor<std::chrono::milliseconds>(wall_clock());
}

/// Since when, in whole seconds; nothing where the mark does not say, or the clock has been set back.
std::chrono::seconds age_of(const OverrideRecord& mark) {
    if (!mark.since) return {};
    return std::max(std::chrono::floor<std::chrono::seconds>(wall_now() - *mark.since),
                    std::chrono::seconds{0});
}

/// What is left of its time. A clock that was set back does not prolong it beyond what was asked for.
std::chrono::milliseconds left_of(const OverrideRecord& mark) {
    if (!mark.until) return std::chrono::milliseconds::max();
    const auto left = *mark.until - wall_now();
    return mark.since ? std::min(left, *mark.until - *mark.since) : left;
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
    return {find_mark(files, directory, override_name), find_mark(files, directory, pause_name),
            find_mark(files, directory, by_hand_name).has_value()};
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

void PersistentOverrides::override_leader(control::LeaderOverride order, control::OperatorDone done) {
    const std::lock_guard lock{mutex_};
    OverrideRecord mark{wall_now(), std::nullopt, order.by};
    if (order.lasts) mark.until = *mark.since + *order.lasts;
    give(std::move(order), std::move(mark), std::move(done));
}

void PersistentOverrides::give(control::LeaderOverride order, OverrideRecord mark, control::OperatorDone done) {
    ordered_here_ = true;
    writer_->store(override_name, order.on ? std::optional{mark} : std::nullopt);
    stand(order.on ? std::optional{std::move(mark)} : std::nullopt);
    next_.override_leader(std::move(order), after_write(std::move(done), override_name, override_time_limit));
}

// ---- an override that stands: it is called to mind, and may run out (P-43) ---------------------------------

void PersistentOverrides::stand(std::optional<OverrideRecord> mark) {
    ++changes_;
    active_.reset();
    if (mark) {
        const auto left = left_of(*mark);
        const auto began = now();
        active_ = ActiveOverride{std::move(*mark), {}, began + reminder_};
        if (active_->mark.until)
            active_->ends = began + std::min<std::chrono::milliseconds>(left, longest_wait);
    }
    boost::asio::post(core_, [this, alive = std::weak_ptr{timer_}] {
        if (alive.lock()) look();
    });
}

void PersistentOverrides::look() {
    const std::lock_guard lock{mutex_};
    timer_->cancel();
    if (!active_) return;
    const auto at = now();
    if (active_->ends && *active_->ends <= at) return run_out();
    if (active_->remind <= at) {
        call_to_mind(at);
        active_->remind = at + reminder_;
    }
    const auto next = active_->ends ? std::min(*active_->ends, active_->remind) : active_->remind;
    timer_->expires_after(next - at);
    timer_->async_wait([this, alive = std::weak_ptr{timer_}](const auto& error) {
        if (!error && alive.lock()) look();
    });
}

void PersistentOverrides::call_to_mind(Instant at) const {
    constexpr const char* message{"leadership is still overridden by an operator"};
    const auto& mark = active_->mark;
    const logging::Field age{"for", age_of(mark)};
    if (active_->ends) {
        const auto left = std::chrono::ceil<std::chrono::seconds>(*active_->ends - at);
        logging::warn(message, {age, {"by", mark.by}, {"ends_in", left}, {"event", "override_stands"}});
    } else {
        logging::warn(message, {age, {"by", mark.by}, {"event", "override_stands"}});
    }
}

void PersistentOverrides::run_out() {
    logging::warn("override of leadership has run out",
                  {{"for", age_of(active_->mark)}, {"by", active_->mark.by}, {"event", "override_ran_out"}});
    if (!before_expiry_) return give({}, {}, [](const std::string&) {});
    active_.reset();
    const auto clear = [this, expired = changes_] {
        const std::lock_guard lock{mutex_};
        if (changes_ == expired) give({}, {}, [](const std::string&) {});
    };
    boost::asio::post(core_, [this, clear, alive = std::weak_ptr{timer_}] {
        if (alive.lock()) before_expiry_(clear);
    });
}

void PersistentOverrides::take_up(const SavedOverrides& before) {
    const std::lock_guard lock{mutex_};
    if (before.paused && keep_pause_ == KeepPause::yes) {
        logging::warn("still paused by an operator, from before the restart",
                      {{"for", age_of(*before.paused)}, {"by", before.paused->by}, {"event", "pause_stands"}});
        next_.pause(before.paused->by, [](const std::string&) {});
    }
    if (ordered_here_ || taken_up_ == before.overridden) return;
    taken_up_ = before.overridden;
    if (!before.overridden) {
        stand(std::nullopt);
        return next_.override_leader({}, [](const std::string&) {});
    }
    // Run out while nobody was here: the mark goes, and nobody is told of an override that he never saw.
    const auto left = left_of(*before.overridden);
    if (left <= std::chrono::milliseconds{0}) {
        active_ = ActiveOverride{*before.overridden, {}, {}};
        return run_out();
    }
    stand(before.overridden);
    call_to_mind(now());
    control::LeaderOverride order{true, std::nullopt, before.overridden->by};
    if (before.overridden->until) order.lasts = std::chrono::ceil<std::chrono::seconds>(left);
    next_.override_leader(std::move(order), [](const std::string&) {});
}

}  // namespace conductor::daemon
