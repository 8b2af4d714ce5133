// Network profiles (core/plugin/profiles/network_lookup.hpp) with the real bundled providers.
#include "core/plugin/profiles/network_lookup.hpp"

#include <catch2/catch.hpp>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using conductor::plugin::test::raw;
using conductor::plugin::test::TemporaryDirectory;

namespace {

conductor::Result<ProfileContent, conductor::ErrorText> read_profile(const std::string& text,
                                                                     const std::string& name) {
    return merge_profiles({{"io.example", text}}, name);
}

/// Looks up a network with `files` as the operator's directory.
conductor::Result<ProfileContent, conductor::ErrorText> look_up(const TemporaryDirectory& files,
                                                                const std::string& name) {
    auto providers = network_providers();
    providers.front().options = {raw("directory", files.path().string()), raw("shipped", "")};
    return read_network(name, providers);
}

}  // namespace

TEST_CASE("the policy of a profile sets options as their flags would", "[daemon]") {
    const auto profile = read_profile(
        "[facts]\nchain_id = 10\n[policy]\nhealthcheck.interval = 1\nhealthcheck.safe-enabled = false\n"
        "[policy.raft]\nlease-timeout = \"250ms\"\n",
        "op-mainnet");
    REQUIRE(profile.has_value());
    CHECK(profile->policy.size() == 3);
    CHECK(profile->policy.at("healthcheck.interval") == "1");
    CHECK(profile->policy.at("healthcheck.safe-enabled") == "false");
    CHECK(profile->policy.at("raft.lease-timeout") == "250ms");
}

TEST_CASE("a profile may have a block time below a second, and a block timeout", "[daemon]") {
    const auto profile =
        read_profile("[facts]\nblock_time_s = 0.2\n[policy]\ncontrol.block-timeout = \"1s\"\n", "fast");
    REQUIRE(profile.has_value());
    CHECK(profile->facts.at("block_time_s") == "0.2");
    CHECK(profile->policy.at("control.block-timeout") == "1s");
    CHECK_FALSE(read_profile("[facts]\nblock_time_s = -0.2\n", "fast").has_value());
}

TEST_CASE("a profile without a policy and a block time sets nothing", "[daemon]") {
    const auto profile = read_profile("[facts]\nchain_id = 10\n", "op-mainnet");
    REQUIRE(profile.has_value());
    CHECK(profile->policy.empty());
}

TEST_CASE("an invalid profile is rejected with the position of the error", "[daemon]") {
    const auto text = [](const char* profile) {
        const auto read = read_profile(profile, "x");
        return read.has_value() ? std::string{"accepted"} : read.error().text;
    };
    CHECK(text("policy = 1\n").find("profile of x:1") == 0);
    CHECK(text("[policy]\na = [1]\n").find("profile of x:2:5: a is") == 0);
    CHECK(text("[facts]\nforks = { canyon = 1.5 }\n").find("profile of x:2:20: forks.canyon is") == 0);
    CHECK(text("[policy\n").find("profile of x:1") == 0);
}

TEST_CASE("unknown keys and invalid values in a profile are rejected with a suggestion", "[daemon]") {
    const auto text = [](const char* profile) {
        const auto read = read_profile(profile, "x");
        return read.has_value() ? std::string{"accepted"} : read.error().text;
    };
    CHECK(text("[polcy]\nhealthcheck.interval = 1\n") ==
          "profile of x:1:2: \"polcy\" is not part of a profile, which has [facts] and [policy]");
    CHECK(
        text("healthcheck.interval = 1\n").find("profile of x:1:1: \"healthcheck\" is not part of a profile") ==
        0);
    CHECK(text("[policy]\nhealthcheck.intervall = 1\n") ==
          "profile of x:2:13: there is no option \"healthcheck.intervall\"; did you mean "
          "\"healthcheck.interval\"?");
    CHECK(
        text("[policy]\nhealthcheck.interval = \"soon\"\n").find("profile of x:2:24: healthcheck.interval: ") ==
        0);
    CHECK(text("[policy]\nhealthcheck.safe-enabled = 3\n")
              .find("profile of x:2:28: healthcheck.safe-enabled: ") == 0);
    CHECK(text("[facts]\nchain_id = \"ten\"\n") ==
          "profile of x:2:12: chain_id is a string, and must be a whole number");
    CHECK(text("[facts]\nchainid = 10\n") ==
          "profile of x:2:1: there is no fact \"chainid\"; did you mean \"chain_id\"?");
    CHECK(text("[facts]\nlab = true\noperator = \"us\"\n") == "accepted");  // unknown facts are allowed
}

