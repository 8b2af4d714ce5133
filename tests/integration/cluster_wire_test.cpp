// Invalid input on the Raft port, from unknown peers and from a faulty member, while real daemons commit.
// The daemons have the product's timeouts, so that input which blocks a leader for a moment causes an election.
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <thread>

#include "tests/integration/committing_cluster.hpp"
#include "tests/integration/faulty_member.hpp"
#include "tests/integration/raft_client.hpp"
#include "tests/support/steady.hpp"

using namespace conductor;
using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

/// The resident memory of a process, in MB.
double resident_mb(pid_t pid) {
    std::ifstream status{"/proc/" + std::to_string(pid) + "/status"};
    std::string word;
    double kilobytes = 0;
    while (status >> word)
        if (word == "VmRSS:") status >> kilobytes;
    return kilobytes / 1000;
}

std::size_t descriptors(pid_t pid) {
    const std::filesystem::directory_iterator open{"/proc/" + std::to_string(pid) + "/fd"};
    return static_cast<std::size_t>(std::distance(begin(open), end(open)));
}

consensus::AppendRequest append_of(std::uint64_t term) {
    consensus::AppendRequest append;
    append.term = Term{term};
    append.prev = {Term{1}, LogIndex{1}};
    return append;
}

/// Invalid messages with their descriptions. Some claim to come from `member`.
std::vector<std::pair<std::string, std::string>> bad_messages(const consensus::Sender& member) {
    const auto good = bytes_of(member, append_of(2));
    auto wrong_type = good;
    wrong_type.replace(wrong_type.rfind("Term") + 4, 1, "\xa1x");
    auto negative = good;
    negative.replace(negative.rfind("Term") + 4, 1, "\xff");
    const auto entries = good.find("Entries") + 7;
    const auto until_entries = good.substr(0, entries);
    return {{"truncated", good.substr(0, good.size() / 2)},
            {"of an unknown type", "\x07" + good.substr(1)},
            {"wrong-typed", wrong_type},
            {"negative", negative},
            {"an array of four thousand million entries", until_entries + "\xdd\xff\xff\xff\xff"},
            {"deeply nested", until_entries + std::string(100'000, '\x91')},
            {"announced as 4 GiB",
             std::string{"\x00\x89\xa4", 3} + "Addr\xdb\xff\xff\xff\xff" + std::string(100'000, 'a')},
            {"a snapshot of a terabyte",
             [&] {
                 consensus::SnapshotRequest snapshot;
                 snapshot.term = Term{2};
                 snapshot.last = {Term{2}, LogIndex{1'000'000'000}};
                 std::string bytes;
                 const auto request = wire::request_of(member, snapshot, 1ULL << 40U);
                 for (const auto& piece : wire::encode(request)) bytes += as_text(piece.span());
                 return bytes + std::string(200'000, 'b');
             }()},
            {"another protocol", "GET / HTTP/1.1\r\nHost: seq-1\r\n\r\n"}};
}

/// Commits `count` blocks one after the other, each through `leader` at the first try.
void commit_through(Steady& steady, Sites& sites, std::size_t leader, CommitAccount& account,
                    std::uint64_t& number, int count) {
    for (int i = 0; i < count; ++i) commit_steadily(steady, sites, leader, account, small_block(++number));
}

double term_of(Sites& sites, std::size_t which) {
    return sites.metric(which, "op_conductor_raft_term").value_or(-1);
}

}  // namespace

TEST_CASE("invalid messages cost the cluster neither its leader nor a block", "[cluster][wire][C-2][C-9]") {
    run_steady(default_stall, [&](Steady& steady) {
        Sites sites{with_product_timeouts(three_hosts("cluster-bad-messages"))};
        REQUIRE(sites.form() == "");
        const auto leader = sites.leader_index();
        CommitAccount account;
        std::uint64_t number = 1'000'000;
        commit_through(steady, sites, leader, account, number, 3);
        REQUIRE(sites.all_reach(number));  // the term gauge is now current
        REQUIRE(term_of(sites, leader) > 0);
        const auto term = term_of(sites, leader);
        const consensus::Sender stranger{ServerId{"nobody"}, "10.9.9.9:1"};
        const consensus::Sender member{ServerId{sites.at((leader + 1) % 3).id},
                                       sites.at((leader + 1) % 3).daemon.raft_address()};
        std::vector<int> open;
        for (const auto& sender : {stranger, member}) {
            for (const auto& [name, bytes] : bad_messages(sender)) {
                for (std::size_t i = 0; i < sites.size(); ++i) {
                    INFO(name << " in the name of " << sender.id.text() << " to " << sites.at(i).id);
                    const int socket = dial(sites.at(i).daemon.raft_address());
                    REQUIRE(socket >= 0);
                    (void)send_all(socket, bytes);
                    open.push_back(socket);
                    REQUIRE(sites.at(i).daemon.process().running());
                }
                INFO(name << " in the name of " << sender.id.text());
                commit_through(steady, sites, leader, account, number, 3);
            }
        }
        // A valid message that arrives at one byte per second.
        std::jthread slow{[&](const std::stop_token& stop) {
            const int socket = dial(sites.at(leader).daemon.raft_address());
            for (const auto byte : bytes_of(member, append_of(2)))
                for (int tenth = 0; tenth < 10 && !stop.stop_requested(); ++tenth) {
                    if (tenth == 0) (void)::send(socket, &byte, 1, MSG_NOSIGNAL);
                    std::this_thread::sleep_for(100ms);
                }
            ::close(socket);
        }};
        for (int i = 0; i < 20; ++i) {
            commit_through(steady, sites, leader, account, number, 1);
            std::this_thread::sleep_for(100ms);
        }
        slow.request_stop();
        slow.join();
        for (const int socket : open) ::close(socket);
        steady.expect(sites.leader() == static_cast<int>(leader));
        steady.expect(term_of(sites, leader) == term);
        REQUIRE(sites.all_reach(number));
        for (std::size_t i = 0; i < sites.size(); ++i) {
            INFO(sites.at(i).id);
            REQUIRE(resident_mb(sites.at(i).daemon.process().pid()) < 400);
            REQUIRE(sites.stop(i) == 0);
            REQUIRE(compare_log(sites.at(i).daemon.store(), account) == "");
        }
    });
}

TEST_CASE("ten thousand unknown peers use bounded memory and descriptors, and cause no election",
          "[cluster][wire][C-95]") {
    run_steady(default_stall, [&](Steady& steady) {
        Sites sites{with_product_timeouts(three_hosts("cluster-unknown-peers"))};
        REQUIRE(sites.form() == "");
        const auto leader = sites.leader_index();
        CommitAccount account;
        std::uint64_t number = 1'000'000;
        commit_through(steady, sites, leader, account, number, 5);
        const auto pid = sites.at(leader).daemon.process().pid();
        const auto memory = resident_mb(pid);
        const auto address = sites.at(leader).daemon.raft_address();
        rlimit limit{};
        ::getrlimit(RLIMIT_NOFILE, &limit);
        const auto at_once = std::min<std::size_t>(limit.rlim_max > 2000 ? limit.rlim_max - 1000 : 500, 10'000);
        limit.rlim_cur = limit.rlim_max;
        ::setrlimit(RLIMIT_NOFILE, &limit);

        // Each sends an incomplete message.
        const auto begun =
            bytes_of({ServerId{"nobody"}, "10.9.9.9:1"}, append_of(2)).substr(0, 60) + std::string(2000, 'x');
        std::vector<int> open;
        std::size_t most = 0;
        std::size_t dialled = 0;
        for (std::size_t i = 0; i < 10'000; ++i) {
            if (open.size() >= at_once) {
                for (const int socket : open) ::close(socket);
                open.clear();
            }
            const int socket = dial(address);
            if (socket < 0) continue;
            ++dialled;
            (void)send_all(socket, begun);
            open.push_back(socket);
            if (i % 500 != 0) continue;
            most = std::max(most, descriptors(pid));
            commit_through(steady, sites, leader, account, number, 1);
        }
        REQUIRE(dialled > 9'000);
        INFO("descriptors at most " << most << ", memory " << memory << " to " << resident_mb(pid) << " MB");
        REQUIRE(most < 500);
        REQUIRE(resident_mb(pid) - memory < 100);
        steady.expect(sites.leader() == static_cast<int>(leader));
        for (const int socket : open) ::close(socket);
        commit_through(steady, sites, leader, account, number, 5);
        constexpr std::size_t spare = 48;  // docs/design/load.md#exhausted-limits
        REQUIRE(eventually(time_limit, [&] { return descriptors(pid) < 100 + spare; }));
        REQUIRE(sites.all_reach(number));
        for (std::size_t i = 0; i < sites.size(); ++i) {
            REQUIRE(sites.stop(i) == 0);
            REQUIRE(compare_log(sites.at(i).daemon.store(), account) == "");
        }
    });
}

TEST_CASE("a voter with invalid, missing, slow or reordered responses does not disturb the other two",
          "[cluster][wire][C-5]") {
    run_steady(default_stall, [&](Steady& steady) {
        FaultyMember faulty{"odd-3"};
        Sites sites{with_product_timeouts(three_hosts("cluster-faulty-voter"))};
        REQUIRE(sites.start(0));
        REQUIRE(sites.start(1));
        REQUIRE(sites.leader() == 0);
        REQUIRE(sites.add_voter(0, 1) == "");
        const auto added =
            sites.call(0, "conductor_addServerAsVoter", "[\"odd-3\",\"" + faulty.address() + "\",0]");
        REQUIRE(added.find("\"result\":null") != std::string::npos);
        CommitAccount account;
        std::uint64_t number = 1'000'000;
        commit_through(steady, sites, 0, account, number, 5);
        REQUIRE(sites.all_reach(number));  // the term gauge is now current
        REQUIRE(term_of(sites, 0) > 0);
        const auto term = term_of(sites, 0);

        const std::pair<Behavior, const char*> behaviors[]{
            {Behavior::silent, "silent"},         {Behavior::truncated, "truncated"},
            {Behavior::wrong_type, "wrong type"}, {Behavior::nested, "nested"},
            {Behavior::garbage, "garbage"},       {Behavior::slow, "slow"},
            {Behavior::swapped, "swapped"},       {Behavior::endless, "endless"}};
        for (const auto& [behavior, name] : behaviors) {
            INFO(name);
            faulty.set_behavior(behavior);
            const auto before = faulty.requests();
            REQUIRE(eventually(time_limit, [&] {
                commit_through(steady, sites, 0, account, number, 1);
                return faulty.requests() > before + 1;
            }));
            const auto until = std::chrono::steady_clock::now() + 1s;
            while (std::chrono::steady_clock::now() < until) {
                commit_through(steady, sites, 0, account, number, 5);
                std::this_thread::sleep_for(20ms);
            }
            REQUIRE(resident_mb(sites.at(0).daemon.process().pid()) < 400);
            steady.expect(sites.leads(0));
        }
        faulty.set_behavior(Behavior::correct);
        const auto before = faulty.requests();
        REQUIRE(eventually(time_limit, [&] { return faulty.requests() > before + 5; }));
        steady.expect(term_of(sites, 0) == term);
        REQUIRE(sites.all_reach(number));
        for (const std::size_t i : {0U, 1U}) {
            REQUIRE(sites.stop(i) == 0);
            REQUIRE(compare_log(sites.at(i).daemon.store(), account) == "");
        }
    });
}
