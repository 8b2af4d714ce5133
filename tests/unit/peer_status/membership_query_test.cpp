// The membership query against conductors that are in a cluster, in none, or silent, and against other servers.
#include "core/conductor/peer_status/membership_query.hpp"

#include <boost/asio/co_spawn.hpp>
#include <catch2/catch.hpp>

#include "tests/support/port.hpp"
#include "tests/unit/http/peer.hpp"
#include "tests/unit/http/tls_server.hpp"

using namespace conductor;
using namespace conductor::peer_status;
using namespace std::chrono_literals;

namespace {

const ServerId asker{"seq-1"};

std::string group_of(const std::string& ids) {
    std::string servers;
    for (const char id : ids)
        servers += (servers.empty() ? "" : ",") + std::string{R"({"id":"seq-)"} + id +
                   R"(","addr":"10.0.0.1:50050","suffrage":1})";
    return R"({"servers":[)" + servers + R"(],"version":7})";
}

test::Peer conductor_with(const std::string& membership) {
    return test::Peer{{[membership](test::PeerConnection& line) {
        const auto request = line.read_request();
        (void)line.send(test::ok(R"({"jsonrpc":"2.0","id":)" + request.substr(request.find("\"id\":") + 5, 1) +
                                 R"(,"result":)" + membership + "}"));
    }}};
}

Contact contact(const std::string& id, std::uint16_t port) {
    return {{ServerId{id}, true, Reach::configured}, {"127.0.0.1", port, "/", {}}, {}};
}

std::vector<PeerAnswer> ask(const std::vector<Contact>& targets) {
    boost::asio::io_context core;
    MembershipQuery call{core, asker, 2s};
    std::optional<std::vector<PeerAnswer>> heard;
    call.ask(targets, [&](const std::vector<PeerAnswer>& answers) { heard = answers; });
    const auto end = std::chrono::steady_clock::now() + 10s;
    while (!heard && std::chrono::steady_clock::now() < end) core.run_one_for(5ms);
    boost::asio::co_spawn(core, call.stop(), [](const std::exception_ptr&) {});
    core.restart();
    core.run_for(1s);
    REQUIRE(heard);
    return *heard;
}

}  // namespace

TEST_CASE("a membership lists voters and non-voters", "[peers][membership]") {
    CHECK(read_membership(group_of("012"), asker) == MembershipAnswer::listed);
    CHECK(read_membership(group_of("1"), asker) == MembershipAnswer::listed);
    CHECK(read_membership(R"({"Servers":[{"ID":"seq-1"}]})", asker) == MembershipAnswer::listed);
    CHECK(read_membership(group_of("023"), asker) == MembershipAnswer::not_listed);
    CHECK(read_membership(group_of("023"), asker, {"10.0.0.1:50050"}) == MembershipAnswer::listed);
    CHECK(read_membership(group_of("023"), asker, {"10.0.0.2:50050"}) == MembershipAnswer::not_listed);
    CHECK(read_membership(R"({"servers":[{"id":"seq-11"}]})", asker) == MembershipAnswer::not_listed);
}

TEST_CASE("an empty membership means no cluster, and an unreadable one counts as silence",
          "[peers][membership]") {
    CHECK(read_membership(R"({"servers":null,"version":0})", asker) == MembershipAnswer::no_cluster);
    CHECK(read_membership(R"({"servers":[],"version":0})", asker) == MembershipAnswer::no_cluster);
    const auto* text = GENERATE("", "null", "[]", "{}", R"({"servers":7})", R"({"servers":[7]})",
                                R"({"servers":[{"id":1}]})", R"({"servers":[{}]})", R"({"servers":[)");
    INFO(text);
    CHECK(read_membership(text, asker) == MembershipAnswer::silent);
}

TEST_CASE("every conductor is asked, and a silent one is reported as silent", "[peers][membership]") {
    const auto lists = conductor_with(group_of("012"));
    const auto does_not = conductor_with(group_of("02"));
    const auto in_none = conductor_with(R"({"servers":null,"version":0})");
    const auto heard = ask({contact("a", lists.port()), contact("b", does_not.port()),
                            contact("c", in_none.port()), contact("d", test::free_port())});
    REQUIRE(heard.size() == 4);
    CHECK(heard[0].id == ServerId{"a"});
    CHECK(heard[0].membership == MembershipAnswer::listed);
    CHECK(heard[1].membership == MembershipAnswer::not_listed);
    CHECK(heard[2].membership == MembershipAnswer::no_cluster);
    CHECK(heard[3].id == ServerId{"d"});
    CHECK(heard[3].membership == MembershipAnswer::silent);
}

TEST_CASE("responses are evaluated again once this member knows its address", "[peers][membership]") {
    boost::asio::io_context core;
    MembershipQuery call{core, asker, 2s};
    call.introduce({"10.0.0.1:50050"});
    const auto again = call.read_again({{ServerId{"b"}, MembershipAnswer::not_listed, group_of("02")},
                                        {ServerId{"d"}, MembershipAnswer::silent, {}}});
    REQUIRE(again.size() == 2);
    CHECK(again[0].membership == MembershipAnswer::listed);
    CHECK(again[1].membership == MembershipAnswer::silent);
}

TEST_CASE("a conductor behind TLS is asked, and counts as silent if its certificate is not trusted",
          "[peers][membership]") {
    const test::Certificate certificate{"IP:127.0.0.1"};
    const test::Certificate other_ca{"IP:127.0.0.1"};
    const test::TlsServer lists{certificate,
                                test::ok(R"({"jsonrpc":"2.0","id":1,"result":)" + group_of("012") + "}")};
    auto targets = contact("a", lists.port());
    targets.trust = *TlsTrust::make(certificate.file());
    CHECK(ask({targets}).front().membership == MembershipAnswer::listed);
    targets.trust = *TlsTrust::make(other_ca.file());
    CHECK(ask({targets}).front().membership == MembershipAnswer::silent);
}

TEST_CASE("a hanging conductor counts as silent after the timeout", "[peers][membership]") {
    const test::BlackHole hole;
    const auto heard = ask({contact("a", hole.port())});
    REQUIRE(heard.size() == 1);
    CHECK(heard[0].membership == MembershipAnswer::silent);
}

TEST_CASE("a node without state asks the conductors in peers.rpc, or the host of a candidate",
          "[peers][membership]") {
    const AddressBook book{
        asker,
        8545,
        {{asker, {"10.0.0.1", 8545, "/", {}}, {}}, {ServerId{"seq-2"}, {"10.0.0.2", 99, "/", {}}, "secret"}}};
    const auto listed = book.listed();
    REQUIRE(listed.size() == 1);
    CHECK(listed[0].member.id == ServerId{"seq-2"});
    CHECK(listed[0].token == "secret");

    const AddressBook unlisted{asker, 8545, {}};
    CHECK(unlisted.listed().empty());
    const auto guessed = unlisted.guess({ServerId{"seq-2"}, "10.0.0.2:50050"}, "10.0.0.1:50050");
    REQUIRE(guessed);
    CHECK(guessed->url.place() == "10.0.0.2:8545");
    CHECK(guessed->token.empty());
    CHECK_FALSE(unlisted.guess({ServerId{"seq-2"}, "10.0.0.1:50050"}, "10.0.0.1:50050"));  // our own listener
    CHECK_FALSE(unlisted.guess({ServerId{"seq-2"}, "nonsense"}, "10.0.0.1:50050"));
}
