// The flashblocks relay in a cluster of three: 1,000 clients, five messages of 100 KB a second. Rounds without
// clients alternate with rounds with clients, and blocks of 1.3 MB are committed in both. Builder and clients
// run in this process, on the same cores. op-conductor is measured too if its folder is named.
//   bench_relay [ROUNDS] [--programs DIR]     defaults: 5, and the variable CONDUCTOR_PROGRAMS
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <random>
#include <thread>

#include "core/conductor/payload/transcode.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/io_threads.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/relay/server.hpp"
#include "tests/bench/process_cost.hpp"
#include "tests/bench/report.hpp"
#include "tests/support/sites.hpp"
#include "tests/support/websocket_client.hpp"
#include "tests/unit/payload/recipe.hpp"

namespace {

using namespace conductor;
using namespace conductor::bench;
using namespace conductor::test;
using namespace std::chrono_literals;
using Mode = WebSocketClient::Mode;

constexpr std::size_t client_count = 1000;
/// A round must end before op-conductor closes its silent clients, after 30 s.
constexpr std::size_t round_messages = 25;
constexpr auto message_interval = 200ms;
using Times = std::array<Instant, round_messages>;

double ms(Duration time) {
    return std::chrono::duration<double, std::milli>(time).count();
}

class Builder {
public:
    Builder() : port_{server_.listen().value()} {
        std::mt19937 random{7};
        for (auto& digit : message_) digit = "0123456789abcdef"[random() % 16];
    }
    ~Builder() {
        tasks_.spawn(thread_.next(), server_.stop());
        thread_.join();
    }
    [[nodiscard]] std::string url() const { return "ws://127.0.0.1:" + std::to_string(port_); }

    /// Publishes one round and calls `work` repeatedly meanwhile. Returns the time of each message.
    Times publish_beside(const std::function<void()>& work) {
        Times sent{};
        const auto start = now();
        std::jthread publisher{[&] {
            auto due = start;
            for (auto& time : sent) {
                std::this_thread::sleep_for(std::exchange(due, due + message_interval) - now());
                time = now();
                boost::asio::post(thread_.next(),
                                  [this] { server_.publish(message_, relay::Opcode::text, now()); });
            }
        }};
        while (now() - start < message_interval * int{round_messages}) work();
        publisher.join();
        return sent;
    }

private:
    std::string message_ = std::string(100'000, '0');
    metrics::Metrics metrics_{"builder"};
    IoThreads thread_{1};
    // No pings, and no drops: an op-conductor that follows does not read.
    relay::Server server_{
        thread_.next(),
        {.address = "127.0.0.1", .skip_when_slow = true, .client_queue = 16, .keep_alive = {24h, 24h}},
        [] { return true; },
        metrics_};
    std::uint16_t port_;
    TaskGroup tasks_;
};

class Clients {
public:
    Clients(std::uint16_t port, std::optional<Mode> mode) : counts_(mode ? client_count : 0) {
        if (!mode) return;
        for (std::size_t i = 0; i < counts_.size(); ++i) {
            const auto& client = clients_.emplace_back(port, *mode);
            if (!client.open()) throw std::runtime_error{"client " + std::to_string(i + 1) + " was refused"};
            epoll_event event{EPOLLIN | EPOLLET, {.u64 = i}};
            ::epoll_ctl(epoll_, EPOLL_CTL_ADD, client.descriptor(), &event);
        }
        reader_ = std::jthread{[this](const std::stop_token& stop) { read(stop); }};
    }
    ~Clients() {
        reader_ = {};
        ::close(epoll_);
    }

