#include "core/daemon/node/chain_check.hpp"

#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "core/conductor/config/derived_limits.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

// The check ends after 5 minutes. The health checks report a node that stays unreachable.
constexpr int attempts = 20;
constexpr auto retry_interval = std::chrono::seconds{15};

}  // namespace

opstack::ChainFacts facts_for(const config::NetworkSettings& network, opstack::ChainFacts facts) {
    if (facts.empty()) facts = opstack::facts_in_rollup_config(network.rollup_config);
    if (facts.empty()) return facts;
    for (const auto& [fork, time] : network.overrides) {
        if (config::is_known_fork(fork)) {
            facts["forks." + fork] = std::to_string(time);
            continue;
        }
        // Flag and key may have different names: Mantle's `override.arsia` sets `mantle_arsia_time`.
        for (auto& [fact, value] : facts)
            if (fact.starts_with("forks.") && fact.ends_with(fork)) value = std::to_string(time);
    }
    return facts;
}

ChainCheck::ChainCheck(opstack::NodeCalls& node, const config::Settings& settings, opstack::ChainFacts facts)
    : node_{node}, settings_{settings}, facts_{std::move(facts)} {}

void ChainCheck::begin() {
    if (!facts_.empty() || settings_.network.unknown) tasks_.spawn(node_.executor(), run());
}

asio::awaitable<void> ChainCheck::run() {
    std::set<std::string> pending;
    pending.insert("node");
    if (!facts_.empty()) pending.insert("execution");
    for (int i = 0; i < attempts; ++i) {
        const auto report = co_await node_.chain(settings_.node.timeout);
        Responses responses;
        const auto take = [&](const std::string& name, const opstack::ChainPart& part) {
            if (part.unreachable || pending.erase(name) == 0) return;
            if (!part.error.empty()) return log_rejection(name, part.error);
            responses[name] = part.facts;
        };
        take("node", report.node);
        if (report.execution) {
            take("execution", *report.execution);
        } else if (!report.node.unreachable) {
            pending.erase("execution");
        }
        compare(responses);
        if (pending.empty()) break;
        co_await pause_for(retry_interval);
    }
}

void ChainCheck::log_rejection(const std::string& part, const std::string& error) const {
    if (!facts_.empty())
        return logging::info("node does not report its chain", {{"part", part}, {"err", error}});
    logging::error("network is unknown and the node does not report its chain: check network and node.rpc",
                   {{"network", settings_.network.profile},
                    {"part", part},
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
    std::vector<std::string> parts;
    for (const auto& [part, reported] : responses) {
        const auto found = opstack::mismatches(facts_, reported);
        for (const auto& mismatch : found) differences.emplace(mismatch.fact, mismatch);
        if (found.empty())
            logging::info("node matches the configured network", {{"network", source}, {"part", part}});
        else
            parts.push_back(part);
    }
    if (differences.empty()) return;
    const auto& shown =
        differences.contains("chain_id") ? differences.at("chain_id") : differences.begin()->second;
    logging::warn("node does not match the configured network",
                  {{"network", source},
                   {"fact", shown.fact},
                   {"configured", shown.configured},
                   {"node", shown.node},
                   {"part", text::join(parts, ",")},
                   {"differences", text::join(std::views::keys(differences), ",")},
                   {"event", "network_mismatch"}});
}

}  // namespace conductor::daemon
