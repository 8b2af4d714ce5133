#include "core/tools/cluster_view/report.hpp"

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"

namespace conductor::cluster_view {

namespace {

std::string block_json(const std::optional<Block>& block) {
    if (!block) return "null";
    return json::Object{}.add("number", block->number).add("hash", block->hash).text();
}

std::string string_at(const json::View& object, std::string_view key) {
    return object[key].string().value_or("");
}

std::optional<Block> read_block(const json::View& block) {
    const auto number = block["number"].u64();
    if (!number) return std::nullopt;
    return Block{*number, string_at(block, "hash")};
}

}  // namespace

std::string to_json(const Report& report) {
    json::Array servers;
    for (const auto& server : report.servers)
        servers.add(json::Object{}
                        .add("id", server.id)
                        .add("address", server.address)
                        .add("voter", server.voter)
                        .add("rpc", server.rpc));
    json::Object settings;
    for (const auto& [name, value] : report.settings) settings.add(name, value);
    json::Array events;
    for (const auto& event : report.events)
        events.add(json::Object{}
                       .add("unixMs", event.unix_ms)
                       .add("term", event.term)
                       .add("kind", event.kind)
                       .add("member", event.member)
                       .add("reason", event.reason));
    return json::Object{}
        .add("id", report.id)
        .add("version", report.version)
        .add("unixMs", report.unix_ms)
        .add("leader", report.leader)
        .add("leaderId", report.leader_id)
        .add("term", report.term)
        .add("address", report.address)
        .add("servers", servers)
        .add("membershipVersion", report.membership_version)
        .add("notReady", report.not_ready)
        .add("health", report.health)
        .add("healthReason", report.health_reason)
        .add("paused", report.paused)
        .add("overridden", report.overridden)
        .add("overrideEnded", report.override_ended)
        .add("sequencing", report.sequencing)
        .add("startError", report.start_error)
        .add("publishesUnstored", report.publishes_unstored)
        .raw("head", block_json(report.head))
        .raw("storedHead", block_json(report.stored_head))
        .add("settings", settings)
        .add("events", events)
        .text();
}

std::optional<Report> read_report(std::string_view text) {
    const auto in = json::View::parse(text);
    const auto leader = in["leader"].boolean();
    const auto paused = in["paused"].boolean();
    Report report;
    report.id = string_at(in, "id");
    if (report.id.empty() || !leader || !paused) return std::nullopt;
    report.version = string_at(in, "version");
    report.unix_ms = in["unixMs"].i64();
    report.leader = *leader;
    report.leader_id = string_at(in, "leaderId");
    report.term = in["term"].u64();
    report.address = string_at(in, "address");
    for (const auto& server : in["servers"].elements()) {
        const auto voter = server["voter"].boolean();
        if (!voter || string_at(server, "id").empty()) return std::nullopt;
        report.servers.push_back(
            {string_at(server, "id"), string_at(server, "address"), *voter, string_at(server, "rpc")});
    }
    report.membership_version = in["membershipVersion"].u64().value_or(0);
    report.not_ready = string_at(in, "notReady");
    report.health = string_at(in, "health");
    report.health_reason = string_at(in, "healthReason");
    report.paused = *paused;
    report.overridden = in["overridden"].boolean().value_or(false);
    report.override_ended = in["overrideEnded"].boolean().value_or(false);
    report.sequencing = in["sequencing"].boolean();
    report.start_error = string_at(in, "startError");
    report.publishes_unstored = in["publishesUnstored"].boolean().value_or(false);
    report.head = read_block(in["head"]);
    report.stored_head = read_block(in["storedHead"]);
    for (const auto& [name, value] : in["settings"].members())
        report.settings[name] = value.string().value_or("");
    for (const auto& event : in["events"].elements())
        report.events.push_back({event["unixMs"].i64().value_or(0), event["term"].u64().value_or(0),
                                 string_at(event, "kind"), string_at(event, "member"),
                                 string_at(event, "reason")});
    return report;
}

}  // namespace conductor::cluster_view
