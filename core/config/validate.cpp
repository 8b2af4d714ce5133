#include "core/config/validate.hpp"

#include <algorithm>

#include "core/config/addresses.hpp"
#include "core/config/raw_value.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/ip_network.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/stray_syntax.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t last_port = 65535;
constexpr std::uint64_t largest_body = largest_body_mb << 20U;
constexpr std::string_view config_prefix = "failed to create conductor: invalid config: ";
constexpr std::string_view health_prefix =
    "failed to create conductor: invalid config: invalid health check config: ";
constexpr std::string_view raft_prefix =
    "failed to create conductor: failed to initialize consensus: failed to create raft consensus: failed to "
    "create raft: ";
constexpr std::string_view relay_prefix =
    "failed to create conductor: failed to initialize flashblocks handler: failed to create flashblocks "
    "handler: ";

class Validator {
public:
    explicit Validator(const Resolved& values) : values_{values} {}

    void conductor() {
        not_empty("consensus.addr", "missing consensus address");
        port("consensus.port", "invalid RPC port");
        not_empty("raft.server.id", "missing raft server ID");
        not_empty("raft.storage.dir", "missing raft storage directory");
        if (values_.text("raft.implementation") == "etcd")
            add_as_written(
                "raft.implementation",
                "conductord speaks the Raft protocol of hashicorp, so it cannot join members that use etcd; "
                "for a cluster without such members, remove this setting");
        if (values_.flag("witness")) return;
        not_empty("node.rpc", "missing node RPC");
        not_empty("execution.rpc", "missing geth RPC");
        if (values_.flag("rollup-boost.enabled") && values_.flag("rollup-boost.next-enabled"))
            add(config_prefix, "only one of rollup-boost or rollup-boost next healthchecks can be enabled",
                "rollup-boost.enabled");
        if (values_.flag("rollup-boost.next-enabled") &&
            values_.text("rollup-boost.next-healthcheck-url").empty())
            add(config_prefix, "missing rollup-boost next healthcheck URL",
                "rollup-boost.next-healthcheck-url");
    }

    void health() {
        if (given("healthcheck.interval") && values_.duration("healthcheck.interval") == 0s)
            add(health_prefix, "missing health check interval", "healthcheck.interval");
        if (values_.duration("healthcheck.safe-interval") == 0s)
            add(health_prefix, "missing safe interval", "healthcheck.safe-interval");
        if (given("healthcheck.min-peer-count") && values_.count("healthcheck.min-peer-count") == 0)
            add(health_prefix, "missing minimum peer count", "healthcheck.min-peer-count");
        if (values_.flag("healthcheck.execution-p2p-enabled")) {
            if (values_.count("healthcheck.execution-p2p-min-peer-count") == 0)
                add(health_prefix, "missing minimum el p2p peers", "healthcheck.execution-p2p-min-peer-count");
            const auto& api = values_.text("healthcheck.execution-p2p-check-api");
            if (!api.empty() && api != "net" && api != "admin")
                add(health_prefix, "invalid el p2p check api", "healthcheck.execution-p2p-check-api");
        }
        const bool limit = values_.count("healthcheck.rollup-boost-partial-healthiness-tolerance-limit") != 0;
        const bool interval =
            values_.duration("healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds") != 0s;
        if (limit != interval)
            problems_.push_back(
                {std::string{health_prefix},
                 "only one of RollupBoostPartialHealthinessToleranceLimit or "
                 "RollupBoostPartialHealthinessToleranceIntervalSeconds found to be defined. Either "
                 "define both of them or none."});
    }

    void servers() {
        if (values_.flag("metrics.enabled"))
            port("metrics.port", "invalid metrics config: invalid metrics port");
        if (values_.flag("pprof.enabled")) port("pprof.port", "invalid pprof config: invalid pprof port");
        port("rpc.port", "invalid rpc config: invalid RPC port");
        body_limit("rpc.http-body-limit-mb", "HTTP body limit");
        body_limit("rpc.binary-body-limit-mb", "binary body limit");
        const auto relay_port = values_.integer("websocket.server-port");
        if (!builder_urls(values_).empty() && (relay_port < 0 || relay_port > last_port))
            add(relay_prefix, "WebSocket server port invalid: " + std::to_string(relay_port),
                "websocket.server-port");
    }

    // The limits of hashicorp/raft.
    void raft() {
        constexpr auto least = 5ms;
        const auto heartbeat = values_.duration("raft.heartbeat-timeout");
        const auto lease = values_.duration("raft.lease-timeout");
        const auto election = election_timeout_of(values_);
        if (heartbeat < least) add(raft_prefix, "HeartbeatTimeout is too low", "raft.heartbeat-timeout");
        if (election < least) add(raft_prefix, "ElectionTimeout is too low", "raft.election-timeout");
        if (values_.duration("raft.snapshot-interval") < least)
            add(raft_prefix, "SnapshotInterval is too low", "raft.snapshot-interval");
        if (lease < least) add(raft_prefix, "LeaderLeaseTimeout is too low", "raft.lease-timeout");
        if (lease > heartbeat)
            add(raft_prefix,
                "LeaderLeaseTimeout (" + go_duration(lease) + ") cannot be larger than heartbeat timeout (" +
                    go_duration(heartbeat) + ")",
                "raft.lease-timeout");
        if (election < heartbeat)
            add(raft_prefix,
                "ElectionTimeout (" + go_duration(election) +
                    ") must be equal or greater than Heartbeat Timeout (" + go_duration(heartbeat) + ")",
                "raft.election-timeout");
    }

