// A busy member still answers heartbeats, which have their own connection.
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <fstream>
#include <optional>
#include <thread>
#include <utility>

#include "tests/integration/conductord.hpp"
#include "tests/integration/raft_client.hpp"
#include "tests/support/daemon_process.hpp"
#include "tests/support/simnode_process.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

const consensus::Sender fake_leader{ServerId{"seq-2"}, "127.0.0.1:9"};

/// Entry 1 is the configuration. The others are invalid payloads, which are stored anyway.
consensus::AppendRequest entry_of(std::uint64_t index, std::size_t bytes) {
    consensus::Entry entry;
    entry.position = {Term{2}, LogIndex{index}};
    entry.data = Bytes::adopt(std::vector<std::uint8_t>(bytes, 7));
    consensus::AppendRequest append;
    append.term = Term{2};
    if (index > 1) append.prev = {Term{2}, LogIndex{index - 1}};
    if (index == 1) {
        entry.type = consensus::EntryType::configuration;
        entry.data = {};
        consensus::Configuration members;
        for (const std::string id : {"seq-1", "seq-2", "seq-3"})
            members.servers.push_back({ServerId{id}, id + ":1", consensus::Suffrage::voter});
        entry.configuration = std::make_shared<consensus::Configuration>(members);
    }
    append.entries.push_back(std::move(entry));
    return append;
}

/// Sends heartbeats until `over`, and counts the responses. False if one is refused or gets no response.
bool send_heartbeats(const std::string& address, const std::atomic<bool>& over, std::atomic<int>& answered) {
    consensus::AppendRequest beat;
    beat.term = Term{2};
    beat.heartbeat = true;
    const auto bytes = bytes_of(fake_leader, beat);
    const int socket = dial(address);
    bool accepted = true;
    while (accepted && !over.load()) {
        const auto answer =
            send_all(socket, bytes) ? answer_on(socket, wire::Rpc::append_entries, time_limit) : std::nullopt;
        const auto* body = answer ? std::get_if<wire::AppendEntriesReply>(&answer->body) : nullptr;
        accepted = body != nullptr && body->success;
        if (accepted) ++answered;
        std::this_thread::sleep_for(5ms);
    }
    ::close(socket);
    return accepted;
}

}  // namespace

TEST_CASE("heartbeats are answered while a large append or a snapshot arrives, and while the disk hangs",
          "[cluster][wire][C-10]") {
    const TempDir work{"heartbeats"};
    const auto fault_file = work.path() / "fault";
    ConductorDaemon daemon{{conductord_program(),
                            work.path(),
                            "seq-1",
                            {{"OP_CONDUCTOR_RAFT_BOOTSTRAP", "false"},
                             {"LD_PRELOAD", CONDUCTOR_DISK_FAULTS_LIBRARY},
                             {"CONDUCTOR_DISK_FAULTS", fault_file.string()}},
                            {}}};
    daemon.start();
    REQUIRE(daemon.serves());
    const auto address = daemon.raft_address();
    int bulk = dial(address);
    const auto stored = [&](const consensus::Message& message, wire::Rpc rpc) {
        const timeval unhurried{30, 0};
        ::setsockopt(bulk, SOL_SOCKET, SO_SNDTIMEO, &unhurried, sizeof unhurried);
        return send_all(bulk, bytes_of(fake_leader, message)) && answer_on(bulk, rpc, 30s).has_value();
    };
    // The daemon closes connections until its log is open.
    REQUIRE(eventually(time_limit, [&] {
        if (stored(entry_of(1, 0), wire::Rpc::append_entries)) return true;
        ::close(std::exchange(bulk, dial(address)));
        return false;
    }));

    consensus::Message busy = entry_of(2, 100'000'000);
    auto rpc = wire::Rpc::append_entries;
    SECTION("an append of 100 MB") {}
    SECTION("a disk that hangs") {
        busy = entry_of(2, 100);
        std::ofstream{fault_file} << "hold";
    }
    SECTION("a snapshot") {
        consensus::SnapshotRequest snapshot;
        snapshot.term = Term{2};
        snapshot.last = {Term{2}, LogIndex{9}};
        snapshot.configuration = *entry_of(1, 0).entries[0].configuration;
        snapshot.configuration_index = LogIndex{1};
        snapshot.payload = Bytes::adopt(std::vector<std::uint8_t>(100'000'000, 7));
        busy = snapshot;
        rpc = wire::Rpc::install_snapshot;
    }
    std::atomic<bool> over{false};
    std::atomic<int> beats{0};
    bool all_accepted = false;
    std::thread beating{[&] { all_accepted = send_heartbeats(address, over, beats); }};
    const auto beats_go_on = [&](int more) {
        return eventually(time_limit, [&, wanted = beats.load() + more] { return beats.load() >= wanted; });
    };

    // The test decides when the request and the flush end, so a heartbeat that waited for them would never
    // return.
    const auto bytes = bytes_of(fake_leader, busy);
    CHECK(send_all(bulk, bytes.substr(0, bytes.size() / 2)));
    CHECK(beats_go_on(5));
    CHECK(send_all(bulk, bytes.substr(bytes.size() / 2)));
    if (std::filesystem::exists(fault_file)) {
        CHECK(beats_go_on(400));  // at least 2 s, which is several leases
        pollfd response{bulk, POLLIN, 0};
        CHECK(::poll(&response, 1, 0) == 0);
        std::filesystem::remove(fault_file);
    }
    CHECK(answer_on(bulk, rpc, time_limit).has_value());
    over.store(true);
    beating.join();
    ::close(bulk);
    CHECK(all_accepted);
}
