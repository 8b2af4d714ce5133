#include "core/daemon/node/chain_check.hpp"

#include <ranges>
#include <utility>
#include <vector>

#include "core/conductor/config/derived_limits.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

constexpr auto chain_interval = std::chrono::seconds{15};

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

// Only a new answer is logged. The health checks report a node that stays unreachable.
asio::awaitable<void> ChainCheck::run() {
    for (;;) {
        const auto report = co_await node_.chain(settings_.node.timeout);
        Responses changed;
        const auto take = [&](const std::string& name, const opstack::ChainPart& part) {
            if (part.unreachable) return;
            const auto [known, first] = latest_.try_emplace(name);
            if (first && !part.error.empty()) log_rejection(name, part.error);
            if (part.error.empty() && (first || known->second != part.facts))
                changed[name] = known->second = part.facts;
        };
        take("node", report.node);
        if (report.execution && !facts_.empty()) take("execution", *report.execution);
        compare(changed);
        if ((report.not_offered && latest_["node"].empty()) || (facts_.empty() && !latest_.empty())) break;
        co_await pause_for(chain_interval);
    }
}

const std::string& ChainCheck::source() const {
    const auto& network = settings_.network;
    return network.profile.empty() || network.unknown ? network.rollup_config_path : network.profile;
}

// Fork times and the block time change with upgrades, so they do not tell another chain.
std::string ChainCheck::wrong_chain() const {
    for (const auto* fact : {"chain_id", "l1_chain_id", "genesis_l2_hash"})
        for (const auto& [part, reported] : latest_ | std::views::reverse)
            for (const auto& found : opstack::mismatches(facts_, reported))
                if (found.fact == fact)
                    return text::concat(source(), " has the ", fact, " ", found.configured, ", and the ",
                                        part == "node" ? "node " : "engine ", found.node);
    return {};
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
    std::map<std::string, opstack::Mismatch> differences;
    std::vector<std::string> parts;
    for (const auto& [part, reported] : responses) {
        const auto found = opstack::mismatches(facts_, reported);
        for (const auto& mismatch : found) differences.emplace(mismatch.fact, mismatch);
        if (found.empty())
            logging::info("node matches the configured network", {{"network", source()}, {"part", part}});
        else
            parts.push_back(part);
    }
    if (differences.empty()) return;
    const auto& shown =
        differences.contains("chain_id") ? differences.at("chain_id") : differences.begin()->second;
    logging::warn("node does not match the configured network",
                  {{"network", source()},
                   {"fact", shown.fact},
                   {"configured", shown.configured},
                   {"node", shown.node},
                   {"part", text::join(parts, ",")},
                   {"differences", text::join(std::views::keys(differences), ",")},
                   {"event", "network_mismatch"}});
}

}  // namespace conductor::daemon