    /// Appends each message's delay to its last client, and returns the number of missing deliveries.
    std::size_t finish(const Times& sent, std::vector<double>& delays) {
        const auto expected = counts_.size() * round_messages;
        (void)eventually(10s, [&] { return received_ >= expected; });
        reader_ = {};
        for (std::size_t i = 0; i < round_messages; ++i)
            if (last_[i] != Instant{}) delays.push_back(ms(last_[i] - sent[i]));
        return expected - received_;
    }

private:
    void read(const std::stop_token& stop) {
        std::array<epoll_event, client_count> events{};
        while (!stop.stop_requested()) {
            const int ready = ::epoll_wait(epoll_, events.data(), int{client_count}, 50);
            for (int i = 0; i < ready; ++i) {
                const std::size_t client = events.at(static_cast<std::size_t>(i)).data.u64;
                clients_[client].read_available([this, client](const std::string&) {
                    if (counts_[client] == round_messages) return;
                    last_[counts_[client]++] = now();
                    ++received_;
                });
            }
            // Real clients run on other hosts and do not wake a thread here for each packet. This pause is
            // part of the measured delay.
            std::this_thread::sleep_for(1ms);
        }
    }

    int epoll_{::epoll_create1(EPOLL_CLOEXEC)};
    std::deque<WebSocketClient> clients_;
    std::vector<std::size_t> counts_;
    Times last_{};
    std::atomic<std::size_t> received_{0};
    std::jthread reader_;
};

struct Load {
    const char* name;
    std::optional<Mode> mode;
    std::vector<double> delays{}, commits{}, elections{};
    std::size_t missing{0};
    double cpu_seconds{0};
};

class Run {
public:
    explicit Run(const std::filesystem::path& program)
        : sites_{{.conductord = program,
                  .simnode = std::filesystem::path{daemon_program()}.parent_path() / "simnode",
                  .name = "bench-relay",
                  .environment = {{"OP_CONDUCTOR_ROLLUPBOOST_WS_URL", builder_.url()}},
                  .timeouts = Timeouts::product}} {
        const auto rollup = sites_.work() / "rollup.json";  // op-conductor does not start without it
        std::ofstream{rollup} << result_of(sites_.at(0).node.cl("optimism_rollupConfig"));
        for (std::size_t i = 0; i < ports_.size(); ++i) {
            sites_.at(i).daemon.set("OP_CONDUCTOR_WEBSOCKET_SERVER_PORT", std::to_string(ports_[i].number()));
            sites_.at(i).daemon.set("OP_CONDUCTOR_ROLLUP_CONFIG", rollup.string());
            sites_.at(i).node.sim("sim_conductorEnabled", "[true]");
        }
        if (const auto error = sites_.form(); !error.empty()) throw std::runtime_error{error};
    }

    [[nodiscard]] pid_t leader_pid() { return sites_.at(0).daemon.process().pid(); }

    /// CPU of the leader's whole process, in percent of a core, while the builder is silent.
    double idle_cpu(std::optional<Mode> mode) {
        const Clients clients{ports_[0].number(), mode};
        std::this_thread::sleep_for(1s);
        const auto before = cpu_seconds(leader_pid());
        std::this_thread::sleep_for(5s);
        return (cpu_seconds(leader_pid()) - before) / 5 * 100;
    }

    void commit_round(Load& load) {
        Clients clients{ports_[0].number(), load.mode};
        std::this_thread::sleep_for(500ms);
        const auto connection = sites_.at(0).daemon.client();
        load.cpu_seconds -= cpu_seconds(leader_pid());
        const auto sent = builder_.publish_beside([&] {
            const auto next = at_height(block_, ++number_);
            pause();
            const auto start = now();
            const auto response = connection->post("/", "application/json", next.body);
            load.commits.push_back(ms(now() - start));
            if (!response || result_of(response->body) != "null")
                throw std::runtime_error{"a commit failed: " + (response ? response->body : "no response")};
        });
        load.missing += clients.finish(sent, load.delays);
        load.cpu_seconds += cpu_seconds(leader_pid());
    }

