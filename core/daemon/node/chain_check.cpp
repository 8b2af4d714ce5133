#include "core/daemon/node/chain_check.hpp"

#include <ranges>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

// The check ends after 5 minutes. The health checks report a node that stays unreachable.
constexpr int attempts = 20;
constexpr auto retry_interval = std::chrono::seconds{15};

}  // namespace

opstack::ChainFacts facts_for(const config::NetworkSettings& network, opstack::ChainFacts facts) {
    if (facts.empty()) facts = opstack::facts_in_rollup_config(network.rollup_config);
    if (!facts.empty())
        for (const auto& [fork, time] : network.overrides) facts["forks." + fork] = std::to_string(time);
    return facts;
}

ChainCheck::ChainCheck(asio::io_context& core, const config::Settings& settings, opstack::ChainFacts facts)
    : core_{core}, settings_{settings}, facts_{std::move(facts)} {
    if (facts_.empty() && !settings.network.unknown) return;
    if (auto node = opstack::execution_node(settings); node && !facts_.empty())
        pending_.push_back({std::move(*node), "eth_chainId", &opstack::facts_in_chain_id});
    if (auto node = opstack::consensus_node(settings))
        pending_.push_back({std::move(*node), "optimism_rollupConfig", &opstack::facts_in_rollup_config});
}

void ChainCheck::begin() {
    tasks_.spawn(core_.get_executor(), run());
}

asio::awaitable<void> ChainCheck::run() {
    for (int i = 0; i < attempts; ++i) {
        const auto queries = std::exchange(pending_, {});
        Responses responses;
        for (const auto& query : queries) {
            http::RpcCall call{query.node, query.method};
            call.limit = settings_.node.timeout;
            call.repeat = http::Repeat::once;
            const auto answer = co_await rpc_.call(std::move(call));
            if (answer) {
                responses[query.method] = query.read(*answer);
            } else if (answer.error().kind == http::RpcFailure::Kind::remote) {
                log_rejection(query.method, answer.error().message);
            } else {
                pending_.push_back(query);
            }
        }
        compare(responses);
        if (pending_.empty()) break;
        co_await pause_for(retry_interval);
    }
}

void ChainCheck::log_rejection(const std::string& method, const std::string& error) const {
    if (!facts_.empty())
        return logging::info("node does not report its chain", {{"method", method}, {"err", error}});
    logging::error("network is unknown and the node does not report its chain: check network and node.rpc",
                   {{"network", settings_.network.profile},
                    {"method", method},
                    {"err", error},
                    {"event", "network_unidentified"}});
}

// On a wrong network nearly all facts differ. One line has the values of the most telling fact and the names of
// all.
void ChainCheck::compare(const Responses& responses) const {
    if (facts_.empty()) return;
    const auto& network = settings_.network;
    const auto& source =
        network.profile.empty() || network.unknown ? network.rollup_config_path : network.profile;
    std::map<std::string, opstack::Mismatch> differences;
    std::vector<std::string> methods;
    for (const auto& [method, reported] : responses) {
        const auto found = opstack::mismatches(facts_, reported);
        for (const auto& mismatch : found) differences.emplace(mismatch.fact, mismatch);
        if (found.empty())
            logging::info("node matches the configured network", {{"network", source}, {"method", method}});
        else
            methods.push_back(method);
    }
    if (differences.empty()) return;
    const auto& shown =
        differences.contains("chain_id") ? differences.at("chain_id") : differences.begin()->second;
    logging::warn("node does not match the configured network",
                  {{"network", source},
                   {"fact", shown.fact},
                   {"configured", shown.configured},
                   {"node", shown.node},
                   {"method", text::join(methods, ",")},
                   {"differences", text::join(std::views::keys(differences), ",")},
                   {"event", "network_mismatch"}});
}

}  // namespace conductor::daemon
