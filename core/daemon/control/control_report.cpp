// Fills the responses of `conductor_status`, `conductor_peerStatus`, `conductor_peers`,
// `conductor_healthReport` and `conductor_plugins` from the state of the control loop and of Raft.
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include "core/config/raw_value.hpp"
#include "core/daemon/control/control_runtime.hpp"
#include "core/daemon/plugins/table_values.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::daemon {

namespace {

std::map<std::string, std::string> cluster_wide_options(const config::Settings& settings) {
    std::map<std::string, std::string> out{
        {"compat", settings.compat_go ? "go" : "none"},
        {"network", settings.network.profile},
        {"raft.heartbeat-timeout", go_duration(settings.raft.heartbeat_timeout)},
        {"raft.election-timeout", go_duration(settings.raft.election_timeout)},
        {"raft.lease-timeout", go_duration(settings.raft.lease_timeout)},
        {"raft.max-message-size", std::to_string(settings.raft.max_message_size)}};
    if (settings.witness) {
        out.erase("network");
        return out;
    }
    out["control.block-timeout"] = go_duration(settings.values.duration("control.block-timeout"));
    return out;
}

/// Adds what runs now, for `doctor` to compare: the tables of the file, the driver, the checks and the profile.
void add_plugins(std::map<std::string, std::string>& out, PluginManager& plugins) {
    const auto running = plugins.plan();
    for (const auto& resolved : running.plugins) {
        if (resolved.request.instance.place.file.empty()) continue;
        for (const auto& [key, entry] : values_of(resolved))
            out[key + " of " + resolved.request.subject] = entry.value;
    }
    if (plugins.driver() == nullptr) return;
    out["healthcheck.unsafe-interval"] = go_duration(running.values.duration("healthcheck.unsafe-interval"));
    out["driver"] = plugins.driver()->descriptor().id;
    std::multiset<std::string> checks;
    for (const auto& plan : plugins.plans()) {
        const auto& check = plan.settings;
        checks.insert(check.plugin + (check.role == control::CheckRole::gate ? "" : " (advice)"));
    }
    out["checks"] = text::join(std::vector<std::string>{checks.begin(), checks.end()}, " + ");
    std::vector<std::string> profile;
    for (const auto& [name, value] : running.values.profile()) {
        const auto& option = *config::find_option(name);
        profile.push_back(
            text::concat(name, "=", config::masked_value(option, config::write_value(option, value))));
    }
    out["profile"] = text::join(profile, " ");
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
    boost::asio::post(deps_.core, [this, done = std::move(done)] { member_.own_status(done); });
}

void ControlRuntime::report(std::function<void(report::Report)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] {
        member_.report([this, done](report::Report state) {
            state.settings = cluster_wide_options(settings_);
            add_plugins(state.settings, deps_.plugins);
            chain_.fill(state);
            metrics::ChainGauges gauges;
            deps_.plugins.gauges().show(now(), gauges);
            state.counts_peers = gauges.cl_peers.has_value();
            state.disk = disk_.state(now());
            state.peers.unreachable = links_.unreachable();
            state.peers.loopback = peers_.book().on_loopback(raft_.membership().servers);
            for (const auto& peer : peers_.book().listed())
                state.peers.configured[peer.member.id.text()] = http::Endpoint{peer.url, peer.trust}.shown();
            if (probe_ && !probe_succeeded_ && !probe_->waits_for().empty())
                state.not_ready.text = probe_->waits_for();
            done(std::move(state));
        });
    });
}

void ControlRuntime::peers(std::function<void(peer_status::View)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(member_.peers()); });
}

void ControlRuntime::health(std::function<void(control::HealthReport)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(health_report()); });
}

void ControlRuntime::plugins(std::function<void(std::vector<control::PluginRow>)> done) {
    boost::asio::post(deps_.core, [this, done = std::move(done)] { done(plugin_rows()); });
}

// A working check shows its health status. A check that hangs or crashes shows the reason.
std::vector<control::PluginRow> ControlRuntime::plugin_rows() const {
    auto rows = deps_.plugins.rows();
    for (const auto& report : member_.loop().health_report())
        for (auto& row : rows)
            if (row.instance == report.instance && row.state == control::PluginRow::working &&
                report.status != control::CheckStatus::unknown)
                row.state = state_of(report);
    for (auto& row : rows)
        if (!row.note.empty()) row.state += "; " + row.note;
    return rows;
}

control::HealthReport ControlRuntime::health_report() const {
    const auto wall = std::chrono::duration_cast<control::UnixTime>(wall_clock().time_since_epoch());
    const auto to_unix_time = [now = now(),
                               wall](const std::optional<Instant>& at) -> std::optional<control::UnixTime> {
        if (!at) return std::nullopt;
        return wall - (now - *at);
    };
    control::HealthReport out;
    out.health = member_.loop().policy().situation().health;
    out.since = to_unix_time(member_.loop().health_since());
    for (const auto& check : member_.loop().health_report())
        out.checks.push_back({check, check.plugin, control::shown_since(check, to_unix_time(check.since), wall),
                              to_unix_time(check.broken_since)});
    return out;
}

}  // namespace conductor::daemon