    /// Leadership moves back and forth between two members, each with its own clients.
    void election_round(Load& load) {
        const Clients first{ports_[0].number(), load.mode};
        const Clients second{ports_[1].number(), load.mode};
        builder_.publish_beside([&] {
            pause();
            const auto from = static_cast<std::size_t>(sites_.leader());
            const std::size_t to = from == 0 ? 1 : 0;
            const auto params = "[\"" + sites_.at(to).id +
                                "\",\"127.0.0.1:" + std::to_string(sites_.at(to).daemon.raft_port()) + "\"]";
            const auto start = now();
            const auto response = sites_.call(from, "conductor_transferLeaderToServer", params);
            while (!sites_.leads(to))
                if (now() - start > 10s) throw std::runtime_error{"a transfer failed: " + response};
            load.elections.push_back(ms(now() - start));
        });
    }

private:
    /// Random, so that the measurements fall on every phase of the messages.
    void pause() { std::this_thread::sleep_for(std::chrono::milliseconds{50 + random_() % 200}); }

    Builder builder_;
    std::array<HeldPort, 3> ports_;
    Sites sites_;
    const RecordedBlock block_{"1.3MB",
                               true,
                               {},
                               *payload::envelope_from_json(payload::test::generated_json(
                                   {.seed = 7, .version = 4, .size = 1'300'000}))};
    std::uint64_t number_{0x1'0000'0000};  // above every number that the generator draws
    std::mt19937 random_{7};
};

void print_times(const char* name, const std::vector<double>& times, const std::vector<double>& baseline) {
    if (times.empty()) return;
    std::printf("    %-24s p50 %7.1f ms  p99 %7.1f ms  n=%zu", name, quantile(times, 0.5),
                quantile(times, 0.99), times.size());
    if (!baseline.empty() && &times != &baseline)
        std::printf("  (p50 x%.2f, p99 x%.2f)", quantile(times, 0.5) / quantile(baseline, 0.5),
                    quantile(times, 0.99) / quantile(baseline, 0.99));
    std::printf("\n");
}

void measure(const std::filesystem::path& program, int rounds, std::vector<Load> loads) {
    Run run{program};
    const auto idle = run.idle_cpu(std::nullopt);
    std::printf("%s\n  idle CPU of the leader: %.2f %% without clients, %.2f %% with 1000\n",
                program.filename().c_str(), idle, run.idle_cpu(Mode::discard));
    for (int round = 0; round < rounds; ++round)
        for (auto& load : loads) run.commit_round(load);
    std::printf("  peak memory of the leader: %.0f MB\n", memory_mb(run.leader_pid(), "VmHWM:"));
    for (auto& load : loads) {
        std::printf("  %s: %zu deliveries missing, CPU of the leader %.0f %%\n", load.name, load.missing,
                    load.cpu_seconds / (5 * rounds) * 100);
        print_times("builder to last client", load.delays, {});
        print_times("commit of 1.3 MB", load.commits, loads.front().commits);
        run.election_round(load);
        print_times("election by transfer", load.elections, loads.front().elections);
    }
    std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) try {
    rlimit files{};
    ::getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
    logging::global().set_level(logging::Level::error);

    int rounds = 5;
    std::string programs;
    for (int i = 1; i < argc; ++i) {
        if (std::string_view{argv[i]} == "--programs" && i + 1 < argc) {
            programs = argv[++i];
        } else if (rounds = std::atoi(argv[i]); rounds < 1) {
            fail("usage: bench_relay [ROUNDS] [--programs DIR]");
        }
    }
    const std::filesystem::path ours{daemon_program()};
    const auto theirs = op_conductor_program(programs);
    const Load none{"no clients", std::nullopt};
    const Load plain{"1000 clients", Mode::discard};
    measure(ours, rounds, {none, plain, {"1000 clients with compression", Mode::discard_compressed}});
    if (!theirs.empty()) {
        measure(theirs, rounds, {none, plain});
    } else {
        std::puts(without_op_conductor);
    }
} catch (const std::exception& error) {
    fail(error.what());
}
