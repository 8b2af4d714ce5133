#include "core/daemon/node/chain_check.hpp"

#include <ranges>
#include <utility>
#include <vector>

#include "core/config/derived_limits.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;

namespace {

opstack::ChainFacts facts_of_engine(const opstack::ChainReport& report) {
    auto engine = report.execution.value_or(opstack::ChainPart{}).facts;
    if (report.execution_genesis) engine["genesis_l2_hash"] = text::lower(*report.execution_genesis);
    return engine;
}

std::string engine_difference(const opstack::ChainReport& report) {
    const auto found = opstack::mismatches(report.node.facts, facts_of_engine(report));
    if (found.empty()) return {};
    return text::concat("the node has the ", found[0].fact, " ", found[0].configured, ", and the engine ",
                        found[0].node);
}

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

// Only a new answer is logged. The health checks report a node that stays unreachable.
asio::awaitable<member::ChainAnswer> ChainCheck::ask() {
    const auto report = co_await node_.chain(settings_.node.timeout);
    member::ChainAnswer answer{.profile = opstack::identity_of(facts_), .gossip = report.gossip};
    if (report.node.error.empty()) {
        answer.chain = opstack::identity_of(report.node.facts);
        if (!report.execution || !report.execution->unreachable)
            answer.engine = opstack::identity_of(facts_of_engine(report));
        engine_difference_ = engine_difference(report);
    }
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
    answer.never_told = report.not_offered && latest_["node"].empty();
    co_return answer;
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
    return engine_difference_;
}

void ChainCheck::fill(report::Report& report) const {
    report.wrong_chain = wrong_chain();
    const auto node = latest_.find("node");
    if (node == latest_.end()) return;
    const auto put = [](auto& facts, std::string fact, const std::string& value, const auto& chain) {
        if (!fact.starts_with(config::fork_prefix)) return void(facts[fact] = value);
        std::erase(fact, '_');
        facts[fact] = config::effective_fork_time(value, chain);
    };
    for (const auto& [fact, value] : node->second) put(report.chain, fact, value, node->second);
    for (const auto& found : opstack::mismatches(facts_, node->second))
        put(report.configured_chain, found.fact, found.configured, facts_);
}

std::optional<Duration> ChainCheck::block_time() const {
    const auto node = latest_.find("node");
    if (node == latest_.end() || !node->second.contains("block_time_s")) return std::nullopt;
    return config::block_time_of(node->second.at("block_time_s"));
}

void ChainCheck::log_rejection(const std::string& part, const std::string& error) const {
    if (!facts_.empty())
        return logging::info("node does not report its chain", {{"part", part}, {"err", error}});
    if (!settings_.network.unknown) return;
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
