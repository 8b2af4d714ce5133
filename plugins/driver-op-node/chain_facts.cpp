// Reads the facts of the chain from the consensus node's rollup config and from the execution client.
#include <optional>

#include "plugins/driver-op-node/admin_driver.hpp"
#include "plugins/driver-op-node/partial_call.hpp"

namespace admin {

using conductor::ChainFacts;

namespace {

std::optional<std::uint64_t> number_at(const conductor::Json& json, const std::string& pointer) {
    try {
        return json.natural(pointer);
    } catch (const conductor::Failure&) {
        return std::nullopt;
    }
}

void add_number(ChainFacts& facts, std::string key, const conductor::Json& json, const std::string& pointer) {
    if (const auto number = number_at(json, pointer))
        facts.emplace_back(std::move(key), std::to_string(*number));
}

void add_hash(ChainFacts& facts, const std::string& key, const conductor::Json& json,
              const std::string& pointer) {
    conductor::Hash hash{};
    if (json.kind(pointer) == CONDUCTOR_JSON_STRING && parse_hash(json.string(pointer), hash.data()))
        facts.emplace_back(key, conductor::hash_to_hex(hash));
}

std::string in_one_line(std::string text) {
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
}

void add_error(ChainFacts& facts, const std::string& part, const conductor::Answer& answer) {
    if (answer.status == CONDUCTOR_CANCELLED) throw conductor::Failure(answer.status, answer.why());
    const bool rejected = answer.status == CONDUCTOR_REMOTE_ERROR && answer.code() != 0;
    facts.emplace_back(part + (rejected ? "error" : "unreachable"), in_one_line(answer.why()));
}

// The ids are the keys of an object, which the SDK cannot list. Each entry repeats its id, and inside a string
// a quote is escaped, so no text of a peer can match.
void add_peers(ChainFacts& facts, const std::string& dump) {
    // libp2p's yamux pings after 30 s of silence, and waits 10 s for the response.
    facts.emplace_back("peer_timeout_s", "40");
    constexpr std::string_view key = R"("peerID":")";
    for (auto at = dump.find(key); at != std::string::npos; at = dump.find(key, at)) {
        at += key.size();
        facts.emplace_back("connected_peer", in_one_line(dump.substr(at, dump.find('"', at) - at)));
    }
}

}  // namespace

ChainFacts Driver::chain_facts(const conductor_call& call) {
    ChainFacts facts;
    // Each request gets half of the time left, so that a part of the node that hangs does not hide the other.
    const auto rollup = ask(PartialCall{host_, call, 2}, "optimism_rollupConfig");
    if (rollup.ok()) {
        facts.emplace_back("rollup_config", in_one_line(rollup.raw()));
    } else {
        add_error(facts, "", rollup);
    }

    const auto chain_id = host_.call(PartialCall{host_, call, 2}, execution_, "eth_chainId");
    if (!chain_id.ok()) {
        add_error(facts, "execution.", chain_id);
    } else if (chain_id.kind() == CONDUCTOR_JSON_STRING && number_at(chain_id, "")) {
        add_number(facts, "execution.chain_id", chain_id, "");
    } else {
        facts.emplace_back("execution.error", "the response names no chain");
    }
    if (!rollup.ok()) return facts;

    // A node that runs without peer-to-peer has no peer id.
    const auto self = ask(PartialCall{host_, call, 4}, "opp2p_self");
    if (self.ok() && self.kind("/peerID") == CONDUCTOR_JSON_STRING)
        facts.emplace_back("peer_id", in_one_line(self.string("/peerID")));
    // When other programs drop a silent peer is unknown, so their connections prove nothing.
    if (program_of(self, Program::silent) == Program::op_node)
        if (const auto peers = ask(PartialCall{host_, call, 4}, "opp2p_peers", "[true]"); peers.ok())
            add_peers(facts, peers.raw());
    if (!chain_id.ok()) return facts;

    // Test networks often share a chain id, so the block that the consensus node calls genesis is read too.
    const auto genesis = quantity(number_at(rollup, "/genesis/l2/number").value_or(0));
    const auto found = host_.call(PartialCall{host_, call, 2}, execution_, "eth_getBlockByNumber",
                                  "[\"" + genesis + "\",false]");
    if (found.ok()) add_hash(facts, "execution.genesis_l2_hash", found, "/hash");
    return facts;
}

}  // namespace admin
