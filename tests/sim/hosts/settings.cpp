#include "settings.hpp"

#include "core/daemon/control/control_settings.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/plugin/profiles/network_lookup.hpp"
#include "world.hpp"

namespace conductor::sim::hosts {

namespace {

NodeKind kind_in_settings(const Host& host) {
    return host.world.follows_manual ? host.node.kind : NodeKind::op_node;
}

config::Environment variables_of(const Host& host, Setup setup, const std::string& peers) {
    config::Environment out{{"OP_CONDUCTOR_RAFT_SERVER_ID", host.id},
                            {"OP_CONDUCTOR_CONSENSUS_ADVERTISED", host.raft_address()},
                            {"OP_CONDUCTOR_RPC_ADDR", "0.0.0.0"},
                            {"OP_CONDUCTOR_RPC_PORT", "8547"},
                            {"OP_CONDUCTOR_WITNESS", host.witness ? "true" : "false"},
                            {"OP_CONDUCTOR_PRIORITY", std::to_string(host.priority)}};
    if (setup == Setup::readme)
        out.emplace("OP_CONDUCTOR_NETWORK", "unichain-mainnet");  // blocks of 1 s
    else
        out.insert(
            {{"OP_CONDUCTOR_HEALTHCHECK_INTERVAL", "1"}, {"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", "12"}});
    if (host.world.block_timeout > Duration::zero())
        out.emplace("OP_CONDUCTOR_CONTROL_BLOCK_TIMEOUT", go_duration(host.world.block_timeout));
    if (const auto interval = host.world.unsafe_interval)
        out["OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL"] = std::to_string(interval->count());
    if (host.founds) out.emplace("OP_CONDUCTOR_RAFT_BOOTSTRAP", "true");
    if (host.starts_paused) out.emplace("OP_CONDUCTOR_PAUSED", "true");
    if (kind_in_settings(host) == NodeKind::base) out["OP_CONDUCTOR_NETWORK"] = "base-mainnet";
    if (kind_in_settings(host) == NodeKind::kona) out.emplace("OP_CONDUCTOR_COMMIT_ON_SIBLING", "go");
    if (setup == Setup::compat_go) out.emplace("OP_CONDUCTOR_COMPAT", "go");
    if (!lists_peers(setup)) return out;
    out.insert({{"OP_CONDUCTOR_PEERS_RPC", peers}, {"OP_CONDUCTOR_PAUSED_PERSIST", "true"}});
    return out;
}

HostSettings read_settings(const Host& host, const std::string& peers) {
    const config::Files no_files{[](const std::string&) -> Result<config::FileText, ErrorText> {
                                     return ErrorText{"no such file or directory"};
                                 },
                                 [](const std::string&) { return false; },
                                 [](const std::string&) { return std::vector<std::string>{}; }};
    HostSettings out;
    out.local = config::find_local_daemon(variables_of(host, Setup::packaged, peers), no_files);
    config::Dependencies deps;
    deps.environment = variables_of(host, host.world.setup, peers);
    deps.files = no_files;
    deps.profile = [](const std::string& name) {
        return plugin::read_network(name, {plugin::network_providers().back()});
    };
    out.daemon = config::load_unchecked(deps, out.local.problems);
    if (!out.local.problems.empty()) throw Violation{"settings: " + out.local.problems.front()};
    const auto& settings = out.daemon;
    out.raft = daemon::raft_node_options(settings, host.raft_address()).raft;
    const control::CheckPlan check{.settings = {.instance = "op-node"},
                                   .limit = settings.values.duration("healthcheck.timeout")};
    const control::CheckPlan custom{.settings = {.instance = "custom"}, .limit = check.limit};
    out.member = daemon::member_settings(settings, "simulated", 1, {}, {check, custom});
    return out;
}

}  // namespace

// Reading the options takes longer than a whole seed, so the results are kept.
const HostSettings& settings_of(const Host& host) {
    static std::map<std::string, HostSettings> known;
    std::string peers;
    for (const auto* peer : host.peers)
        peers += (peers.empty() ? "" : ",") + peer->id + "=http://" + peer->ip + ":8547";
    auto key = peers;
    for (const auto& [name, value] : variables_of(host, host.world.setup, peers))
        key.append(name).append(value);
    const auto found = known.find(key);
    return found != known.end() ? found->second : known.emplace(key, read_settings(host, peers)).first->second;
}

}  // namespace conductor::sim::hosts
