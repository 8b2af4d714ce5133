#include "core/daemon/operator/persistent_overrides.hpp"

#include <boost/asio/post.hpp>
#include <optional>
#include <thread>
#include <utility>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr const char* override_name{"override"};
constexpr const char* ended_name{"override-ended"};
constexpr const char* pause_name{"paused"};
constexpr const char* by_hand_name{"started-by-hand"};
constexpr const char* seen_name{"overrides-seen"};
constexpr const char* unstored_name{"unstored-blocks"};
constexpr const char* history_name{"history"};
constexpr std::chrono::milliseconds writer_poll{1};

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
    const auto record = [&](const char* name) -> std::optional<OverrideRecord> {
        const auto text = find_setting(files, directory, name);
        return text ? std::optional{parse_record(*text)} : std::nullopt;
    };
    return {{record(override_name), record(pause_name), record(ended_name)},
            record(by_hand_name).has_value(),
            peer_status::read_seen_overrides(find_setting(files, directory, seen_name).value_or("")),
            record(unstored_name).has_value()};
}

std::string read_history(storage::FileSystem& files, const std::string& directory) {
    return find_setting(files, directory, history_name).value_or("");
}

PersistentOverrides::PersistentOverrides(Dependencies deps, control::OrderSettings settings)
    : deps_{std::move(deps)},
      keep_pause_{settings.keep_pause},
      orders_{settings},
      timer_{std::make_shared<boost::asio::steady_timer>(deps_.core)},
      writer_{std::make_shared<OverrideWriter>(deps_.files, deps_.directory)} {}

PersistentOverrides::~PersistentOverrides() {
    const auto deadline = now() + override_time_limit;
    while (!writer_->idle() && now() < deadline) std::this_thread::sleep_for(writer_poll);
}

void PersistentOverrides::restore(const control::SavedOrders& saved) {
    carry_out(orders_.restore(deps_.facts(), saved));
}

void PersistentOverrides::open() {
    carry_out(orders_.open(deps_.facts()));
}

void PersistentOverrides::save_started_by_hand(bool started) {
    const OverrideRecord record{std::chrono::floor<std::chrono::milliseconds>(wall_clock())};
    writer_->store(by_hand_name, started ? std::optional{to_text(record)} : std::nullopt);
}

void PersistentOverrides::save_seen_overrides(const std::vector<peer_status::SeenOverride>& seen) {
    writer_->store(seen_name, peer_status::seen_overrides_json(seen) + "\n");
}

void PersistentOverrides::save_history(std::string text) {
    writer_->store(history_name, std::move(text));
}

void PersistentOverrides::save_unstored(bool unstored) {
    writer_->store(unstored_name, unstored ? std::optional{std::string{}} : std::nullopt);
}

// ---- requests -----------------------------------------------------------------------------------------------

void PersistentOverrides::pause(std::string by, control::OperatorDone done) {
    pause_for({std::move(by)}, std::move(done));
}

void PersistentOverrides::pause_for(control::PauseOrder order, control::OperatorDone done) {
    submit({std::move(done), pause_name, keep_pause_ ? pause_time_limit : Duration::zero()},
           [this, order = std::move(order)](auto id) { return orders_.pause(deps_.facts(), id, order); });
}

void PersistentOverrides::resume(control::OperatorDone done) {
    submit({std::move(done), "resumed", pause_time_limit},
           [this](auto id) { return orders_.resume(deps_.facts(), id); });
}

void PersistentOverrides::override_leader(control::LeaderOverride request, control::OperatorDone done) {
    // It would produce nothing, and keep every leader from starting.
    if (request.on && deps_.witness)
        return boost::asio::post(deps_.core,
                                 [done = std::move(done)] { done("a witness cannot be overridden"); });
    submit({std::move(done), override_name, override_time_limit},
           [this, request = std::move(request)](auto id) {
               return orders_.override_leader(deps_.facts(), id, request);
           });
}

void PersistentOverrides::waive_peer_check(control::OperatorDone done) {
    boost::asio::post(deps_.core, [this, alive = std::weak_ptr{timer_}, done = std::move(done)] {
        if (alive.expired()) return;
        if (deps_.sole_voter_waived()) return done({});
        deps_.loop.waive_peer_check([this, done](const std::string& error) {
            if (error.empty()) deps_.waived();
            done(error);
        });
    });
}

void PersistentOverrides::submit(Request request, Decide decide) {
    later([this, request = std::move(request), decide = std::move(decide)] {
        const control::OperatorRequestId id{++last_request_};
        requests_.emplace(id, request);
        return decide(id);
    });
}

void PersistentOverrides::later(std::function<control::Orders::Effects()> decide) {
    boost::asio::post(deps_.core, [this, alive = std::weak_ptr{timer_}, decide = std::move(decide)] {
        if (!alive.expired()) carry_out(decide());
    });
}

// ---- effects ------------------------------------------------------------------------------------------------

void PersistentOverrides::carry_out(const control::Orders::Effects& effects) {
    for (const auto& effect : effects) std::visit([this](const auto& one) { perform(one); }, effect);
    const auto at = now();
    timer_->expires_after(orders_.next_tick(at) - at);
    timer_->async_wait([this, alive = std::weak_ptr{timer_}](const auto& error) {
        if (!error && !alive.expired()) carry_out(orders_.tick(deps_.facts()));
    });
}

void PersistentOverrides::perform(const control::order::Save& save) {
    const auto* name = ended_name;
    if (save.file == &control::SavedOrders::overridden) name = override_name;
    if (save.file == &control::SavedOrders::paused) name = pause_name;
    writer_->store(name, save.record ? std::optional{to_text(*save.record)} : std::nullopt);
}

void PersistentOverrides::perform(const control::LeaderOverride& request) {
    deps_.loop.override_leader(request, [](const std::string&) {});
}

void PersistentOverrides::perform(const control::order::PauseLoop& pause) {
    deps_.loop.pause({}, [this, pause](const std::string&) {
        later([this, pause] { return orders_.loop_paused(deps_.facts(), pause.request); });
    });
}

void PersistentOverrides::perform(const control::order::ResumeLoop& resume) {
    deps_.loop.resume([this, resume](const std::string& error) {
        later([this, resume, error] { return orders_.loop_resumed(deps_.facts(), resume.request, error); });
    });
}

void PersistentOverrides::perform(const control::order::StopNode&) {
    deps_.stop_node([this](bool was_running, const std::string& error) {
        later([this, was_running, error] { return orders_.node_stopped(deps_.facts(), was_running, error); });
    });
}

void PersistentOverrides::perform(const control::order::ProbeNode& probe) {
    deps_.probe_node([this, probe](bool overridden) {
        later([this, probe, overridden] {
            return orders_.node_probed(deps_.facts(), probe.request, overridden);
        });
    });
}

void PersistentOverrides::perform(const control::Reply& reply) {
    auto found = requests_.extract(reply.request_id);
    CONDUCTOR_CHECK(!found.empty());
    auto& request = found.mapped();
    if (request.disk_limit == Duration::zero()) return request.done(reply.error);
    wait_for_writer(deps_.core, writer_, request.name, now() + request.disk_limit,
                    [done = std::move(request.done), error = reply.error] { done(error); });
}

}  // namespace conductor::daemon
