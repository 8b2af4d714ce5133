#include "core/daemon/operator/node_status.hpp"

#include <boost/asio/post.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "core/base/check.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/runtime/clock.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

/// `healthy, 3 ms`: the effective status and the duration of the last run.
std::string state_of(const control::CheckReport& report) {
    std::string out{control::to_text(report.status)};
    if (report.took)
        out +=
            ", " + std::to_string(std::chrono::floor<std::chrono::milliseconds>(*report.took).count()) + " ms";
    return out;
}

}  // namespace

NodeStatus::NodeStatus(asio::io_context& core, const config::Settings& settings, Sources sources)
    : core_{core},
      sources_{std::move(sources)},
      self_{settings.raft.server_id},
      lease_timeout_{settings.raft.lease_timeout},
      // Half of the time that a polling member waits, which leaves the other half for the network.
      head_{core, execution_node(settings), settings.peers.poll_timeout / 2} {}

void NodeStatus::own_status(std::function<void(peer_status::Status)> done) {
    asio::post(core_, [this, done = std::move(done)]() mutable {
        head_.ask([this, done = std::move(done)](const std::optional<peer_status::Head>& head) {
            done(status(head));
        });
    });
}

void NodeStatus::peers(std::function<void(peer_status::View)> done) {
    asio::post(core_, [this, done = std::move(done)] { done(sources_.peers()); });
}

void NodeStatus::health(std::function<void(control::HealthReport)> done) {
    asio::post(core_, [this, done = std::move(done)] { done(report()); });
}

void NodeStatus::plugins(std::function<void(std::vector<control::PluginRow>)> done) {
    asio::post(core_, [this, done = std::move(done)] { done(plugin_rows()); });
}

// A working check shows its health status. A check that is out of service shows the reason.
std::vector<control::PluginRow> NodeStatus::plugin_rows() const {
    auto rows = sources_.plugin_rows();
    const auto reports = sources_.conductor.health_report();
    CONDUCTOR_CHECK(reports.size() <= rows.size());
    for (std::size_t i = 0; i < reports.size(); ++i)
        if (rows[i].state == "at work" && reports[i].status != control::CheckStatus::unknown)
            rows[i].state = state_of(reports[i]);
    for (auto& row : rows)
        if (!row.note.empty()) row.state += "; " + row.note;
    return rows;
}

std::optional<peer_status::Head> NodeStatus::stored_head() const {
    if (raft_node_ == nullptr) return std::nullopt;
    const auto& head = raft_node_->head().head();
    if (!head) return std::nullopt;
    return peer_status::Head{head->number, head->hash};
}

peer_status::Status NodeStatus::status(const std::optional<peer_status::Head>& el_head) const {
    const auto& situation = sources_.conductor.policy().situation();
    peer_status::Status out;
    out.id = self_;
    out.protocol = peer_status::Protocol::ours;
    out.version = sources_.version;
    out.lease_timeout = lease_timeout_;
    // The loop assumes health until the first check has ended. Other members must see "unknown" instead.
    if (sources_.conductor.verdict_since())
        out.health = control::own_health(situation.verdict, el_head, stored_head());
    out.paused = peer_status::tristate(situation.paused);
    out.overridden = peer_status::tristate(situation.overridden);
    if (situation.active == control::Active::no || situation.sequencing()) out.active = situation.active;
    out.ready = peer_status::tristate(sources_.group.not_ready().empty() && !sources_.conductor.stopped());
    out.head = el_head;
    return out;
}

control::HealthReport NodeStatus::report() const {
    const auto wall = std::chrono::duration_cast<control::UnixTime>(wall_clock().time_since_epoch());
    const auto on_the_wall = [now = now(),
                              wall](const std::optional<Instant>& at) -> std::optional<control::UnixTime> {
        if (!at) return std::nullopt;
        return wall - (now - *at);
    };
    control::HealthReport out;
    out.verdict = sources_.conductor.policy().situation().verdict;
    out.since = on_the_wall(sources_.conductor.verdict_since());
    auto reports = sources_.conductor.health_report();
    CONDUCTOR_CHECK(reports.size() == sources_.plugins.size());
    for (std::size_t i = 0; i < reports.size(); ++i) {
        const auto since = control::shown_since(reports[i], on_the_wall(reports[i].since), wall);
        out.checks.push_back({std::move(reports[i]), sources_.plugins[i], since});
    }
    return out;
}

}  // namespace conductor::daemon
