// Comparison of a node's chain with the configured network.
#include "core/opstack/bindings/chain_facts.hpp"

#include <catch2/catch.hpp>

#include "core/plugin/profiles/network_lookup.hpp"

using namespace conductor;

namespace {

/// The rollup config of Base mainnet, reduced to the compared fields.
constexpr const char* base_config = R"({"genesis":{
  "l1":{"hash":"0x5c13d307623a926cd31415036c8b7fa14572f9dac64528e857a470511fc30771","number":17481768},
  "l2":{"hash":"0xF712AA9241CC24369B143CF6DCE85F0902A9731E70D66818A3A5845B296C73DD","number":0},
  "l2_time":1686789347},"block_time":2,"max_sequencer_drift":600,"seq_window_size":3600,"l1_chain_id":1,
  "l2_chain_id":8453,"regolith_time":0,"canyon_time":1704992401,"delta_time":1708560000,"ecotone_time":1710374401,
  "fjord_time":1720627201,"granite_time":1726070401,"holocene_time":1736445601,"isthmus_time":1746806401,
  "jovian_time":1764691201,
  "base":{"azul":1779991200,"beryl":1782410400,"cobalt":1790791200,"denim":1793901600}})";

opstack::ChainFacts base_mainnet() {
    const auto profile = plugin::read_network("base-mainnet", plugin::network_providers());
    if (!profile) FAIL(profile.error().text);
    return profile->facts;
}

std::string described(const std::vector<opstack::Mismatch>& all) {
    std::string out;
    for (const auto& mismatch : all)
        out += mismatch.fact + ": " + mismatch.configured + " / " + mismatch.node + "\n";
    return out;
}

}  // namespace

TEST_CASE("a node of the network contradicts no fact of its profile", "[daemon][profile]") {
    CHECK(base_mainnet().at("chain_id") == "8453");
    CHECK(described(opstack::mismatches(base_mainnet(), opstack::facts_in_rollup_config(base_config))).empty());
    CHECK(described(opstack::mismatches(base_mainnet(), opstack::facts_in_chain_id("\"0x2105\""))).empty());
}

TEST_CASE("each fact that a node contradicts is named with both values", "[daemon][profile]") {
    std::string other{base_config};
    const auto change = [&](const std::string& from, const std::string& to) {
        other.replace(other.find(from), from.size(), to);
    };
    change("8453", "84532");
    change("\"block_time\":2", "\"block_time\":1");
    change("\"canyon_time\":1704992401", "\"canyon_time\":7");
    change("\"jovian_time\":1764691201", "\"jovian_time\":null");
    auto before_denim = base_mainnet();
    CHECK(std::exchange(before_denim.at("block_time_s"), "2") == "0.2");
    CHECK(described(opstack::mismatches(before_denim, opstack::facts_in_rollup_config(other))) ==
          "block_time_s: 2 / 1\nchain_id: 8453 / 84532\nforks.canyon: 1704992401 / 7\n"
          "forks.jovian: 1764691201 / not scheduled\n");
    CHECK(described(opstack::mismatches(base_mainnet(), opstack::facts_in_chain_id("\"0x385\""))) ==
          "chain_id: 8453 / 901\n");
}

TEST_CASE("forks that only the node knows are ignored", "[daemon][profile]") {
    CHECK(opstack::mismatches({{"forks.canyon", "1"}}, {{"forks.canyon", "1"}, {"forks.karst", "9"}}).empty());
    CHECK(
        described(opstack::mismatches({{"forks.pectra_blob_schedule", "5"}},
                                      opstack::facts_in_rollup_config(R"({"pectra_blob_schedule_time":6})"))) ==
        "forks.pectra_blob_schedule: 5 / 6\n");
}

TEST_CASE("the nested forks of Base's node are forks, by name or by version", "[daemon][profile]") {
    const opstack::ChainFacts expected{{"forks.azul", "5"}, {"forks.beryl", "6"}, {"forks.denim", "7"}};
    const std::string config = R"({"base":{"azul":5,"v2":6,"cobalt":null,"denim":7},"alt_da":{"window":9}})";
    CHECK(opstack::facts_in_rollup_config(config) == expected);
    CHECK(opstack::chain_in_lines("rollup_config=" + config + "\n").node.facts == expected);
}

TEST_CASE("an invalid response yields no facts", "[daemon][profile]") {
    for (const auto* text :
         {"", "null", "[]", "17", "\"0x\"", "\"0xzz\"", "\"8453\"", "{", "\"0x10000000000000000\""}) {
        CHECK(opstack::facts_in_chain_id(text).empty());
        CHECK(opstack::facts_in_rollup_config(text).empty());
    }
}
