// Fills the response of `conductor_status` from the state of the control loop and of Raft.
#include <chrono>
#include <map>
#include <utility>

#include "core/base/go_duration.hpp"
#include "core/base/text.hpp"
#include "core/daemon/control/control_runtime.hpp"
#include "core/runtime/clock.hpp"

namespace conductor::daemon {

namespace {

std::map<std::string, std::string> cluster_wide_options(const config::Settings& settings) {
    return {{"compat", settings.compat_go ? "go" : "none"},
            {"network", settings.network.profile},
            {"raft.heartbeat-timeout", go_duration(settings.raft.heartbeat_timeout)},
            {"raft.election-timeout", go_duration(settings.raft.election_timeout)},
            {"raft.lease-timeout", go_duration(settings.raft.lease_timeout)},
            {"raft.max-message-size", std::to_string(settings.raft.max_message_size)},
            {"healthcheck.unsafe-interval", go_duration(settings.health.unsafe_interval)}};
}

std::string failing_gates(const control::ControlLoop& loop) {
    std::vector<std::string> gates;
    for (const auto& check : loop.health_report()) {
        const bool fails =
            check.status == control::CheckStatus::unhealthy || check.status == control::CheckStatus::degraded;
        if (check.role != control::CheckRole::gate || !fails) continue;
        const auto& reason = check.detail.empty() ? check.reason : check.detail;
        gates.push_back(check.instance + ": " + (reason.empty() ? "no result" : reason));
    }
    return text::join(gates, "; ");
}

std::optional<cluster_view::Block> reported_block(const std::optional<peer_status::Head>& head) {
    if (!head) return std::nullopt;
    return cluster_view::Block{head->number.value(), to_hex(head->hash)};
}

std::string start_error_text(const control::StartFailure& failure) {
    std::string members;
    for (const auto& id : failure.who) members += " " + id.text();
    return failure.text + " (" + name_of(failure.why) + (members.empty() ? "" : ":" + members) + ")";
}

}  // namespace

cluster_view::Event ControlRuntime::event_stamp() const {
    return {.unix_ms = std::chrono::floor<std::chrono::milliseconds>(wall_clock().time_since_epoch()).count(),
            .term = raft_runs() ? raft_node_->raft().term().value() : 0,
            .member = settings_.raft.server_id};
}

void ControlRuntime::report(std::function<void(cluster_view::Report)> done) {
    node_status_.own_status(
        [this, done = std::move(done)](const peer_status::Status& status) { done(report_with(status)); });
}

cluster_view::Report ControlRuntime::report_with(const peer_status::Status& status) const {
    const auto& situation = conductor_.policy().situation();
    const auto stamp = event_stamp();
    cluster_view::Report out;
    out.id = stamp.member;
    out.version = status.version;
    out.unix_ms = stamp.unix_ms;

    out.leader = readiness_.holds_lease();
    out.leader_id = readiness_.leader().id.text();
    if (raft_runs()) out.term = stamp.term;
    out.address = readiness_.advertised();
    const auto membership = readiness_.membership();
    for (const auto& server : membership.servers)
        out.servers.push_back({server.id.text(), server.address, server.suffrage == consensus::Suffrage::voter,
                               peers_.rpc_url(server.id)});
    out.membership_version = membership.version.value();
    out.not_ready = conductor_.stopped() ? "stopped" : readiness_.not_ready();

    out.health = to_text(status.health);
    out.health_reason = failing_gates(conductor_);
    out.paused = situation.paused;
    out.overridden = conductor_.leader_overridden();
    if (situation.active != control::Active::unknown && !situation.node_silent)
        out.sequencing = situation.sequencing();
    out.publishes_unstored = reminders_.publishes_unstored();
    const auto& failure = conductor_.policy().start_refusal();
    if (failure && situation.active != control::Active::yes) out.start_error = start_error_text(*failure);
    out.head = reported_block(status.head);
    out.stored_head = reported_block(node_status_.stored_head());

    out.settings = cluster_wide_options(settings_);
    out.events = history_.events();
    return out;
}

}  // namespace conductor::daemon
