#include "core/opstack/bindings/plugin_requests.hpp"

#include <conductor/plugin.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "core/config/load.hpp"
#include "core/config/validate.hpp"
#include "core/lib/base/go_duration.hpp"

namespace conductor::opstack {

namespace {

constexpr const char* peers_id = "io.conductord.op-node-peers";
constexpr const char* driver_id = "io.conductord.op-node";
constexpr const char* health_aware_id = "io.conductord.health-aware";
constexpr const char* el_peers_id = "io.conductord.el-peers";
constexpr const char* builder_id = "io.conductord.rollup-boost";
constexpr const char* el_peers_endpoint = "execution-p2p";
constexpr const char* builder_endpoint = "rollup-boost";

// Each instance has its own thread (docs/adr/0005-one-thread-per-plugin-instance.md).
constexpr std::size_t checks_limit = 64;
constexpr std::size_t observers_limit = 16;

// Added to the time limit of the check, so that the HTTP request gets the whole timeout of its flag.
constexpr auto answer_margin = std::chrono::milliseconds{100};

/// A flag that sets an option of a bundled plugin.
struct FlagBinding {
    std::string_view flag;
    std::string_view plugin;
    const char* key;
    bool live;  ///< a reload applies it, and only the plugin needs it
};

constexpr FlagBinding flag_bindings[] = {
    {"healthcheck.unsafe-interval", sync_id, "unsafe_interval", true},
    {"healthcheck.safe-enabled", sync_id, "safe_enabled", true},
    {"healthcheck.safe-interval", sync_id, "safe_interval", true},
    {"healthcheck.timeout", sync_id, "empty_head_timeout", false},
    {"healthcheck.min-peer-count", peers_id, "min", true},
    {"healthcheck.execution-p2p-check-api", el_peers_id, "api", false},
    {"healthcheck.execution-p2p-min-peer-count", el_peers_id, "min", true},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-limit", builder_id, "tolerance_limit", true},
    {"healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds", builder_id,
     "tolerance_interval", false},
    {"sequencer.start-mode", driver_id, "start_mode", false},
};

using TomlValue = decltype(config::TomlNode::content);

TomlValue toml_value(const config::Value& value) {
    if (const auto* flag = std::get_if<bool>(&value)) return *flag;
    if (const auto* time = std::get_if<Duration>(&value)) return go_duration(*time);
    if (const auto* count = std::get_if<std::uint64_t>(&value))
        return static_cast<std::int64_t>(std::min<std::uint64_t>(*count, INT64_MAX));
    return std::get<std::string>(value);
}

/// Adds the options that flags set and the file does not.
void apply_flags(config::PluginInstance& instance, const config::Resolved& values) {
    const auto set = [&instance](std::string_view id, const char* key, TomlValue value) {
        if (id == instance.plugin && instance.options.find(key) == nullptr)
            instance.options.entries.push_back({key, {}, {{}, std::move(value)}});
    };
    for (const auto& binding : flag_bindings) {
        const auto& value = values.value(binding.flag);
        // The minimum of execution peers is 0 if its flag is not set. The plugin's default then applies.
        if (binding.plugin == el_peers_id && value == config::Value{std::uint64_t{0}}) continue;
        set(binding.plugin, binding.key, toml_value(value));
    }
    set(el_peers_id, "execution", el_peers_endpoint);
    set(builder_id, "boost", builder_endpoint);
    set(builder_id, "variant", values.flag("rollup-boost.next-enabled") ? "next" : "standard");
}

config::PluginInstance bundled_instance(const char* name, const char* id) {
    config::PluginInstance instance;
    instance.name = name;
    instance.plugin = id;
    return instance;
}

/// In op-conductor's order. Without `node.rpc` there is no op-node to ask.
std::vector<config::PluginInstance> default_checks(const config::Resolved& values,
                                                   const config::PluginTables& tables) {
    std::vector<config::PluginInstance> checks;
    if (config::asks_op_node(values, tables))
        checks = {bundled_instance("op-node-sync", sync_id), bundled_instance("op-node-peers", peers_id)};
    if (values.flag("healthcheck.execution-p2p-enabled"))
        checks.push_back(bundled_instance("el-peers", el_peers_id));
    if (values.flag("rollup-boost.enabled") || values.flag("rollup-boost.next-enabled")) {
        auto& boost = checks.emplace_back(bundled_instance("rollup-boost", builder_id));
        boost.timeout = values.duration("rollup-boost.healthcheck-timeout") + answer_margin;
    }
    return checks;
}

/// The default checks, followed by those of the file. A check in the file replaces a default one with the same
/// name or plugin.
std::vector<config::PluginInstance> all_checks(const config::Settings& settings) {
    auto checks = default_checks(settings.values, settings.plugins);
    std::erase_if(checks, [&](const config::PluginInstance& check) {
        return std::ranges::any_of(settings.plugins.health, [&](const config::PluginInstance& of_file) {
            return of_file.name == check.name || of_file.plugin == check.plugin;
        });
    });
    checks.insert(checks.end(), settings.plugins.health.begin(), settings.plugins.health.end());
    return checks;
}

Problems too_many(const std::vector<config::PluginInstance>& instances, std::size_t limit, const char* table,
                  const char* what) {
    return {plugin::to_prefix(instances[limit].place) + table + " \"" + instances[limit].name +
            "\": " + std::to_string(instances.size()) + " " + what + " are too many: at most " +
            std::to_string(limit) + " are allowed, because each needs a thread"};
}

}  // namespace

plugin::HttpEndpoints endpoints_of_flags(const config::Settings& settings) {
    if (settings.witness) return {};
    const auto& values = settings.values;
    const auto& boost_url = values.flag("rollup-boost.next-enabled")
                                ? values.text("rollup-boost.next-healthcheck-url")
                                : settings.execution.url;
    return {{"node", {settings.node.url, settings.node.timeout}},
            {"execution", {settings.execution.url, settings.execution.timeout}},
            {el_peers_endpoint, {values.text("healthcheck.execution-p2p-rpc-url"), settings.execution.timeout}},
            {builder_endpoint, {boost_url, values.duration("rollup-boost.healthcheck-timeout")}}};
}

Result<plugin::HttpEndpoint, ErrorText> endpoint_of(const config::Endpoint& table) {
    plugin::HttpEndpoint endpoint{.url = table.url,
                                  .timeout = table.timeout,
                                  .ca = table.ca,
                                  .cert = table.cert,
                                  .key = table.key,
                                  .token_file = table.token_file};
    if (table.token_file.empty()) return endpoint;
    const auto token = config::read_token(table.token_file);
    if (token.empty())
        return ErrorText{plugin::to_prefix(table.place) + "endpoint \"" + table.name + "\": token_file " +
                         table.token_file + " cannot be read or is empty"};
    endpoint.fields.emplace_back("Authorization", "Bearer " + token);
    return endpoint;
}

Result<plugin::HttpEndpoints, Problems> endpoints_of(const config::Settings& settings) {
    auto endpoints = endpoints_of_flags(settings);
    Problems problems;
    for (const auto& table : settings.plugins.endpoints) {
        if (auto endpoint = endpoint_of(table))
            endpoints[table.name] = std::move(*endpoint);
        else
            problems.push_back(endpoint.error().text);
    }
    if (!problems.empty()) return problems;
    return endpoints;
}

bool drives_op_node(const config::Settings& settings) {
    return !settings.plugins.driver || settings.plugins.driver->plugin == driver_id;
}

bool is_op_conductor_check(std::string_view id) {
    return id == sync_id || id == peers_id || id == el_peers_id || id == builder_id;
}

std::vector<std::string> advice_in_place_of_gates(const config::Settings& settings) {
    const auto& own = settings.plugins.health;
    std::vector<std::string> names;
    for (const auto& gate : default_checks(settings.values, settings.plugins)) {
        const bool intended = std::ranges::any_of(own, [&](const config::PluginInstance& check) {
            return check.name == gate.name || (check.plugin == gate.plugin && check.role == "gate");
        });
        const auto advice = std::ranges::find(own, gate.plugin, &config::PluginInstance::plugin);
        if (!intended && advice != own.end()) names.push_back(advice->name);
    }
    return names;
}

bool checks_builder(const config::Settings& settings) {
    return !settings.witness &&
           std::ranges::any_of(all_checks(settings), [](const config::PluginInstance& check) {
               return check.plugin == builder_id && check.role == "gate";
           });
}

bool is_live_plugin_flag(std::string_view name) {
    return std::ranges::any_of(flag_bindings,
                               [name](const auto& binding) { return binding.live && binding.flag == name; });
}

Result<std::vector<PluginRequest>, Problems> plugin_requests(const config::Settings& settings) {
    const auto checks = all_checks(settings);
    const auto& observers = settings.plugins.observers;
    if (checks.size() > checks_limit) return too_many(checks, checks_limit, "health", "health checks");
    if (observers.size() > observers_limit)
        return too_many(observers, observers_limit, "observers", "observers");

    std::vector<PluginRequest> out;
    const auto add = [&](std::string_view kind, const std::string& table, config::PluginInstance instance) {
        if (settings.witness && kind != CONDUCTOR_OBSERVER) return;
        apply_flags(instance, settings.values);
        // Whether a member checks a builder is a part of its rank, which is set up at the start.
        const bool fixed =
            instance.plugin == builder_id || (kind != CONDUCTOR_HEALTH_CHECK && kind != CONDUCTOR_OBSERVER);
        const bool if_installed = instance.plugin == health_aware_id && !settings.plugins.transfer;
        out.push_back({instance, std::string{kind}, table + " \"" + instance.name + '"', fixed, if_installed});
    };
    for (const auto& check : checks) add(CONDUCTOR_HEALTH_CHECK, "health", check);
    add(CONDUCTOR_SEQUENCER_DRIVER, "driver",
        settings.plugins.driver.value_or(bundled_instance("op-node", driver_id)));
    if (!settings.witness &&
        settings.values.text("healthcheck.execution-p2p-rpc-url") != settings.values.text("execution.rpc"))
        out.back().if_declared.push_back(
            {"execution_fallback", {}, {{}, config::TomlArray{config::TomlNode{{}, el_peers_endpoint}}}});
    if (settings.plugins.transfer)
        add(CONDUCTOR_LEADER_TRANSFER, "transfer", *settings.plugins.transfer);
    else if (settings.values.flag("raft.round-robin-leader-transfer"))
        add(CONDUCTOR_LEADER_TRANSFER, "transfer", bundled_instance("round-robin", round_robin_id));
    else if (!settings.compat_go)  // without a strategy Raft chooses the target, as in op-conductor
        add(CONDUCTOR_LEADER_TRANSFER, "transfer", bundled_instance("health-aware", health_aware_id));
    for (const auto& observer : observers) add(CONDUCTOR_OBSERVER, "observers", observer);
    return out;
}

}  // namespace conductor::opstack
