#include "core/plugin/loading/secret_values.hpp"

#include "core/plugin/common/secrets.hpp"
#include "core/plugin/common/text.hpp"
#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;

namespace {

std::string shown(const std::string& text, const std::string& key, const std::vector<std::string>& values) {
    conductor::config::TomlArray items;
    for (const auto& value : values) items.push_back({{}, value});
    std::vector<std::string> secrets;
    add_secrets_of_option(secrets, {key, {}, {{}, items}});
    return with_masked_urls(sanitize_text(text, secrets));
}

}  // namespace

TEST_CASE("the secrets among a program's variables and arguments are masked", "[plugin]") {
    using Case = std::pair<std::string, std::vector<std::string>>;
    for (const auto& [secret, values] :
         std::vector<Case>{{"k3Y9xQ71", {"ANY=k3Y9xQ71"}},
                           {"sk_aBCdeFGhiJ", {"ANY=sk_aBCdeFGhiJ"}},
                           {"swordfish", {"DB_PASSWORD=swordfish"}},
                           {"4711", {"PIN=4711"}},
                           {"blue green tiger", {"MNEMONIC=blue green tiger"}},
                           {"correct-horse-battery-staple", {"ANY=correct-horse-battery-staple"}},
                           {"/k3Y9+xQ71/a==", {"ANY=/k3Y9+xQ71/a=="}},
                           {"k3Y9xQ71", {"L1=https://l1.example.org/v2/k3Y9xQ71"}},
                           {"k3Y9xQ71", {"L1=https://l1.example.org/?id=k3Y9xQ71"}},
                           {"k3Y9xQ71", {"ALL=http://a:1,http://b/k3Y9xQ71"}},
                           {"k3Y9xQ71", {"PATH_OF_URL=/v2/k3Y9xQ71"}},
                           {"p@ss word", {"L1=https://me:p%40ss%20word@l1.example.org"}},
                           {"hooks/mysecret", {"https://chat.example.org/hooks/mysecret"}},
                           {"YWJjZGVmZw==", {"/bin/check", "YWJjZGVmZw=="}},
                           {"swordfish", {"/bin/check", "--password", "swordfish"}},
                           {"swordfish", {"/bin/check", "--api-key=swordfish"}},
                           {"swordfish", {"/bin/curl", "-u", "admin:swordfish"}},
                           {"swordfish", {"/bin/curl", "-H", "Authorization: Bearer swordfish"}},
                           {"swordfish", {"/bin/sh", "-c", "curl -H 'X-Api-Key: swordfish' $URL"}},
                           {"k3Y9xQ71", {"/bin/sh", "-c", "wget \"https://l1.example.org/k3Y9xQ71\"; exit 2"}}})
        CHECK(shown("got " + secret + ".", "command", values) == "got ***.");
    CHECK(shown("cut at k3Y9x", "environment", {"ANY=k3Y9xQ71"}) == "cut at ***");
}

TEST_CASE("harmless variables and arguments stay readable", "[plugin]") {
    for (const std::string value :
         {"C", "3", "en_US.UTF-8", "Europe/Berlin", "/usr/local/bin:/usr/lib/x86_64-linux-gnu", "/dev/nvme0n1",
          "op-mainnet", "sequencer-1", "db01.infrastructure.example.org:5432", "10.0.0.1:8545", "WARNING",
          "1000000000000000000", "0x4200000000000000000000000000000000000016", "eth_blockNumber",
          "http://node.example.org:8545", "the configuration is unavailable", "--fail-with-body"}) {
        CHECK(shown("got " + value, "environment", {"ANY=" + value}) == "got " + value);
        CHECK(shown("got " + value, "command", {"/bin/check", value}) == "got " + value);
    }
    CHECK(shown("/etc/l1.key is true", "environment", {"KEY=/etc/l1.key", "AUTH=true"}) ==
          "/etc/l1.key is true");
    CHECK(shown("no /health-check", "url", {"http://node/health"}) == "no /health-check");
    CHECK(shown("no service", "url", {"https://chat/services/T0/k3Y9xQ71"}) == "no service");
}

TEST_CASE("other options than a program's have secrets only in URLs", "[plugin]") {
    CHECK(shown("k3Y9xQ71", "label", {"k3Y9xQ71"}) == "k3Y9xQ71");
    CHECK(shown("k3Y9xQ71", "label", {"https://l1.example.org/k3Y9xQ71"}) == "***");
}

TEST_CASE("a URL in a text keeps its scheme, host and port", "[plugin]") {
    CHECK(with_masked_urls("https://me:pw@l1:8545/v2/key?k=v: 404") ==
          "https://xxxxx@l1:8545/xxxxx?xxxxx: 404");
    CHECK(with_masked_urls(R"({"url":"ws://a/key","n":1})") == R"({"url":"ws://a/xxxxx","n":1})");
    CHECK(with_masked_urls("cut at https://me:passw") == "cut at https://xxxxx");
    for (const std::string plain : {"http://a:1", "(http://a:1/), 'http://b:2'.", "[http://a:1] http://[::1]",
                                    "‘http://a:1’", "http://a:1,http://b:2", "://"})
        CHECK(with_masked_urls(plain) == plain);
}
