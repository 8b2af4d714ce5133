// How a real conductord starts, refuses to start, and ends.
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <csignal>
#include <fstream>
#include <thread>

#include "tests/integration/conductord.hpp"
#include "tests/support/port.hpp"
#include "tests/support/simnode_process.hpp"
#include "tests/unit/http/peer.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

struct ExitResult {
    std::optional<int> code;
    std::string output;
};

/// Starts the daemon with further variables and arguments, and waits for its exit.
ExitResult run_to_exit(const std::filesystem::path& work, const std::map<std::string, std::string>& environment,
                       const std::vector<std::string>& arguments = {}) {
    ConductorDaemon daemon{{conductord_program(), work, "seq-1", environment, arguments}};
    daemon.start();
    const auto code = daemon.process().wait(time_limit);
    return {code, daemon.process().output()};
}

/// The paths and contents of all files below `directory`.
std::map<std::string, std::string> contents(const std::filesystem::path& directory) {
    std::map<std::string, std::string> all;
    for (const auto& item : std::filesystem::recursive_directory_iterator{directory}) {
        std::ifstream file{item.path()};
        all[item.path()] = item.is_directory() ? "" : std::string{std::istreambuf_iterator<char>{file}, {}};
    }
    return all;
}

bool printed(const ExitResult& ended, const std::string& text) {
    return ended.output.find(text) != std::string::npos;
}

bool accepts_connections(std::uint16_t port) {
    sockaddr_in there{};
    there.sin_family = AF_INET;
    there.sin_port = htons(port);
    there.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool accepted = ::connect(socket, reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0;
    ::close(socket);
    return accepted;
}

}  // namespace

