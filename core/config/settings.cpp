#include "core/config/settings.hpp"

#include <algorithm>

#include "core/config/validate.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

std::uint16_t port(const Resolved& values, std::string_view name) {
    return static_cast<std::uint16_t>(std::clamp<std::int64_t>(values.integer(name), 0, 65535));
}

// op-conductor needs brackets around an IPv6 address in consensus.addr.
std::string listen_host(const Resolved& values, std::string_view name) {
    return std::string{text::trim(values.text(name), "[]")};
}

std::size_t megabytes(const Resolved& values, std::string_view name) {
    return static_cast<std::size_t>(std::min(values.integer(name), largest_body_mb)) * 1024 * 1024;
}

RaftSettings raft(const Resolved& values) {
    RaftSettings out;
    out.server_id = values.text("raft.server.id");
    out.storage_dir = values.text("raft.storage.dir");
    out.bootstrap = values.flag("raft.bootstrap");
    out.heartbeat_timeout = values.duration("raft.heartbeat-timeout");
    out.lease_timeout = values.duration("raft.lease-timeout");
    out.election_timeout = election_timeout_of(values);
    out.transfer_timeout = values.duration("raft.transfer-timeout");
    out.join = values.text("raft.join") == "new" ? Join::fresh : Join::automatic;
    out.fast_failover = values.flag("raft.fast-failover");
    out.max_message_size = values.count("raft.max-message-size");
    out.allow_cidr = values.list("raft.allow-cidr");
    return out;
}

NetworkSettings network(const Resolved& values) {
    constexpr std::string_view prefix = "override.";
    NetworkSettings out;
    out.profile = values.text("network");
    out.rollup_config_path = values.text("rollup.config");
    for (const auto& option : options())
        if (option.name.starts_with(prefix) && option.type == Type::count && values.given(option.name))
            out.overrides.emplace(option.name.substr(prefix.size()), values.count(option.name));
    return out;
}

logging::Level level_from(std::string_view choice) {
    using logging::Level;
    if (choice == "trace" || choice == "trce") return Level::trace;
    if (choice == "debug" || choice == "dbug") return Level::debug;
    if (choice == "warn") return Level::warn;
    if (choice == "error" || choice == "eror") return Level::error;
    if (choice == "crit") return Level::crit;
    return Level::info;
}

logging::Format format_from(std::string_view choice) {
    using logging::Format;
    if (choice == "terminal") return Format::terminal;
    if (choice == "logfmt") return Format::logfmt;
    if (choice == "logfmtms") return Format::logfmtms;
    if (choice == "json") return Format::json;
    if (choice == "jsonms") return Format::jsonms;
    return Format::text;
}

}  // namespace

Settings make_settings(const Resolved& values, const PluginTables& plugins, bool output_is_terminal) {
    Settings out;
    out.values = values;
    if (values.text("healthcheck.execution-p2p-rpc-url").empty())
        out.values.set("healthcheck.execution-p2p-rpc-url", values.text("execution.rpc"));
    if (values.text("healthcheck.execution-p2p-check-api").empty())
        out.values.set("healthcheck.execution-p2p-check-api", "net");
    out.compat_go = values.text("compat") == "go";
    out.consensus = {listen_host(values, "consensus.addr"), port(values, "consensus.port"),
                     values.text("consensus.advertised")};
    out.raft = raft(values);
    // The proxy is on by default, but a third-party driver may leave it no node to call.
    const bool has_nodes = values.given("node.rpc") && values.given("execution.rpc");
    if (plugins.driver && !has_nodes && !values.flag("witness") && !values.given("rpc.enable-proxy"))
        out.values.set("rpc.enable-proxy", "false");
    out.node = {values.text("node.rpc"), values.duration("node.rpc-timeout")};
    out.execution = {values.text("execution.rpc"), values.duration("execution.rpc-timeout")};
    out.health = {values.duration("healthcheck.interval"), values.duration("healthcheck.unsafe-interval")};
    out.witness = values.flag("witness");
    if (out.witness) out.health.interval = std::chrono::seconds{1};
    out.rpc = {listen_host(values, "rpc.addr"), port(values, "rpc.port"),
               megabytes(values, "rpc.http-body-limit-mb"), megabytes(values, "rpc.binary-body-limit-mb")};
    out.relay = {builder_urls(values), values.text("rollupboost.ws-ca"), listen_host(values, "websocket.addr"),
                 port(values, "websocket.server-port")};
    if (out.witness) out.relay.urls.clear();
    out.metrics = {listen_host(values, "metrics.addr"), port(values, "metrics.port")};
    out.peers = {{}, values.duration("peers.poll-interval"), values.duration("peers.poll-timeout")};
    out.plugins = plugins;
    out.network = network(values);
    out.log.level = level_from(values.text("log.level"));
    out.log.format = format_from(values.text("log.format"));
    out.log.color = values.given("log.color") ? values.flag("log.color") : output_is_terminal;
    out.log.pid = values.flag("log.pid");
    out.log.compat = values.flag("log.compat");
    return out;
}

}  // namespace conductor::config
