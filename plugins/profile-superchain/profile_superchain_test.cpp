#include <algorithm>

#include "tests/unit/plugins/profile_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

struct Provider : ProfileFixture {
    Provider() : ProfileFixture{"profile-superchain", "io.conductord.superchain"} {}
};

bool has_line(const std::string& text, const std::string& line) {
    return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

}  // namespace

TEST_CASE("55 networks and two aliases are known, each with a profile", "[plugins][profile-superchain]") {
    Provider provider;
    const auto names = provider.list();
    CHECK(names.size() == 57);
    CHECK(has_line(provider.resolve("sepolia-devnet-2-sepolia-devnet-2").value_or(""), "chain_id = 420130015"));
    CHECK(has_line(provider.resolve("worldchain-mainnet").value_or(""), "karst = 1789992000"));
    CHECK(has_line(provider.resolve("worldchain-sepolia").value_or(""), "karst = 1788868800"));
    CHECK(std::ranges::is_sorted(names));
    CHECK(std::ranges::adjacent_find(names) == names.end());
    for (const auto& name : names) {
        CAPTURE(name);
        const auto text = provider.resolve(name);
        REQUIRE(text);
        CHECK(text->find("\nchain_id = ") != std::string::npos);
        CHECK(text->find("\nblock_time_s = ") != std::string::npos);
        CHECK(text->find("\n[facts.forks]\n") != std::string::npos);
        CHECK(text->find("\n[policy]\n") != std::string::npos);
    }
}

TEST_CASE("a profile has the facts of its network, and leaves the limits to the daemon",
          "[plugins][profile-superchain]") {
    Provider provider;
    const auto text = provider.resolve("op-mainnet");
    REQUIRE(text);
    CHECK(has_line(*text, "name = \"op-mainnet\""));
    CHECK(has_line(*text, "chain_id = 10"));
    CHECK(has_line(*text, "ecotone = 1710374401"));
    CHECK(has_line(*text, "karst = 1783526401"));
    CHECK(has_line(*text, "lagoon = 1799683201"));
    CHECK(has_line(*text, "healthcheck.safe-enabled = false"));
    CHECK(text->find("[networks.") == std::string::npos);
}

TEST_CASE("an alias, and a name in any case, lead to the network", "[plugins][profile-superchain]") {
    Provider provider;
    CHECK(provider.resolve("mainnet") == provider.resolve("op-mainnet"));
    CHECK(provider.resolve("sepolia") == provider.resolve("op-sepolia"));
    CHECK(provider.resolve("OP-Mainnet") == provider.resolve("op-mainnet"));
    CHECK(provider.resolve("base-mainnet"));
}

TEST_CASE("an unknown network is left to the next provider", "[plugins][profile-superchain]") {
    Provider provider;
    for (const auto* name : {"", "op", "op-mainne", "aliases", "networks.op-mainnet", "op-mainnet.forks"})
        CHECK(provider.resolve(name) == std::nullopt);
}
