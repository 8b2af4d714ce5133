// Fills the responses of `conductor_status`, `conductor_peerStatus`, `conductor_peers`,
// `conductor_healthReport` and `conductor_plugins` from the state of the control loop and of Raft.
#include <chrono>
#include <map>
#include <utility>

#include <boost/asio/post.hpp>
#include "core/daemon/control/control_runtime.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"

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
    for (const auto& id : failure.blocked_by) members += " " + id.text();
    return failure.text + " (" + name_of(failure.why) + (members.empty() ? "" : ":" + members) + ")";
}

cluster_view::StartReason reported_reason(control::StartRefusal why) {
    using From = control::StartRefusal;
    using To = cluster_view::StartReason;
    switch (why) {
        case From::unconfirmed:
            return To::unconfirmed;
        case From::no_first_poll:
            return To::no_first_poll;
        case From::peer_overridden:
            return To::peer_overridden;
        case From::peer_active:
            return To::peer_active;
        case From::peer_ahead:
            return To::peer_ahead;
        case From::no_unsafe_head:
            return To::no_unsafe_head;
        case From::head_unreadable:
            return To::head_unreadable;
        case From::behind:
            return To::behind;
        case From::not_inserted:
            return To::not_inserted;
        case From::post_failed:
            return To::post_failed;
        case From::post_too_large:
            return To::post_too_large;
        case From::payload_corrupt:
            return To::payload_corrupt;
        case From::fork:
            return To::fork;
        case From::payload_unavailable:
            return To::payload_unavailable;
        case From::commit_failed:
            return To::commit_failed;
        case From::start_failed:
            return To::start_failed;
    }
    return To::unknown;
}

cluster_view::StartObstacle reported_obstacle(const control::StartFailure& failure) {
    cluster_view::StartObstacle out{reported_reason(failure.why)};
    for (const auto& id : failure.blocked_by) out.members.push_back(id.text());
    return out;
}

/// `healthy, 3 ms`: the effective status and the duration of the last run.
std::string state_of(const control::CheckReport& report) {
    std::string out{control::to_text(report.status)};
    if (report.took)
        out +=
            ", " + std::to_string(std::chrono::floor<std::chrono::milliseconds>(*report.took).count()) + " ms";
    return out;
}

}  // namespace

void ControlRuntime::own_status(std::function<void(peer_status::Status)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)]() mutable {
        execution_head_.ask([this, done = std::move(done)](const std::optional<peer_status::Head>& head) {
            el_head_ = head;
            el_head_fresh_ = true;
            done(status_with(head));
        });
    });
}

void ControlRuntime::peers(std::function<void(peer_status::View)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(peers_.view()); });
}

void ControlRuntime::health(std::function<void(control::HealthReport)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(health_report()); });
}

void ControlRuntime::plugins(std::function<void(std::vector<control::PluginRow>)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(plugin_rows()); });
}

// A working check shows its health status. A check that is out of service shows the reason.
std::vector<control::PluginRow> ControlRuntime::plugin_rows() const {
    auto rows = deps_.plugins.rows();
    const auto reports = control_loop_.health_report();
    CONDUCTOR_CHECK(reports.size() <= rows.size());
    for (std::size_t i = 0; i < reports.size(); ++i)
        if (rows[i].state == control::PluginRow::working && reports[i].status != control::CheckStatus::unknown)
            rows[i].state = state_of(reports[i]);
    for (auto& row : rows)
        if (!row.note.empty()) row.state += "; " + row.note;
    return rows;
}

std::optional<peer_status::Head> ControlRuntime::stored_head() const {
    if (raft_node_ == nullptr) return std::nullopt;
    const auto& head = raft_node_->head().head();
    if (!head) return std::nullopt;
    return peer_status::Head{head->number, head->hash};
}

peer_status::Status ControlRuntime::status_with(const std::optional<peer_status::Head>& el_head) const {
    const auto& situation = control_loop_.policy().situation();
    peer_status::Status out;
    out.id = self_;
    out.protocol = peer_status::Protocol::conductord;
    out.version = deps_.version;
    out.lease_timeout = settings_.raft.lease_timeout;
    // The loop assumes health until the first check has ended. Other members must see "unknown" instead.
    if (control_loop_.health_since())
        out.health = control::own_health(situation.health, el_head, stored_head());
    out.paused = peer_status::tristate(situation.paused);
    out.overridden = peer_status::tristate(situation.overridden);
    if (situation.active == control::Active::no || situation.sequencing()) out.active = situation.active;
    out.ready = peer_status::tristate(deps_.cluster.not_ready().empty() && !control_loop_.stopped());
    out.head = el_head;
    return out;
}

control::HealthReport ControlRuntime::health_report() const {
    const auto wall = std::chrono::duration_cast<control::UnixTime>(wall_clock().time_since_epoch());
    const auto to_unix_time = [now = now(),
                               wall](const std::optional<Instant>& at) -> std::optional<control::UnixTime> {
        if (!at) return std::nullopt;
        return wall - (now - *at);
    };
    control::HealthReport out;
    out.health = control_loop_.policy().situation().health;
    out.since = to_unix_time(control_loop_.health_since());
    auto reports = control_loop_.health_report();
    const auto plugin_ids = deps_.plugins.check_plugin_ids();
    CONDUCTOR_CHECK(reports.size() == plugin_ids.size());
    for (std::size_t i = 0; i < reports.size(); ++i) {
        const auto since = control::shown_since(reports[i], to_unix_time(reports[i].since), wall);
        out.checks.push_back({std::move(reports[i]), plugin_ids[i], since});
    }
    return out;
}

cluster_view::Event ControlRuntime::event_stamp() const {
    return {.unix_ms = std::chrono::floor<std::chrono::milliseconds>(wall_clock().time_since_epoch()).count(),
            .term = raft_runs() ? raft_node_->raft().term().value() : 0,
            .member = settings_.raft.server_id};
}

void ControlRuntime::report(std::function<void(cluster_view::Report)> done) {
    own_status(
        [this, done = std::move(done)](const peer_status::Status& status) { done(report_with(status)); });
}

cluster_view::Report ControlRuntime::report_with(const peer_status::Status& status) const {
    const auto& situation = control_loop_.policy().situation();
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
    out.not_ready = control_loop_.stopped() ? "stopped" : readiness_.not_ready();
    out.address_moved = !control_loop_.stopped() && readiness_.address_moved();

    out.health = to_text(status.health);
    out.health_reason = failing_gates(control_loop_);
    out.paused = situation.paused;
    out.overridden = control_loop_.leader_overridden();
    if (situation.active != control::Active::unknown && !situation.node_silent)
        out.sequencing = situation.sequencing();
    out.publishes_unstored = reminders_.publishes_unstored();
    const auto& failure = control_loop_.policy().start_refusal();
    if (failure && situation.active != control::Active::yes) {
        out.start_obstacle = reported_obstacle(*failure);
        out.start_error = start_error_text(*failure);
    }
    out.head = reported_block(status.head);
    out.stored_head = reported_block(stored_head());

    out.settings = cluster_wide_options(settings_);
    out.events = history_.events();
    return out;
}

}  // namespace conductor::daemon
