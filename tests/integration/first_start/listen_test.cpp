// Starts with a listen address that the host does not have, or with a port that is occupied.
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "tests/support/conductor_daemon.hpp"

using namespace conductor::test;
using Catch::Contains;

namespace {

/// A listener on loopback and one outgoing connection to it.
class OutgoingConnection {
public:
    OutgoingConnection() {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        auto* generic = reinterpret_cast<sockaddr*>(&address);
        socklen_t size = sizeof address;
        REQUIRE(::bind(client_, generic, size) == 0);  // so that no other connection shares the port
        REQUIRE(::bind(server_, generic, size) == 0);
        REQUIRE(::listen(server_, 4) == 0);
        REQUIRE(::getsockname(server_, generic, &size) == 0);
        server_port = std::to_string(ntohs(address.sin_port));
        REQUIRE(::connect(client_, generic, size) == 0);
        REQUIRE(::getsockname(client_, generic, &size) == 0);
        client_port = std::to_string(ntohs(address.sin_port));
    }
    ~OutgoingConnection() {
        ::close(server_);  // resets the connection, so that it leaves no TIME_WAIT
        ::close(client_);
    }
    OutgoingConnection(const OutgoingConnection&) = delete;
    OutgoingConnection& operator=(const OutgoingConnection&) = delete;

    std::string server_port;
    std::string client_port;

private:
    int server_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    int client_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

}  // namespace

TEST_CASE("a public listen address is refused with a hint, and leaves no directory", "[listen]") {
    const TempDir work{"public-address"};
    const std::string mode = GENERATE("--check-config=true", "--check-config=false");
    ConductorDaemon daemon{{CONDUCTORD, work.path(), "seq-1", {}, {"--consensus.addr=203.0.113.7", mode}}};
    daemon.start();
    CHECK(daemon.process().wait(time_limit) == 1);
    CHECK_THAT(daemon.process().output(), Contains("--consensus.addr: ") && Contains("listen on 0.0.0.0") &&
                                              Contains("OP_CONDUCTOR_CONSENSUS_ADVERTISED"));
    CHECK_FALSE(std::filesystem::exists(work.path() / "data"));
}

TEST_CASE("the start waits for a Raft port only if an outgoing connection occupies it", "[listen]") {
    const TempDir work{"busy-port"};
    const HeldPort absent_node;
    const auto node = "http://127.0.0.1:" + std::to_string(absent_node.number());
    auto connection = std::make_unique<OutgoingConnection>();
    ConductorDaemon daemon{
        {CONDUCTORD, work.path(), "seq-1", {}, {"--node.rpc", node, "--execution.rpc", node}}};
    daemon.set("OP_CONDUCTOR_CONSENSUS_ADDR", GENERATE(as<std::string>{}, "127.0.0.1", "0.0.0.0"));
    daemon.set("OP_CONDUCTOR_CONSENSUS_ADVERTISED", "127.0.0.1:" + connection->client_port);

    daemon.set("OP_CONDUCTOR_CONSENSUS_PORT", connection->server_port);
    daemon.start();
    CHECK(daemon.process().wait(time_limit) == 1);
    CHECK_THAT(daemon.process().output(), Contains("address already in use") && !Contains("raft_port_busy"));

    daemon.set("OP_CONDUCTOR_CONSENSUS_PORT", connection->client_port);
    daemon.start();
    REQUIRE(daemon.process().line_with("event=raft_port_busy", time_limit));
    CHECK(daemon.stop() == 0);

    daemon.start();
    REQUIRE(daemon.process().line_with("event=raft_port_busy", time_limit));
    connection.reset();
    CHECK(daemon.leads());
    CHECK(daemon.stop() == 0);
}

TEST_CASE("an occupied metrics port names the clash with op-node", "[listen]") {
    const TempDir work{"metrics-port"};
    const HeldPort absent_node;
    const auto node = "http://127.0.0.1:" + std::to_string(absent_node.number());
    const OutgoingConnection other;
    ConductorDaemon daemon{
        {CONDUCTORD, work.path(), "seq-1", {}, {"--node.rpc", node, "--execution.rpc", node}}};
    daemon.set("OP_CONDUCTOR_METRICS_ENABLED", "true");
    daemon.set("OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1");
    daemon.set("OP_CONDUCTOR_METRICS_PORT", other.server_port);
    daemon.start();
    CHECK(daemon.process().wait(time_limit) == 1);
    CHECK_THAT(daemon.process().output(),
               Contains("bind: address already in use") && Contains("OP_NODE_METRICS_PORT"));
}