TEST_CASE("a file adds a network, and changes the policy of a shipped one key by key", "[daemon]") {
    const TemporaryDirectory files;
    files.write("ours.toml", "[facts]\nchain_id = 4242\n[policy]\nhealthcheck.interval = 2\n");
    files.write("op-mainnet.toml",
                "[facts]\nchain_id = 10\nlab = true\n[policy]\nhealthcheck.unsafe-interval = 30\n");
    const auto custom = look_up(files, "ours");
    REQUIRE(custom.has_value());
    CHECK(custom->policy == conductor::config::Profile{{"healthcheck.interval", "2"}});

    const auto shipped = look_up(files, "op-mainnet");
    REQUIRE(shipped.has_value());
    CHECK(shipped->policy.at("healthcheck.unsafe-interval") == "30");
    CHECK(shipped->policy.at("healthcheck.interval") == "1");
    CHECK(shipped->policy.at("healthcheck.min-peer-count") == "1");
}

TEST_CASE("a file overrides the policy of a packaged profile key by key, but not its facts", "[daemon]") {
    const TemporaryDirectory own;
    const TemporaryDirectory shipped;
    auto providers = network_providers();
    REQUIRE(providers.size() == 3);
    providers[0].options = {raw("directory", own.path().string()), raw("shipped", "")};
    providers[1].options = {raw("directory", shipped.path().string()), raw("shipped", "")};
    shipped.write("ours.toml",
                  "[facts]\nchain_id = 42\n[policy]\nhealthcheck.interval = 2\n"
                  "healthcheck.unsafe-interval = 20\n");
    own.write("ours.toml", "[policy]\nhealthcheck.unsafe-interval = 30\n");
    const auto merged = read_network("ours", providers);
    REQUIRE(merged.has_value());
    CHECK(merged->policy ==
          conductor::config::Profile{{"healthcheck.interval", "2"}, {"healthcheck.unsafe-interval", "30"}});
    own.write("ours.toml", "[facts]\nchain_id = 43\n");
    const auto rejected = read_network("ours", providers);
    REQUIRE_FALSE(rejected.has_value());
    CHECK(rejected.error().text.find("facts cannot be overridden") != std::string::npos);
}

TEST_CASE("a file may not contradict a shipped fact", "[daemon]") {
    const TemporaryDirectory files;
    files.write("op-mainnet.toml", "[facts]\nchain_id = 11\n");
    const auto rejected = look_up(files, "op-mainnet");
    REQUIRE_FALSE(rejected.has_value());
    CHECK(rejected.error().text ==
          "profile of op-mainnet: " + (files.path() / "op-mainnet.toml").string() +
              " says that chain_id is 11, io.conductord.superchain that it is 10; facts cannot be overridden, "
              "so correct that file or give its network another name");
}

TEST_CASE("an unknown network name gets a suggestion, also from files", "[daemon]") {
    const TemporaryDirectory files;
    files.write("our-chain.toml", "[policy]\n");
    const auto near = look_up(files, "our-chian");
    REQUIRE_FALSE(near.has_value());
    CHECK(near.error().text.find("did you mean \"our-chain\"? `conductorctl profile list` shows ") == 0);
    CHECK(near.error().text.find("; a network is added as ") != std::string::npos);
    const auto typo = look_up(files, "op-mainet");
    REQUIRE_FALSE(typo.has_value());
    CHECK(typo.error().text.find("did you mean \"op-mainnet\"?") == 0);
    const auto bare = look_up(files, "base");
    REQUIRE_FALSE(bare.has_value());
    CHECK(bare.error().text.find("did you mean \"base-mainnet\"?") == 0);
}

TEST_CASE("an error in a profile file names the file and position", "[daemon]") {
    const TemporaryDirectory files;
    files.write("ours.toml", "[policy]\nhealthcheck.interval = [1]\n");
    const auto rejected = look_up(files, "ours");
    REQUIRE_FALSE(rejected.has_value());
    CHECK(rejected.error().text.find("networks.d/ours.toml:2:24: healthcheck.interval is ") == 0);
}
