// `tls.mode=prefer` beside hashicorp/raft, which closes a connection that begins with a handshake.
#include <catch2/catch.hpp>

#include "tests/integration/interop/mixed_cluster.hpp"
#include "tests/integration/interop/needs_go.hpp"
#include "tests/support/certificates.hpp"
#include "tests/support/patient.hpp"

using namespace conductor;
using namespace conductor::test;

TEST_CASE("conductords that prefer TLS lead and follow hashicorp/raft", "[integration][interop]") {
    NEEDS_GO();
    Authority authority{"interop"};
    MixedCluster cluster{{Kind::conductord, Kind::conductord, Kind::go}};
    for (const std::size_t member : {0U, 1U}) {
        const auto files = authority.issue(cluster.at(member).id());
        auto& daemon = cluster.conductord(member).daemon();
        // The conductords are a majority, so hashicorp/raft cannot elect a leader within their lease.
        for (const auto& [name, value] : patient_timeouts()) daemon.set(name, value);
        daemon.set("OP_CONDUCTOR_TLS_MODE", "prefer");
        daemon.set("OP_CONDUCTOR_TLS_CA", authority.ca().path);
        daemon.set("OP_CONDUCTOR_TLS_CERT", files.cert.path);
        daemon.set("OP_CONDUCTOR_TLS_KEY", files.key.path);
    }
    REQUIRE(cluster.form() == "");
    for (const std::size_t successor : {2U, 1U, 0U}) {
        REQUIRE(cluster.make_leader(successor) == "");
        REQUIRE(cluster.commit_many(3) == "");
    }
    REQUIRE(cluster.agree());
    CHECK_THAT(cluster.at(0).output(), Catch::Contains("does not accept TLS"));

    cluster.at(0).kill();  // the election and every commit need hashicorp/raft now
    REQUIRE(cluster.commit_many(3) == "");
    REQUIRE(cluster.at(0).start());
    CHECK(cluster.compare() == "");
}
