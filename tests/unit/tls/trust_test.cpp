// Loading the three PEM files.
#include "core/lib/tls/trust.hpp"

#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <fstream>

#include "tests/support/certificates.hpp"

using namespace conductor;
using namespace std::chrono_literals;
using Catch::Contains;
using Catch::StartsWith;
using test::Authority;

namespace {

std::string load_error(const PemFile& ca, const PemFile& cert = {"", "tls.cert"},
                       const PemFile& key = {"", "tls.key"}) {
    const auto loaded = TlsTrust::load(ca, cert, key);
    return loaded ? "" : loaded.error().text;
}

}  // namespace

TEST_CASE("a certificate gives its holder's name, kind and expiry", "[tls]") {
    Authority authority{"root", nullptr, {.usage = "", .until = 48h}};
    const auto own = [&](const test::CertificateOptions& options) {
        return authority.trust(authority.issue("cn", options))->own().value();
    };
    CHECK(own({}).name == "cn");
    CHECK(own({.alternative_names = "DNS:host,URI:spiffe://x,URI:conductord:id"}).name == "id");
    CHECK(own({}).member);
    CHECK(own({.usage = ""}).member);
    CHECK_FALSE(own({.usage = "clientAuth"}).member);
    CHECK_FALSE(own({.usage = "serverAuth"}).member);
    const auto hours_until = [](auto time) {
        return std::chrono::round<std::chrono::hours>(time - std::chrono::system_clock::now()).count();
    };
    CHECK(hours_until(own({}).expires) == 24);
    CHECK(hours_until(own({.until = 24h * 365 * 7000}).expires) > 24L * 365 * 50);
    CHECK(hours_until(authority.trust(authority.issue("a"))->authority_expires().value()) == 48);
    CHECK_FALSE(authority.trust()->own());

    Authority expired{"old", nullptr, {.usage = "", .from = -9h, .until = -2h}};
    const auto trust = expired.trust(expired.issue("a"));
    CHECK(hours_until(trust->authority_expires().value()) == -2);
    CHECK_THAT(trust->why_own_distrusted(), Contains("expired (the CA \"old\""));
}

TEST_CASE("an unusable file is named with its option and the cause", "[tls]") {
    Authority authority{"root"};
    const auto ca = authority.ca();
    const auto a = authority.issue("a");
    CHECK(load_error(ca, a.cert, a.key).empty());
    CHECK(load_error({ca.path + "x", "tls.ca"}) == "tls.ca " + ca.path + "x: no such file or directory");
    CHECK_THAT(TlsTrust::make(ca.path + "x").error().text, Contains("no such file or directory"));
    CHECK(load_error(ca, a.cert) == "tls.key is not set");
    CHECK_THAT(load_error({a.key.path, "tls.ca"}), Contains("holds no certificate"));
    CHECK_THAT(load_error(ca, a.cert, {a.cert.path, "tls.key"}), Contains("holds no private key"));
    const auto b = authority.issue("b");
    CHECK_THAT(load_error(ca, a.cert, b.key),
               StartsWith("tls.key " + b.key.path) && Contains("does not match") && Contains(a.cert.path));
    const auto locked = authority.issue("a", {.password = "secret"});
    CHECK_THAT(load_error(ca, locked.cert, locked.key), StartsWith("tls.key ") && Contains("encrypted"));
    const auto old = authority.issue("a", {.from = -2h, .until = -1h});
    CHECK_THAT(load_error(ca, old.cert, old.key), StartsWith("tls.cert ") && Contains("expired"));

    const auto other = ca.path + ".other";
    REQUIRE(::mkfifo(other.c_str(), 0600) == 0);
    CHECK_THAT(load_error({other, "tls.ca"}), Contains("not a regular file"));
    std::filesystem::remove(other);
    std::ofstream{other}.close();
    CHECK_THAT(load_error({other, "tls.ca"}), Contains("holds no certificate"));
    std::filesystem::resize_file(other, (1U << 20U) + 1);
    CHECK_THAT(load_error({other, "tls.ca"}), Contains("larger than 1 MiB"));
    std::ofstream{ca.path, std::ios::app} << "-----BEGIN CERTIFICATE-----\nMIIB\n";
    CHECK_THAT(load_error(ca), Contains("certificate 2 is damaged"));
}

TEST_CASE("a member can tell whether its own authorities accept it", "[tls]") {
    Authority root{"root"};
    Authority middle{"middle", &root};
    Authority next{"root"};  // the same name, as in a rotation
    CHECK(root.trust(middle.issue("a"))->why_own_distrusted().empty());
    CHECK(middle.trust(middle.issue("a"))->why_own_distrusted().empty());
    CHECK_THAT(root.trust(root.issue("a", {.from = 1h}))->why_own_distrusted(), Contains("not yet valid"));
    CHECK_THAT(root.trust(next.issue("a"))->why_own_distrusted(), Contains("unknown CA"));
    std::ofstream{root.ca().path, std::ios::app} << std::ifstream{next.ca().path}.rdbuf();
    CHECK(root.trust(next.issue("a"))->why_own_distrusted().empty());
    CHECK(root.trust(root.issue("a"))->why_own_distrusted().empty());
}
