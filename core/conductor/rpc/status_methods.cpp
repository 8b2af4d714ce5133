#include "core/conductor/rpc/status_methods.hpp"

#include <functional>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/json_write.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;
using control::CheckRole;
using control::CheckStatus;
using control::FaultClass;
using control::HealthReport;

namespace {

std::optional<std::int64_t> milliseconds(const std::optional<std::chrono::nanoseconds>& span) {
    if (!span) return std::nullopt;
    return std::chrono::duration_cast<std::chrono::milliseconds>(*span).count();
}

std::optional<std::string_view> unless_empty(std::string_view text) {
    return text.empty() ? std::nullopt : std::optional{text};
}

std::string_view name_of(const control::HealthStatus& health) {
    if (!health.healthy) return "unhealthy";
    return health.degraded ? "degraded" : "healthy";
}

std::string_view name_of(FaultClass fault) {
    switch (fault) {
        case FaultClass::hard:
            return "hard";
        case FaultClass::stale:
            return "stale";
        case FaultClass::node_down:
            return "node_down";
        case FaultClass::supervisor_down:
            return "supervisor_down";
        case FaultClass::builder_unreachable:
            return "builder_unreachable";
        case FaultClass::builder_partial:
            return "builder_partial";
        case FaultClass::builder_down:
            return "builder_down";
    }
    return {};
}

json::Object check_json(const HealthReport::Check& check) {
    const auto& report = check.report;
    const bool faulty = report.status == CheckStatus::unhealthy || report.status == CheckStatus::degraded;
    json::Object out;
    out.add("instance", report.instance)
        .add("plugin", unless_empty(check.plugin))
        .add("role", report.role == CheckRole::gate ? "gate" : "advice")
        .add("verdict", unless_empty(control::to_text(report.status)))
        .add("class", unless_empty(faulty ? name_of(report.fault) : ""))
        .add("reason", unless_empty(report.reason))
        .add("detail", unless_empty(report.detail))
        .add("sinceUnixMs", milliseconds(check.since))
        .add("tookMs", milliseconds(report.took));
    if (check.broken_since)
        out.add("error", report.error).add("errorSinceUnixMs", milliseconds(check.broken_since));
    return out;
}

std::string plugins_json(const std::vector<control::PluginRow>& rows) {
    json::Array all;
    for (const auto& row : rows)
        all.add(json::Object{}
                    .add("instance", row.instance)
                    .add("id", row.id)
                    .add("kind", row.kind)
                    .add("version", row.version)
                    .add("abi", row.abi)
                    .add("path", row.path)
                    .add("state", row.state));
    return all.text();
}

}  // namespace

std::string report_json(const HealthReport& report) {
    json::Array checks;
    for (const auto& check : report.checks) checks.add(check_json(check));
    return json::Object{}
        .add("verdict", unless_empty(report.since ? name_of(report.health) : ""))
        .add("sinceUnixMs", milliseconds(report.since))
        .add("checks", checks)
        .text();
}

void add_status_methods(MethodTable& table, control::StatusProvider& node_status) {
    const auto add = [&](const char* name, auth::Roles roles, auto query, auto to_json) {
        table.add<>(name, Access::read(roles), [start = std::bind_front(query, &node_status), to_json] {
            return answer_from_callback(start, to_json);
        });
    };
    add("conductor_peerStatus", auth::Role::monitor | auth::Role::member, &control::StatusProvider::own_status,
        &peer_status::status_json);
    add("conductor_peers", auth::Role::monitor, &control::StatusProvider::peers, &peer_status::table_json);
    add("conductor_healthReport", auth::Role::monitor, &control::StatusProvider::health, &report_json);
    add("conductor_plugins", auth::Role::monitor, &control::StatusProvider::plugins, &plugins_json);
}

}  // namespace conductor::rpc