    void fork_options() {
        one_of("raft.storage.backend", {"boltdb", "wal"}, "invalid raft storage backend ");
        one_of("raft.backend", {"bbolt", "mdb", "pebble", "badger", "leveldb"}, "invalid raft backend ");
        if (values_.count("raft.mdb.max-size") == 0)
            add(config_prefix, "invalid raft mdb max size: must be greater than zero", "raft.mdb.max-size");
        if (values_.flag("reorg-recovery.enabled") && values_.text("execution.ws-url").empty())
            add(config_prefix, "reorg-recovery enabled but missing execution WS URL (--execution.ws-url)",
                "reorg-recovery.enabled");
    }

    void above_zero(std::string_view name) {
        if (values_.duration(name) <= 0s) add(config_prefix, "must be a duration above 0", name);
    }

    void addresses() {
        std::vector<std::string_view> urls{"node.rpc", "execution.rpc", "healthcheck.execution-p2p-rpc-url"};
        if (values_.flag("rollup-boost.next-enabled")) urls.emplace_back("rollup-boost.next-healthcheck-url");
        for (const auto name : urls)
            if (!values_.text(name).empty()) add_as_written(name, url_error(values_.text(name)));
        url_list("rollupboost.ws-url", builder_urls(values_),
                 [](const auto& url) { return url_error(url, "ws"); });
        url_list("peers.rpc", values_.list("peers.rpc"),
                 [](const auto& item) { return parse_peer(item).error().text; });
        for (const auto name : listen_options(values_)) add_as_written(name, host_error(values_.text(name)));
        if (const auto& address = values_.text("consensus.advertised");
            address.find_first_of("/, ") != std::string::npos)
            add_as_written("consensus.advertised",
                           quoted_value(address) + " must be one HOST:PORT, without scheme");
    }

    void range(const Option& option) {
        const auto& value = values_.value(option.name);
        if (option.positive) above_zero(option.name);
        if (values_.is_auto(option.name)) return;
        if (!option.least.empty() && value < *parse_value(option, option.least))
            add(config_prefix, "must be " + std::string{option.least} + " or more", option.name);
        if (!option.most.empty() && value > *parse_value(option, option.most))
            add(config_prefix, "must be " + std::string{option.most} + " or less", option.name);
    }

    void conductord_options(const std::vector<PeerRpc>& peers) {
        for (const auto& option : options()) range(option);
        const auto& id = values_.text("raft.server.id");
        if (id.find('/') != std::string::npos || id == "." || id == "..")
            add_as_written(
                "raft.server.id",
                go_quote(id) + R"( names the data directory, so it must not contain "/" or be "." or "..")");
        // op-conductor reads 0 as "no timeout". Accept that only if the check is off.
        if (values_.flag("rollup-boost.enabled") || values_.flag("rollup-boost.next-enabled"))
            above_zero("rollup-boost.healthcheck-timeout");
        // A shorter time would end every leadership before its first block.
        if (const auto limit = values_.duration("control.block-timeout"); limit > 0s && limit < 200ms)
            add(config_prefix, "must be 0, or 200ms or more", "control.block-timeout");
        if (values_.duration("control.retry-min") > values_.duration("control.retry-max"))
            add(config_prefix, "is larger than control.retry-max", "control.retry-min");
        // Otherwise a block that the leader has accepted could never reach this member.
        if (values_.count("raft.max-message-size") <= largest_body)
            add(config_prefix, "must be above 256MiB, the largest body of a commit", "raft.max-message-size");
        for (const auto& network : values_.list("raft.allow-cidr"))
            if (!IpNetwork::parse(network))
                add(config_prefix, go_quote(network) + " is not a network", "raft.allow-cidr");
        for (auto peer = peers.begin(); peer != peers.end(); ++peer)
            if (std::find_if(peers.begin(), peer, [&](const PeerRpc& p) { return p.id == peer->id; }) != peer)
                add(config_prefix, "id " + go_quote(peer->id) + " is listed twice", "peers.rpc");
    }

    std::vector<Problem> take() { return std::move(problems_); }

private:
    [[nodiscard]] bool given(std::string_view name) const { return values_.given(name); }

    // The operator has not written the values of a profile, so their problems name the profile.
    void add(std::string_view prefix, const std::string& text, std::string_view option,
             const std::string& value = {}) {
        const auto name =
            values_.source(option) == Source::profile ? values_.origin(option) : std::string{option};
        problems_.push_back(
            {std::string{prefix}, text + " (" + name + (value.empty() ? "" : ": " + value) + ")"});
    }

