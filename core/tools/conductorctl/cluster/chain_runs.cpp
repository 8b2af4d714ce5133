#include "core/tools/conductorctl/cluster/chain_runs.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <utility>

#include "core/lib/resources/resources.hpp"
#include "core/tools/conductorctl/cluster/cluster_file.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::array credential_options{"--cert", "--token-file", "--client-cert", "--client-key"};
/// What `doctor` needs for a chain of five members.
constexpr std::size_t descriptors_of_chain = 24;

auto severity_of(const ChainRun& run) {
    constexpr std::array worst_last{exit_ok, exit_degraded, exit_usage, exit_failed, exit_no_leader};
    return std::ranges::find(worst_last, run.code) - worst_last.begin();
}

void run_one(ChainRun& run, const std::function<int(ChainRun&)>& command) {
    run.out.str({});
    run.err.str({});
    run.error.reset();
    try {
        run.code = command(run);
    } catch (const CommandError& error) {
        run.error = error;
    } catch (const std::exception& error) {
        run.error = CommandError{error.what()};
    }
    if (run.error) run.code = run.error->code;
}

}  // namespace

ChainRun::ChainRun(const Context& all, std::string network)
    : name{std::move(network)},
      context{.out = out,
              .err = err,
              .command = all.command,
              .format = all.format,
              .color = all.color,
              .values = all.values,
              .address_options = all.address_options,
              .typed = all.typed} {}

ChainRuns chains_of_file(const Context& context) {
    ChainRuns runs;
    for (const auto& network : read_networks(context)) {
        auto& own = runs.emplace_back(context, network.name).context;
        select_network(own, network.name);
        // These options cannot mean each network, so a network's own credentials come first.
        for (const auto* option : credential_options) own.typed.erase(option);
    }
    if (runs.size() > 1 && context.has("--token-file"))
        context.warn("--token-file goes to each network that has no token_file or client_cert of its own");
    return runs;
}

ChainRuns chains_of_host(const Context& context) {
    ChainRuns runs;
    for (const auto& chain : local_chains()) {
        auto& own = runs.emplace_back(context, chain.name()).context;
        runs.back().local = std::make_shared<const LocalChain>(chain);
        // Each chain has its credentials here, and must not get those of another.
        for (const auto* option : credential_options) own.values.erase(option);
        own.address_options.clear();
        select_local_chain(own, chain.place);
    }
    return runs;
}

ChainRuns all_networks(const Context& context) {
    const bool reads = context.command == "status" || context.command == "doctor";
    const bool of_file = reads && context.has("--cluster");
    const auto refuse = [&](const char* option) {
        if (context.is_typed(option))
            throw CommandError{
                std::string{option} + " cannot be combined with " + context.command + " --all-networks",
                {},
                exit_usage};
    };
    std::ranges::for_each(std::array{"--network", "--rpc", "--env-file", "--config", "ID", "--to", "OLD",
                                     "--member-rpc", "--if-version"},
                          refuse);
    if (!of_file) {
        refuse("--cluster");
        std::ranges::for_each(credential_options, refuse);
    }
    auto runs = of_file ? chains_of_file(context) : chains_of_host(context);
    if (runs.empty() && of_file)
        throw CommandError{cluster_file_path(context) + " has no table [networks.NAME]", {}, exit_usage};
    if (runs.empty() && known_chains().empty())
        throw CommandError{
            std::string{"this user finds no configured chain in "} + config::packaged_configuration,
            "Run the command with sudo on a member's host."};
    // The same command may run on hosts that lack that chain.
    for (const auto& name : context.list("--except"))
        if (runs.remove_if([&](const ChainRun& run) { return run.name == name; }) == 0)
            context.warn("--except " + name + " names no chain that runs or is enabled");
    const bool may_be_none = context.command == "drain" || context.command == "undrain";
    if (runs.empty() && !may_be_none)
        throw CommandError{"no chain is left that runs or is enabled", "Name a chain with --network NAME."};
    return runs;
}

const ChainRun& run_on_each(const Context& context, ChainRuns& runs,
                            const std::function<int(ChainRun&)>& command) {
    const auto room = allow_more_descriptors() / descriptors_of_chain;
    boost::asio::thread_pool threads{std::clamp<std::size_t>(room, 1, runs.size())};
    for (auto& run : runs) boost::asio::post(threads, [&] { run_one(run, command); });
    threads.join();
    for (const auto& run : runs)
        for (const auto& warning : run.context.warned) context.warn(warning);
    return *std::ranges::max_element(runs, {}, severity_of);
}

}  // namespace conductor::conductorctl
