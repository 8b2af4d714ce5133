#include "core/config/build.hpp"

#include <algorithm>

#include "core/base/text.hpp"
#include "core/config/validate.hpp"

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

RaftSettings raft(const Resolved& v) {
    RaftSettings out;
    out.server_id = v.text("raft.server.id");
    out.storage_dir = v.text("raft.storage.dir");
    out.bootstrap = v.flag("raft.bootstrap");
    out.heartbeat_timeout = v.duration("raft.heartbeat-timeout");
    out.lease_timeout = v.duration("raft.lease-timeout");
    out.election_timeout = election_timeout_of(v);
    out.transfer_timeout = v.duration("raft.transfer-timeout");
    out.join = v.text("raft.join") == "new" ? Join::fresh : Join::automatic;
    out.fast_failover = v.flag("raft.fast-failover");
    out.max_message_size = v.count("raft.max-message-size");
    out.allow_cidr = v.list("raft.allow-cidr");
    return out;
}

HealthSettings health(const Resolved& v) {
    HealthSettings out;
    out.interval = v.duration("healthcheck.interval");
    out.unsafe_interval = v.duration("healthcheck.unsafe-interval");
    out.timeout = v.duration("healthcheck.timeout");
    out.failures_to_unhealthy = v.count("healthcheck.failures-to-unhealthy");
    out.successes_to_healthy = v.count("healthcheck.successes-to-healthy");
    return out;
}

CommitSettings commit(const Resolved& v) {
    CommitSettings out;
    out.go_on_sibling = v.text("commit.on-sibling") == "go";
    out.strict = v.flag("commit.strict");
    const auto& check = v.text("commit.check-hash");
    out.check_hash = check == "off" ? CheckHash::off : check == "sync" ? CheckHash::sync : CheckHash::async;
    return out;
}

RpcSettings rpc(const Resolved& v) {
    RpcSettings out;
    out.addr = listen_host(v, "rpc.addr");
    out.port = port(v, "rpc.port");
    out.enable_admin = v.flag("rpc.enable-admin");
    out.enable_proxy = v.flag("rpc.enable-proxy");
    out.status_page = v.flag("rpc.status-page");
    out.json_body_limit = megabytes(v, "rpc.http-body-limit-mb");
    out.binary_body_limit = megabytes(v, "rpc.binary-body-limit-mb");
    out.proxy_methods = v.list("proxy.methods");
    return out;
}

RelaySettings relay(const Resolved& v) {
    RelaySettings out;
    out.urls = builder_urls(v);
    out.addr = listen_host(v, "websocket.addr");
    out.port = port(v, "websocket.server-port");
    out.ca = v.text("rollupboost.ws-ca");
    return out;
}

PluginSettings plugins(const Resolved& v, const FileContents& file) {
    PluginSettings out;
    out.directories = v.list("plugins.directories");
    out.allow = v.list("plugins.allow");
    out.trust = v.text("plugins.trust") == "user" ? PluginTrust::user : PluginTrust::root;
    out.drafts = v.flag("plugins.drafts");
    out.health = file.health;
    out.driver = file.driver;
    out.transfer = file.transfer;
    out.endpoints = file.endpoints;
    return out;
}

NetworkSettings network(const Resolved& v) {
    constexpr std::string_view prefix = "override.";
    NetworkSettings out;
    out.profile = v.text("network");
    out.rollup_config_path = v.text("rollup.config");
    for (const auto& option : options())
        if (option.name.starts_with(prefix) && option.type == Type::count && v.given(option.name))
            out.overrides.emplace(option.name.substr(prefix.size()), v.count(option.name));
    return out;
}

logging::Level level_from(std::string_view word) {
    using logging::Level;
    if (word == "trace" || word == "trce") return Level::trace;
    if (word == "debug" || word == "dbug") return Level::debug;
    if (word == "warn") return Level::warn;
    if (word == "error" || word == "eror") return Level::error;
    if (word == "crit") return Level::crit;
    return Level::info;
}

logging::Format format_from(std::string_view word) {
    using logging::Format;
    if (word == "terminal") return Format::terminal;
    if (word == "logfmt") return Format::logfmt;
    if (word == "logfmtms") return Format::logfmtms;
    if (word == "json") return Format::json;
    if (word == "jsonms") return Format::jsonms;
    return Format::text;
}

}  // namespace

LogSettings log_settings(const Resolved& values, bool output_is_terminal) {
    LogSettings out;
    out.level = level_from(values.text("log.level"));
    out.format = format_from(values.text("log.format"));
    out.color = values.given("log.color") ? values.flag("log.color") : output_is_terminal;
    out.pid = values.flag("log.pid");
    out.compat = values.flag("log.compat");
    return out;
}

Settings build(const Resolved& v, const FileContents& file, const LogSettings& log) {
    Settings out;
    out.values = v;
    if (v.text("healthcheck.execution-p2p-rpc-url").empty())
        out.values.set("healthcheck.execution-p2p-rpc-url", v.text("execution.rpc"));
    if (v.text("healthcheck.execution-p2p-check-api").empty())
        out.values.set("healthcheck.execution-p2p-check-api", "net");
    out.compat_go = v.text("compat") == "go";
    out.consensus = {listen_host(v, "consensus.addr"), port(v, "consensus.port"),
                     v.text("consensus.advertised")};
    out.raft = raft(v);
    out.storage = {v.duration("storage.lock-wait"), v.count("storage.retain-bytes"),
                   v.flag("storage.give-up-unreadable")};
    out.node = {v.text("node.rpc"), v.duration("node.rpc-timeout")};
    out.execution = {v.text("execution.rpc"), v.duration("execution.rpc-timeout")};
    out.health = health(v);
    out.control = {v.flag("paused"), v.flag("paused.persist")};
    out.commit = commit(v);
    out.rpc = rpc(v);
    out.relay = relay(v);
    out.metrics = {v.flag("metrics.enabled"), listen_host(v, "metrics.addr"), port(v, "metrics.port")};
    out.peers = {{}, v.duration("peers.poll-interval"), v.duration("peers.poll-timeout")};
    out.plugins = plugins(v, file);
    out.network = network(v);
    out.log = log;
    return out;
}

}  // namespace conductor::config
