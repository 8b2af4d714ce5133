// From the Authorization field and the certificate to a name and roles.
#include "core/lib/auth/identity.hpp"

#include <catch2/catch.hpp>

#include "core/lib/auth/node_call.hpp"

using namespace conductor;
using auth::Role;

namespace {

auth::Identity who(const auth::Proof& proof) {
    const auto file = auth::read_credentials(
        "op-node node node-0123456789abc\nop-node node node-new-0123456789\nmembers member member-0123456789\n"
        "grafana monitor monitor-0123456789\nalice operator operator-0123456789\n",
        "tokens");
    REQUIRE(file.has_value());
    return auth::identify(*file, proof);
}

}  // namespace

TEST_CASE("a node's certificate may commit only under a name that has that right", "[auth]") {
    const auto file = auth::read_credentials(
        "op-node node node-0123456789abc\ngrafana monitor monitor-0123456789\n", "tokens");
    REQUIRE(file.has_value());
    CHECK(auth::judge({.certificate = "op-node"}, *file) == auth::NodeCredential::valid);
    CHECK(auth::judge({.certificate = "grafana"}, *file) == auth::NodeCredential::refused);
}

TEST_CASE("a token arrives as a bearer token, as the password, or as a user without a password", "[auth]") {
    CHECK(auth::token_of("Bearer abc") == "abc");
    CHECK(auth::token_of("bEARER \t abc ") == "abc");
    CHECK(auth::token_of("Basic dXNlcjphYmM=") == "abc");  // user:abc
    CHECK(auth::token_of("basic OmFiYw==") == "abc");      // :abc
    CHECK(auth::token_of("Basic YWJjOg==") == "abc");      // abc:
    CHECK(auth::token_of("Basic YWJj") == "abc");          // abc
    CHECK(auth::token_of("Basic dTphOmI=") == "a:b");      // u:a:b
    for (const auto* field : {"", "abc", "Bearer", "Bearer ", "Bearerabc", "Digest abc",
                              "Basic Og==", "Basic ====", "Basic YWJ", "Basic Y=Jj", "Basic !!!!"}) {
        INFO(field);
        CHECK_FALSE(auth::token_of(field).has_value());
    }
    CHECK_FALSE(auth::token_of("Bearer " + std::string(100'000, 'a')).has_value());
}

TEST_CASE("only a whole token of the file gives its name and role", "[auth]") {
    CHECK(who({"Bearer node-0123456789abc"}).roles == auth::Roles{Role::node});
    CHECK(who({"Bearer node-new-0123456789"}).name == "op-node");
    CHECK(who({"Bearer operator-0123456789"}).name == "alice");
    for (const auto* field : {"Bearer node-0123456789ab", "Bearer node-0123456789abcd",
                              "Bearer NODE-0123456789ABC", "Bearer alice"}) {
        const auto caller = who({field});
        CHECK(caller.roles.empty());
        CHECK(caller.name.empty());
        CHECK(caller.fault == "the token is not in auth.file of this member");
    }
}

TEST_CASE("a member's certificate gives only the role member, whatever its name", "[auth]") {
    CHECK(who({"", "alice", true}).roles == auth::Roles{Role::member});
    CHECK(who({"Bearer retired-0123456789", "seq-2", true}).roles == auth::Roles{Role::member});
    CHECK(who({"Bearer member-0123456789", "seq-2", true}).name == "seq-2");
    CHECK(who({"", "seq-2\nby=x", true}).name == "seq-2?by=x");
}

TEST_CASE("a client's certificate gives the role of the line with its name", "[auth]") {
    CHECK(who({"", "grafana"}).roles == auth::Roles{Role::monitor});
    CHECK(who({"", "bob"}).roles.empty());
    CHECK(who({"", ""}).roles.empty());
    CHECK_THAT(who({"", "bob"}).fault, Catch::Contains("no line for the certificate's name bob"));
}

TEST_CASE("a caller with a token and a certificate has both roles, and the name of the operator", "[auth]") {
    CHECK(who({"Bearer node-0123456789abc", "grafana"}).roles == (Role::node | Role::monitor));
    CHECK(who({"Bearer operator-0123456789", "seq-1", true}).name == "alice");
    CHECK(who({"Bearer monitor-0123456789", "alice"}).name == "alice");
}

TEST_CASE("a refusal names the roles that would do", "[auth]") {
    CHECK(auth::refusal_text(who({"", "grafana"}), "m", Role::node | Role::member) ==
          "permission denied: m needs the role node, member or operator, and grafana has only monitor");
}
