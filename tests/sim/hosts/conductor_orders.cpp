// Carries out what control::Orders decides, as core/daemon/operator/persistent_overrides.cpp does.
#include "conductor.hpp"

namespace conductor::sim::hosts {

control::OrderFacts Conductor::order_facts() const {
    const control::OrderRecord::Wall time{std::chrono::milliseconds{world.unix_ms()}};
    return control::order_facts(now(), time, loop_.policy().situation(), standing().node_head(),
                                standing().stored_head(), reminders_.publishes_unstored());
}

control::OperatorRequestId Conductor::track(Done done) {
    const control::OperatorRequestId request{++last_order_};
    open_orders_.emplace(request, std::move(done));
    return request;
}

void Conductor::pause(const control::PauseOrder& order, Done done) {
    post([this, order, request = track(std::move(done))] {
        carry_out(orders_.pause(order_facts(), request, order));
    });
}

void Conductor::resume(Done done) {
    post([this, request = track(std::move(done))] { carry_out(orders_.resume(order_facts(), request)); });
}

void Conductor::override_leader(const control::LeaderOverride& order, Done done) {
    post([this, order, request = track(std::move(done))] {
        carry_out(orders_.override_leader(order_facts(), request, order));
    });
}

void Conductor::node_calls_back() {
    override_leader({.on = true, .from_node = true}, [](const std::string&) {});
}

void Conductor::carry_out(const control::Orders::Effects& effects) {
    for (const auto& effect : effects) std::visit([this](const auto& one) { perform(one); }, effect);
    later(orders_.next_tick(now()) - now(), [this, tick = ++order_tick_] {
        if (tick == order_tick_) carry_out(orders_.tick(order_facts()));
    });
}

void Conductor::perform(const control::order::Save& save) {
    host.data.orders.*save.file = save.record;
}

void Conductor::perform(const control::LeaderOverride& order) {
    loop_.override_leader(order, [](const std::string&) {});
}

void Conductor::perform(const control::order::PauseLoop& effect) {
    loop_.pause({}, [this, effect](const std::string&) {
        post([this, effect] { carry_out(orders_.loop_paused(order_facts(), effect.request)); });
    });
}

void Conductor::perform(const control::order::ResumeLoop& effect) {
    loop_.resume([this, effect](const std::string& error) {
        post([this, effect, error] { carry_out(orders_.loop_resumed(order_facts(), effect.request, error)); });
    });
}

void Conductor::perform(const control::order::StopNode& /*effect*/) {
    ask_node(control::StopSequencer{}, settings_.policy.node_limit, [this](const control::Answer& answer) {
        const auto* stopped = std::get_if<control::Done>(&answer);
        const bool confirmed = stopped != nullptr || (host.node.up() && !host.node.active());
        const auto report = [this, was_running = confirmed && (stopped == nullptr || !stopped->already),
                             error = confirmed ? "" : std::get<control::Failed>(answer).text] {
            carry_out(orders_.node_stopped(order_facts(), was_running, error));
        };
        watch_.look([this, report] { watch_.look(report); });
    });
}

void Conductor::perform(const control::order::ProbeNode& effect) {
    probe_node([this, effect](bool overridden) {
        carry_out(orders_.node_probed(order_facts(), effect.request, overridden));
    });
}

void Conductor::probe_node(const std::function<void(bool)>& done) {
    if (host.node.kind != NodeKind::op_node) return post([done] { done(false); });
    ++node_probes_;
    ask_node(control::StartSequencer{}, settings_.policy.node_limit,
             [this, done](const control::Answer& answer) {
                 --node_probes_;
                 const auto* failed = std::get_if<control::Failed>(&answer);
                 done(failed != nullptr && (failed->kind != control::FailureKind::remote_error ||
                                            failed->text.starts_with("block hash does not match")));
             });
}

void Conductor::perform(const control::order::Transfer& effect) {
    post([this, effect] { transfer(effect.target, [](const std::string&) {}); });
}

void Conductor::perform(const control::Reply& reply) {
    open_orders_.extract(reply.request_id).mapped()(reply.error);
}

}  // namespace conductor::sim::hosts