TEST_CASE("with the runbook's variables the daemon bootstraps, pauses, leads and serves RPC",
          "[integration][S-1][S-2][S-61]") {
    const TempDir work{"conductord-start"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    const auto client = daemon.client();

    CHECK(rpc_call(*client, "conductor_paused").find("true") != std::string::npos);
    CHECK(rpc_call(*client, "conductor_active").find("false") != std::string::npos);
    CHECK(rpc_call(*client, "conductor_leaderWithID").find("\"id\":\"seq-1\"") != std::string::npos);
    const auto membership = rpc_call(*client, "conductor_clusterMembership");
    CHECK(membership.find("\"suffrage\":0") != std::string::npos);
    CHECK(membership.find("\"version\":1") != std::string::npos);
    for (const auto* path : {"/healthz", "/livez", "/leaderz"}) {
        const auto answer = client->get(path);
        INFO(path);
        REQUIRE(answer.has_value());
        CHECK(answer->status == 200);
    }
    const auto ready = client->get("/readyz");
    REQUIRE(ready.has_value());
    CHECK(ready->body.find("starting") != std::string::npos);  // no node has answered yet
    CHECK(daemon.process().line_with("Raft cluster bootstrapped, pausing conductor.", time_limit));
    CHECK(daemon.stop() == 0);

    daemon.start();
    REQUIRE(daemon.leads());
    CHECK(daemon.process().line_with("Raft cluster already exists, skipping bootstrap", time_limit));
    CHECK(rpc_call(*daemon.client(), "conductor_paused").find("true") != std::string::npos);  // no block yet
}

TEST_CASE("without bootstrap the daemon serves RPC and does not lead", "[integration]") {
    const TempDir work{"conductord-follower"};
    ConductorDaemon daemon{
        {conductord_program(), work.path(), "seq-1", {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"}}, {}}};
    daemon.start();
    REQUIRE(daemon.serves());
    const auto client = daemon.client();
    CommitAccount account;
    CHECK(rpc_call(*client, "conductor_leader").find("false") != std::string::npos);
    CHECK(account.commit(*client, small_block(1)).find("node is not the leader") != std::string::npos);
    CHECK(client->get("/leaderz")->status == 503);
    CHECK(daemon.stop() == 0);
}

TEST_CASE("recorded blocks are acknowledged as by op-conductor", "[integration][commit]") {
    const TempDir work{"conductord-recorded"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.set("OP_CONDUCTOR_COMMIT_ON_SIBLING", "go");  // the recordings form no chain
    daemon.start();
    REQUIRE(daemon.leads());
    CommitAccount account;
    const auto client = daemon.client();
    for (const auto& block : blocks()) {
        INFO(block.name);
        CHECK(account.commit(*client, block).empty());
    }
    CHECK(daemon.stop() == 0);
    CHECK(compare_log(daemon.store(), account).empty());
}

TEST_CASE("a bad setting is refused before anything is touched", "[integration][config]") {
    const TempDir work{"conductord-bad"};
    const auto ended = run_to_exit(work.path(), {{"OP_CONDUCTOR_RAFT_SNAPSHOT_INTERVAL", "soon"}});
    CHECK(ended.code == 1);
    CHECK(printed(ended, "OP_CONDUCTOR_RAFT_SNAPSHOT_INTERVAL"));
    CHECK(printed(ended, "Application failed"));
    CHECK_FALSE(std::filesystem::exists(work.path() / "data"));

    const auto unknown = run_to_exit(work.path(), {}, {"--raft.bootstrp"});
    CHECK(unknown.code == 1);
    CHECK(printed(unknown, "flag provided but not defined: -raft.bootstrp"));
}

TEST_CASE("an unknown network is a warning with a similar name, a known one supplies health limits",
          "[integration][config]") {
    const TempDir work{"conductord-network"};
    const auto unknown = run_to_exit(work.path(), {{"OP_CONDUCTOR_NETWORK", "op-mainet"}}, {"--check-config"});
    CHECK(unknown.code == 0);
    CHECK(printed(unknown, "event=network_unknown"));
    CHECK(printed(unknown, "did you mean \\\"op-mainnet\\\"?"));

    // An empty variable is one that is not set, so these limits can only come from the profile.
    const std::map<std::string, std::string> limits{{"OP_CONDUCTOR_NETWORK", "op-mainnet"},
                                                    {"OP_CONDUCTOR_HEALTHCHECK_INTERVAL", ""},
                                                    {"OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL", ""},
                                                    {"OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT", ""}};
    const auto known = run_to_exit(work.path(), limits, {"--check-config"});
    CHECK(known.code == 0);
    CHECK(printed(known, "the configuration is valid"));
}

TEST_CASE("--check-config finds the errors of a start and writes nothing", "[integration][config][plugin]") {
    const TempDir work{"conductord-check"};
    const auto file = work.path() / "conductord.toml";
    std::ofstream{file} << "[[health]]\nname = \"disk\"\nplugin = \"io.conductord.disk\"\n"
                           "options = { pth = \"/\", min_free = \"1GiB\" }\n"
                           "[[health]]\nname = \"own\"\nplugin = \"org.example.absent\"\n";
    const auto wrong = run_to_exit(work.path(), {{"OP_CONDUCTOR_PROXY_METHODS", "admin_startSequencer"}},
                                   {"--config", file.string(), "--check-config"});
    CHECK(wrong.code == 1);
    CHECK(printed(wrong, "conductord.toml:4:13: health \"disk\": unknown option \"pth\"; it accepts: paths"));
    CHECK(printed(wrong, "org.example.absent"));
    CHECK(printed(wrong, "proxy.methods: \"admin_startSequencer\" cannot be proxied"));
    CHECK_FALSE(printed(wrong, "the configuration is valid"));
    CHECK_FALSE(std::filesystem::exists(work.path() / "data"));

    const auto scheme =
        run_to_exit(work.path(), {{"OP_CONDUCTOR_NODE_RPC", "ftp://node:1"}}, {"--check-config"});
    CHECK(scheme.code == 1);
    CHECK(printed(scheme, "OP_CONDUCTOR_NODE_RPC: \"ftp://node:1\""));

    const auto tls = run_to_exit(
        work.path(),
        {{"OP_CONDUCTOR_NODE_RPC", "https://node:1"}, {"OP_CONDUCTOR_EXECUTION_RPC", "https://node:2/key"}},
        {"--check-config"});
    CHECK(tls.code == 0);
    CHECK(printed(tls, "the configuration is valid"));
    for (const auto* address : {"10.0.0.1", "0.0.0.0:50050", "[::]:50050"}) {
        INFO(address);
        const auto unusable =
            run_to_exit(work.path(), {{"OP_CONDUCTOR_CONSENSUS_ADVERTISED", address}}, {"--check-config"});
        CHECK(unusable.code == 1);
        CHECK(printed(unusable, "consensus.advertised: "));
    }

    const auto good = run_to_exit(work.path(), {}, {"--check-config"});
    CHECK(good.code == 0);
    CHECK(printed(good, "the configuration is valid"));
    CHECK_FALSE(std::filesystem::exists(work.path() / "data"));
}

TEST_CASE("a URL whose host is unclear is refused without its password", "[integration][config]") {
    const TempDir work{"conductord-url"};
    const auto check = [&](const std::string& url) {
        return run_to_exit(work.path(), {{"OP_CONDUCTOR_NODE_RPC", url}}, {"--check-config"});
    };
    const auto unclear = check("http://user:123/s3cret@127.0.0.1:1");
    CHECK(unclear.code == 1);
    CHECK(printed(unclear, "OP_CONDUCTOR_NODE_RPC"));
    CHECK(printed(unclear, "unclear where the host begins"));
    CHECK_FALSE(printed(unclear, "s3cret"));
    for (const std::string password : {"pa/s3cret", "pa#s3cret", "s3cret,s3cret"}) {
        const auto clear = check("http://user:" + password + "@127.0.0.1:1");
        INFO(clear.output);
        CHECK(clear.code == 0);
        CHECK_FALSE(printed(clear, "s3cret"));
    }
}

TEST_CASE("every wrong option of a plugin is reported with its position", "[integration][plugin]") {
    const TempDir work{"conductord-options"};
    const auto file = work.path() / "conductord.toml";
    std::ofstream{file} << "[[health]]\nname = \"disk\"\nplugin = \"io.conductord.disk\"\n"
                           "options = { path = \"/\", min_free = \"a lot\" }\n";
    const auto ended = run_to_exit(work.path(), {}, {"--config", file.string()});
    CHECK(ended.code == 1);
    CHECK(printed(ended, "conductord.toml:4:13: health \\\"disk\\\": unknown option"));
    CHECK(printed(ended, "conductord.toml:4:"));
    CHECK(printed(ended, "is not a size"));
    CHECK(printed(ended, "is required"));
}

TEST_CASE("a store that cannot be taken over is refused before the Raft port opens, and stays unchanged",
          "[integration][S-62][S-74]") {
    const std::string file = GENERATE("raft-wal", "pebble");
    const std::string compat = GENERATE("none", "go");
    CAPTURE(file, compat);
    const TempDir work{"conductord-go"};
    const auto store = work.path() / "data" / "seq-1";
    std::filesystem::create_directories(store);
    std::ofstream{store / file} << "bolt";
    const auto snapshot = store / "snapshots" / "2-10-1717243200000";
    std::filesystem::create_directories(snapshot);
    std::ofstream{snapshot / "state.bin"} << "payload";
    const auto before = contents(store);
    const auto ended = run_to_exit(work.path(), {{"OP_CONDUCTOR_COMPAT", compat}});

    CHECK(ended.code == 1);
    CHECK(printed(ended, (store / file).string()));
    CHECK(printed(ended, "conductord does not read this format"));
    CHECK(printed(ended, "remove it from the cluster, move its directory away, add it again"));
    CHECK_FALSE(printed(ended, "Raft server network transport is up"));
    CHECK(contents(store) == before);
}

TEST_CASE("a vote file without a log is refused with the remedy", "[integration][disk]") {
    const TempDir work{"conductord-log-gone"};
    {
        ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
        daemon.start();
        REQUIRE(daemon.leads());
        REQUIRE(daemon.stop() == 0);
    }
    const auto segments = work.path() / "data" / "seq-1" / "segments";
    REQUIRE(std::filesystem::remove_all(segments) > 1);
    const auto ended = run_to_exit(work.path(), {});
    CHECK(ended.code == 1);
    CHECK(printed(ended, segments.string() + ": missing beside a vote"));
    CHECK(printed(ended, "replace the member"));
    CHECK_FALSE(std::filesystem::exists(segments));
}

TEST_CASE("the error for a locked directory names the process that holds it", "[integration][S-70]") {
    const TempDir work{"conductord-held"};
    ConductorDaemon holder{{conductord_program(), work.path(), "seq-1", {}, {}}};
    holder.start();
    REQUIRE(holder.leads());

    const TempDir elsewhere{"conductord-held-log"};
    const bool waits = GENERATE(true, false);
    const std::map<std::string, std::string> same{
        {"OP_CONDUCTOR_RAFT_STORAGE_DIR", (work.path() / "data").string()},
        {"OP_CONDUCTOR_STORAGE_LOCK_WAIT", waits ? "3s" : "0"}};
    const auto ended = run_to_exit(elsewhere.path(), same);
    CHECK(ended.code == 1);
    CHECK(printed(ended, "held by another process") == waits);  // that line announces a wait
    CHECK(printed(ended, std::to_string(holder.process().pid())));
    CHECK(holder.process().running());
}

TEST_CASE("a second process takes the directory over once the first has gone", "[integration][S-70]") {
    const TempDir work{"conductord-handover"};
    ConductorDaemon first{{conductord_program(), work.path(), "seq-1", {}, {}}};
    first.start();
    REQUIRE(first.leads());

    const TempDir elsewhere{"conductord-handover-log"};
    ConductorDaemon second{{conductord_program(),
                            elsewhere.path(),
                            "seq-1",
                            {{"OP_CONDUCTOR_RAFT_STORAGE_DIR", (work.path() / "data").string()},
                             {"OP_CONDUCTOR_STORAGE_LOCK_WAIT", "60s"}},
                            {}}};
    second.start();
    REQUIRE(second.process().line_with("held by another process", time_limit).has_value());
    CHECK(second.process().running());
    CHECK(first.stop() == 0);
    CHECK(second.leads());
}

TEST_CASE("a directory that cannot be made or written is refused with its name", "[integration]") {
    const TempDir work{"conductord-readonly"};
    std::ofstream{work.path() / "data"} << "a file where a directory should be";
    const auto ended = run_to_exit(work.path(), {});
    CHECK(ended.code == 1);
    CHECK(printed(ended, (work.path() / "data").string()));
}

TEST_CASE("a port in use is refused with its address", "[integration]") {
    const TempDir work{"conductord-port"};
    ConductorDaemon first{{conductord_program(), work.path(), "seq-1", {}, {}}};
    first.start();
    REQUIRE(first.serves());

    const TempDir other{"conductord-port-2"};
    const auto ended = run_to_exit(other.path(), {{"OP_CONDUCTOR_RPC_PORT", std::to_string(first.port())}});
    CHECK(ended.code == 1);
    CHECK(printed(ended, std::to_string(first.port())));
}

TEST_CASE("SIGTERM right after the start ends the daemon with code 0", "[integration]") {
    const TempDir work{"conductord-early"};
    for (const auto delay : {0ms, 2ms, 5ms, 10ms, 20ms, 50ms}) {
        ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
        daemon.start();
        REQUIRE(daemon.process().line_with("initializing OpConductor", time_limit).has_value());
        std::this_thread::sleep_for(delay);
        INFO(delay.count() << " ms after its first line");
        CHECK(daemon.stop() == 0);
    }
}

TEST_CASE("unused signals are ignored", "[integration]") {
    const TempDir work{"conductord-signals"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    for (const int number : {SIGUSR1, SIGUSR2, SIGALRM, SIGXFSZ}) {
        daemon.process().signal(number);
        CAPTURE(number);
        CHECK_FALSE(daemon.process().wait(50ms).has_value());
    }
    CHECK(daemon.stop() == 0);
}

TEST_CASE("--version and --help print and end with code 0", "[integration]") {
    const TempDir work{"conductord-help"};
    const auto version = run_to_exit(work.path(), {}, {"--version"});
    CHECK(version.code == 0);
    CHECK(printed(version, "version v"));
    const auto help = run_to_exit(work.path(), {}, {"--help"});
    CHECK(help.code == 0);
    CHECK(printed(help, "--raft.server.id"));
    CHECK(printed(help, "op-sepolia"));
}

TEST_CASE("the daemon raises its limit of file descriptors", "[integration]") {
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    const rlimit few{std::min<rlim_t>(usual.rlim_max, 512), usual.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
    const TempDir work{"conductord-limits"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &usual) == 0);
    REQUIRE(daemon.serves());

    rlimit taken{};
    REQUIRE(::prlimit(daemon.process().pid(), RLIMIT_NOFILE, nullptr, &taken) == 0);
    CHECK(taken.rlim_cur == std::min<rlim_t>(usual.rlim_max, 65536));
}

TEST_CASE("running out of file descriptors is logged, and the daemon recovers", "[integration]") {
    const TempDir work{"conductord-no-descriptor"};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", {}, {}}};
    daemon.start();
    REQUIRE(daemon.leads());
    rlimit usual{};
    const auto pid = daemon.process().pid();
    REQUIRE(::prlimit(pid, RLIMIT_NOFILE, nullptr, &usual) == 0);
    const rlimit none{3, usual.rlim_max};  // no further descriptor fits
    REQUIRE(::prlimit(pid, RLIMIT_NOFILE, &none, nullptr) == 0);
    const auto raft = daemon.raft_address();
    CHECK(accepts_connections(daemon.port()));
    CHECK(daemon.process().line_with("server=rpc err=\"Too many open files\" event=accept_failed", time_limit));
    CHECK(accepts_connections(static_cast<std::uint16_t>(std::stoul(raft.substr(raft.rfind(':') + 1)))));
    CHECK(
        daemon.process().line_with("server=raft err=\"Too many open files\" event=accept_failed", time_limit));
    REQUIRE(::prlimit(pid, RLIMIT_NOFILE, &usual, nullptr) == 0);
    CHECK(daemon.leads());
    CHECK(daemon.stop() == 0);
}

// An op-conductor leader dials a member before it adds it.
TEST_CASE("a node whose RPC answers can be added to a cluster", "[integration]") {
    const TempDir work{"conductord-can-be-added"};
    const auto raft = free_port();
    const std::map<std::string, std::string> joining{{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"},
                                                     {"OP_CONDUCTOR_CONSENSUS_PORT", std::to_string(raft)}};
    ConductorDaemon daemon{{conductord_program(), work.path(), "seq-1", joining, {}}};
    for (int i = 0; i < 5; ++i) {
        daemon.start();
        REQUIRE(daemon.serves());
        REQUIRE(rpc_call(*daemon.client(), "conductor_leader").find("false") != std::string::npos);
        CHECK(accepts_connections(raft));
        REQUIRE(daemon.stop() == 0);
    }
}

namespace {

/// Starts an empty node. True if its Raft port was still closed when its peer got the query.
bool asks_before_it_listens() {
    const TempDir work{"conductord-asks-first"};
    const auto raft = free_port();
    std::atomic<int> asked{0};
    std::atomic<bool> could_be_added{false};
    const Peer other{std::vector<Script>(50, [&](PeerConnection& line) {
        const auto request = line.read_request();
        const auto id = request.find("\"id\":");
        if (id == std::string::npos) return;
        if (request.find("conductor_clusterMembership") != std::string::npos && ++asked == 1)
            could_be_added = accepts_connections(raft);
        (void)line.send(ok(R"({"jsonrpc":"2.0",)" + request.substr(id, request.find_first_of(",}", id) - id) +
                           R"(,"result":{"servers":[{"id":"seq-2"}],"version":0}})"));
    })};
    ConductorDaemon daemon{
        {conductord_program(),
         work.path(),
         "seq-1",
         {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"},
          {"OP_CONDUCTOR_CONSENSUS_PORT", std::to_string(raft)},
          {"OP_CONDUCTOR_PEERS_RPC", "seq-2=http://127.0.0.1:" + std::to_string(other.port())}},
         {}}};
    daemon.start();
    REQUIRE(daemon.serves());
    REQUIRE(rpc_call(*daemon.client(), "conductor_leader").find("false") != std::string::npos);
    CHECK(accepts_connections(raft));
    CHECK(daemon.process().line_with("no conductor lists this node, its vote is free", time_limit).has_value());
    CHECK(asked > 0);
    CHECK(accepts_connections(raft));
    return !could_be_added;
}

}  // namespace

// An op-conductor leader adds any member that it can dial. If a new member asked for the membership only
// afterwards, it would find itself listed and hold its vote. A leader that was the only voter would then lose
// leadership permanently.
TEST_CASE("an empty node asks its peers for the membership before it can be added", "[integration]") {
    // The port opens after 100 ms even without a response, so a stall can spoil one start. A daemon that opens
    // the port first fails every time.
    CHECK(eventually(time_limit, asks_before_it_listens));
}
