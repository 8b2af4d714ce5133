#include "core/tools/conductorctl/cluster/selection.hpp"

#include <cstdlib>
#include <filesystem>

#include "core/config/packaged_chain.hpp"

namespace conductor::conductorctl {
namespace {

void drop_variable(Context& context, const std::string& option) {
    if (!context.is_typed(option)) context.values.erase(option);
}

bool is_file(const std::filesystem::path& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path, ignored);
}

// The file then counts as named by the user, so no variable of the shell changes what it says.
void use_env_file(Context& context, const std::string& path) {
    context.values["--env-file"] = {path};
    context.typed.insert("--env-file");
}

void find_env_file(Context& context) {
    if (context.is_typed("--env-file")) return;
    if (context.has("--config")) {
        const auto beside = std::filesystem::path{context.value("--config")}.parent_path() / "conductord.env";
        if (is_file(beside)) use_env_file(context, beside);
        return;
    }
    const auto network = context.value("--network");
    if (network.empty() || network.find('/') != std::string::npos) return;
    // The networks of a cluster file need not run on this host.
    const auto of_instance = config::PackagedChain{network}.env_file();
    if (cluster_file_path(context).empty() || is_file(of_instance)) use_env_file(context, of_instance);
}

}  // namespace

void select_chain(Context& context) {
    const auto typed = [&context](const char* option) { return context.is_typed(option); };
    const bool names_file = typed("--cluster") || typed("CLUSTER_FILE");
    const bool names_daemon = typed("--rpc") || typed("--env-file") || typed("--config");
    // A cluster file and a network complete each other, so either may come from a variable.
    if (names_file || names_daemon || typed("--network")) drop_variable(context, "--rpc");
    if (typed("--all-networks"))
        for (const auto* option : {"--rpc", "--network"}) drop_variable(context, option);
    if (names_daemon && !names_file && !typed("--network")) {
        drop_variable(context, "--cluster");
        drop_variable(context, "--network");
    }
    // op-conductor-ops names its file in this variable.
    if (const char* of_ops = std::getenv("CONDUCTOR_CONFIG");
        of_ops != nullptr && *of_ops != '\0' && !context.has("--rpc") && !names_daemon)
        context.values.emplace("--cluster", std::vector<std::string>{of_ops});
    find_env_file(context);
}

void select_network(Context& context, const std::string& network) {
    context.values["--network"] = {network};
    context.repeat_in_fixes("--network", {network});
    find_env_file(context);
}

void select_local_chain(Context& context, const config::PackagedChain& chain) {
    context.values.erase("--cluster");
    use_env_file(context, chain.env_file());
    if (!chain.instance.empty()) select_network(context, chain.instance);
}

bool selects_chain(const Context& context) {
    return context.has("--rpc") || context.has("--cluster") || context.has("--network") ||
           context.has("--config") || context.is_typed("--env-file") ||
           context.value("--env-file") != config::PackagedChain{}.env_file();
}

std::string cluster_file_path(const Context& context) {
    for (const auto* name : {"CLUSTER_FILE", "--cluster"}) {
        if (!context.has(name)) continue;
        if (context.value(name).empty()) throw CommandError{std::string{name} + " is empty", {}, exit_usage};
        return context.value(name);
    }
    return {};
}

}  // namespace conductor::conductorctl