    /// Unless `error` is empty, reports it under the flag, variable or key that set the option.
    void add_as_written(std::string_view name, const std::string& error) {
        if (!error.empty() && !was_reported_as_placeholder(name))
            problems_.push_back(
                {std::string{config_prefix}, values_.origin(name) + ": " + error, values_.origin(name)});
    }

    // An item without a scheme may be the rest of a secret that contains a comma. Then no item is quoted alone.
    void url_list(std::string_view name, const std::vector<std::string>& items,
                  std::string (*error_of)(const std::string&)) {
        const auto list = text::join(items, ",");
        if (split_before_urls(list).size() < items.size() &&
            std::ranges::any_of(items, [](const auto& item) { return masked_url(item) != item; }) &&
            std::ranges::any_of(items, [&](const auto& item) { return !error_of(item).empty(); }))
            return add_as_written(name, go_quote(masked_urls(list)) +
                                            ": each URL needs a scheme; inside a URL write a comma as %2C");
        for (const auto& item : items) add_as_written(name, error_of(item));
    }

    // The loader handles a placeholder in a file, which may be only a warning.
    [[nodiscard]] bool was_reported_as_placeholder(std::string_view name) const {
        if (values_.source(name) < Source::variable) return false;
        if (const auto* text = std::get_if<std::string>(&values_.value(name))) return has_placeholder(*text);
        return std::ranges::any_of(values_.list(name), has_placeholder);
    }

    // missing_options() covers options that are not set.
    void not_empty(std::string_view name, const std::string& text) {
        if (given(name) && values_.text(name).empty()) add(config_prefix, text, name);
    }

    void port(std::string_view name, const std::string& text) {
        const auto number = values_.integer(name);
        if (number < 0 || number > last_port) add(config_prefix, text, name, std::to_string(number));
    }

    void body_limit(std::string_view name, const std::string& subject) {
        const auto limit = values_.integer(name);
        if (limit < 1)
            add(config_prefix, subject + " must be greater than 0, got " + std::to_string(limit) + "MB", name);
    }

    void one_of(std::string_view name, std::initializer_list<std::string_view> choices,
                const std::string& text) {
        const auto& choice = values_.text(name);
        if (std::ranges::find(choices, std::string_view{choice}) == choices.end())
            add(config_prefix, text + go_quote(choice), name);
    }

    const Resolved& values_;
    std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> validate(const Resolved& values, const std::vector<PeerRpc>& peers) {
    Validator validator{values};
    validator.conductor();
    validator.health();
    validator.servers();
    validator.raft();
    validator.fork_options();
    validator.addresses();
    validator.conductord_options(peers);
    return validator.take();
}

std::string joined(const std::vector<Problem>& problems) {
    std::string out;
    const std::string* prefix = nullptr;
    for (const auto& problem : problems) {
        if (!out.empty()) out += "; ";
        if (prefix == nullptr || *prefix != problem.prefix) out += problem.prefix;
        prefix = &problem.prefix;
        out += problem.text;
    }
    return out;
}

Duration election_timeout_of(const Resolved& values) {
    if (!values.is_auto("raft.election-timeout")) return values.duration("raft.election-timeout");
    return std::max<Duration>(1s, values.duration("raft.heartbeat-timeout"));
}

namespace {

bool has_own_driver(const PluginTables& tables) {
    return tables.driver && !tables.driver->plugin.starts_with("io.conductord.");
}

}  // namespace

bool asks_op_node(const Resolved& values, const PluginTables& tables) {
    return !has_own_driver(tables) || values.given("node.rpc");
}

std::vector<std::string> missing_options(const Resolved& values, const PluginTables& tables) {
    std::vector<std::string> out;
    const auto needed = [&](std::string_view name) {
        if (name.ends_with(".rpc") && has_own_driver(tables)) return false;
        if (name == "healthcheck.min-peer-count" && !asks_op_node(values, tables)) return false;
        return !values.flag("witness") || name.starts_with("consensus.") || name.starts_with("raft.");
    };
    for (const auto* name :
         {"consensus.addr", "consensus.port", "raft.server.id", "raft.storage.dir", "node.rpc", "execution.rpc",
          "healthcheck.interval", "healthcheck.unsafe-interval", "healthcheck.min-peer-count"})
        if (needed(name) && !values.given(name) &&
            (find_option(name)->need == Need::required || values.text("compat") == "go"))
            out.emplace_back(name);
    return out;
}

std::vector<std::string> builder_urls(const Resolved& values) {
    std::vector<std::string> out;
    for (const auto& part : values.list("rollupboost.ws-url"))
        if (!out.empty() && out.back().find('?') != std::string::npos && part.find("://") == std::string::npos)
            out.back() += "," + part;
        else
            out.push_back(part);
    return out;
}

std::vector<std::string_view> listen_options(const Resolved& values) {
    std::vector<std::string_view> out{"consensus.addr", "rpc.addr"};
    if (values.flag("metrics.enabled")) out.emplace_back("metrics.addr");
    if (!builder_urls(values).empty()) out.emplace_back("websocket.addr");
    return out;
}

}  // namespace conductor::config
