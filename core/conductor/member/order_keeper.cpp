#include "core/conductor/member/order_keeper.hpp"

#include <optional>
#include <utility>

#include "core/conductor/member/saved_state.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::member {

namespace {

constexpr Duration disk_poll = std::chrono::milliseconds{1};

}  // namespace

void OrderKeeper::restore(const control::SavedOrders& saved) {
    carry_out(orders_.restore(deps_.facts(), saved));
}

void OrderKeeper::open() {
    carry_out(orders_.open(deps_.facts()));
}

void OrderKeeper::block_stored() {
    if (orders_.awaits_first_block()) later([this] { return orders_.block_stored(deps_.facts()); });
}

// ---- requests -----------------------------------------------------------------------------------------------

void OrderKeeper::pause(std::string by, control::OperatorDone done) {
    pause_for({std::move(by)}, std::move(done));
}

void OrderKeeper::pause_for(control::PauseOrder order, control::OperatorDone done) {
    const Duration plain_limit = keep_pause_ ? pause_time_limit : Duration::zero();
    const bool plain = order.lasts == control::PauseLasts::until_restart;
    submit({std::move(done), saved_name::paused, plain ? plain_limit : slow_disk_limit},
           [this, order = std::move(order)](auto id) { return orders_.pause(deps_.facts(), id, order); });
}

void OrderKeeper::resume(control::OperatorDone done) {
    resume_from(control::Ends::both, std::move(done));
}

void OrderKeeper::resume_from(control::Ends ends, control::OperatorDone done) {
    submit({std::move(done), "resumed", pause_time_limit},
           [this, ends](auto id) { return orders_.resume(deps_.facts(), id, ends); });
}

void OrderKeeper::override_leader(control::LeaderOverride request, control::OperatorDone done) {
    // It would produce nothing, and keep every leader from starting.
    if (request.on && deps_.witness)
        return deps_.clock.post([done = std::move(done)] { done("a witness cannot be overridden"); });
    submit({std::move(done), saved_name::overridden, override_time_limit},
           [this, request = std::move(request)](auto id) {
               return orders_.override_leader(deps_.facts(), id, request);
           });
}

void OrderKeeper::waive_peer_check(control::OperatorDone done) {
    deps_.clock.post([this, alive = std::weak_ptr{alive_}, done = std::move(done)] {
        if (alive.expired()) return;
        if (deps_.sole_voter_waived()) return done({});
        deps_.loop.waive_peer_check([this, done](const std::string& error) {
            if (error.empty()) deps_.waived();
            done(error);
        });
    });
}

void OrderKeeper::submit(Request request, Decide decide) {
    later([this, request = std::move(request), decide = std::move(decide)] {
        const control::OperatorRequestId id{++last_request_};
        requests_.emplace(id, request);
        return decide(id);
    });
}

void OrderKeeper::later(std::function<control::Orders::Effects()> decide) {
    deps_.clock.post([this, alive = std::weak_ptr{alive_}, decide = std::move(decide)] {
        if (!alive.expired()) carry_out(decide());
    });
}

// ---- effects ------------------------------------------------------------------------------------------------

void OrderKeeper::carry_out(const control::Orders::Effects& effects) {
    for (const auto& effect : effects) std::visit([this](const auto& one) { perform(one); }, effect);
    const auto at = orders_.next_tick(deps_.clock.now());
    if (tick_at_ && *tick_at_ <= at) return;
    tick_at_ = at;
    after(at - deps_.clock.now(), [this, at] {
        if (tick_at_ != at) return;  // an earlier tick has taken its place
        tick_at_.reset();
        carry_out(orders_.tick(deps_.facts()));
    });
}

void OrderKeeper::after(Duration delay, std::function<void()> action) {
    deps_.clock.after(delay, [alive = std::weak_ptr{alive_}, action = std::move(action)] {
        if (!alive.expired()) action();
    });
}

void OrderKeeper::perform(const control::order::Save& save) {
    const auto* name = saved_name::override_ended;
    if (save.file == &control::SavedOrders::overridden) name = saved_name::overridden;
    if (save.file == &control::SavedOrders::paused) name = saved_name::paused;
    deps_.saved.store(name, save.record ? std::optional{to_text(*save.record)} : std::nullopt);
}

void OrderKeeper::perform(const control::LeaderOverride& request) {
    deps_.loop.override_leader(request, [](const std::string&) {});
}

void OrderKeeper::perform(const control::order::PauseLoop& pause) {
    deps_.loop.pause({}, [this, pause](const std::string&) {
        later([this, pause] { return orders_.loop_paused(deps_.facts(), pause.request); });
    });
}

void OrderKeeper::perform(const control::order::ResumeLoop& resume) {
    deps_.loop.resume([this, resume](const std::string& error) {
        later([this, resume, error] { return orders_.loop_resumed(deps_.facts(), resume.request, error); });
    });
}

void OrderKeeper::perform(const control::order::StopNode&) {
    deps_.stop_node([this](bool was_running, const std::string& error) {
        later([this, was_running, error] { return orders_.node_stopped(deps_.facts(), was_running, error); });
    });
}

void OrderKeeper::perform(const control::order::ProbeNode& probe) {
    deps_.probe_node([this, probe](bool overridden) {
        later([this, probe, overridden] {
            return orders_.node_probed(deps_.facts(), probe.request, overridden);
        });
    });
}

void OrderKeeper::perform(const control::Reply& reply) {
    auto found = requests_.extract(reply.request_id);
    CONDUCTOR_CHECK(!found.empty());
    auto& request = found.mapped();
    if (request.disk_limit == Duration::zero()) return request.done(reply.error);
    await_disk(std::move(request), deps_.clock.now(), reply.error);
}

// The response may go out before the disk is done. That is no error yet, because a busy disk is often so late.
void OrderKeeper::await_disk(Request request, Instant since, const std::string& error) {
    const bool saved = deps_.saved.idle();
    const auto waited = deps_.clock.now() - since;
    const bool overdue = waited >= slow_disk_limit;
    if (!saved && overdue)
        deps_.log({control::Level::error,
                   "the disk is slow, the operator's setting is in force but not saved yet",
                   "order_not_kept",
                   {{"order", std::string{request.name}}}});
    if (request.done && (saved || waited >= request.disk_limit)) std::exchange(request.done, {})(error);
    if (saved || overdue) return;
    after(disk_poll, [this, request = std::move(request), since, error] { await_disk(request, since, error); });
}

}  // namespace conductor::member
