// Conductor processes with a simnode each on loopback, for cluster tests and benchmarks. Optionally a
// proxy injects network faults between them. Blocking; one thread.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/commit_account.hpp"
#include "tests/support/conductor_daemon.hpp"
#include "tests/support/network.hpp"
#include "tests/support/patient.hpp"
#include "tests/support/simnode_process.hpp"

namespace conductor::test {

/// One simulated host: a conductor and its node.
struct Site {
    std::string id;
    SimnodeProcess node;
    ConductorDaemon daemon;
    bool runs{false};
    std::string node_peers{};  ///< the argument of `sim_peers` for its node
};

enum class Timeouts : std::uint8_t {
    patient,  ///< those of patient.env
    product,  ///< the daemon's defaults, for benchmarks and for tests about timing
};

struct SitesSetup {
    std::filesystem::path conductord;
    std::filesystem::path simnode;
    std::string name;                                            ///< of the temporary directory
    std::map<std::string, std::string> environment{};            ///< variables of every conductor
    std::vector<std::string> node_flags{"--block-time-ms=100"};  ///< empty: no node runs
    /// All traffic between hosts goes through network(), and `peers.rpc` is set.
    bool networked{false};
    std::size_t size{3};
    std::string token{};                   ///< for call() and for the nodes
    Timeouts timeouts{Timeouts::patient};  ///< `environment` overrides single values
};

/// The body of /metrics. Empty without a response.
[[nodiscard]] std::string metrics_of(ConductorDaemon& daemon);
/// The value of a series, named as in the scrape. Empty if it is absent.
[[nodiscard]] std::optional<double> metric_of(ConductorDaemon& daemon, const std::string& series);

class Sites {
public:
    /// The nodes serve, know each other, and share a genesis. No conductor runs yet.
    explicit Sites(const SitesSetup& setup);

    /// A new connection to a conductor, with the token.
    [[nodiscard]] std::unique_ptr<HttpClient> client(std::size_t which);
    /// Starts or restarts a conductor and points its node at it. False if it does not serve.
    [[nodiscard]] bool start(std::size_t which);
    /// Sends SIGKILL to the conductor alone, or to the conductor and its node.
    void kill(std::size_t which);
    void kill_with_node(std::size_t which);
    /// Restarts a node with genesis as its head. False if it does not serve.
    [[nodiscard]] bool start_node(std::size_t which);
    /// Sends SIGTERM to the conductor and returns its exit code.
    [[nodiscard]] std::optional<int> stop(std::size_t which);
    /// Sets `peers.rpc` on all conductors. Call it before form(), and not with `networked`.
    void configure_peers();
    /// Bootstraps the first member and adds the others as voters. Returns the error or an empty string.
    [[nodiscard]] std::string form();
    /// Adds a running conductor. Returns the error response or an empty string.
    [[nodiscard]] std::string add_voter(std::size_t leader, std::size_t which);
    /// Starts the leader's node by hand, as an operator does for the first block of a network.
    [[nodiscard]] bool start_by_hand();
    /// Starts the leader's node and resumes all members. Returns whether blocks are produced.
    [[nodiscard]] bool sequence();

    /// Waits for a leader and returns its index, or -1 after `time_limit`.
    [[nodiscard]] int leader();
    /// The same, but throws after `time_limit`.
    [[nodiscard]] std::size_t leader_index();
    /// The two other members of a cluster of three, the lower index first.
    [[nodiscard]] static std::array<std::size_t, 2> others(std::size_t which) {
        return {which == 0 ? 1U : 0U, which == 2 ? 1U : 2U};
    }
    /// The result of `conductor_leader`.
    [[nodiscard]] bool leads(std::size_t which);
    /// Commits through the current leader, and through the next one if leadership changes. Returns the last
    /// error or an empty string.
    [[nodiscard]] std::string commit(CommitAccount& account, const RecordedBlock& block);
    /// Waits until all running members have applied a head with this number or a higher one. It reads a gauge
    /// that is updated once a second.
    [[nodiscard]] bool all_reach(std::uint64_t number);
    [[nodiscard]] std::string call(std::size_t which, const std::string& method,
                                   const std::string& params = "[]");

    [[nodiscard]] std::string metrics(std::size_t which) { return metrics_of(at(which).daemon); }
    [[nodiscard]] std::optional<double> metric(std::size_t which, const std::string& series) {
        return metric_of(at(which).daemon, series);
    }

    /// `more` and the timeouts of the members, for a further conductor of this cluster.
    [[nodiscard]] std::map<std::string, std::string> with_timeouts(
        std::map<std::string, std::string> more) const;

    [[nodiscard]] Site& at(std::size_t which) { return *sites_.at(which); }
    [[nodiscard]] std::size_t size() const noexcept { return sites_.size(); }
    /// Only with `networked`. A host's name is its member id.
    [[nodiscard]] Network& network() { return *network_; }
    [[nodiscard]] const std::filesystem::path& work() const noexcept { return work_.path(); }

private:
    void join_network();
    void join_directly();

    TempDir work_;
    bool has_nodes_;
    std::string token_;
    Timeouts timeouts_;
    std::optional<Network> network_;  // outlives the processes that use it
    std::vector<std::unique_ptr<Site>> sites_;
};

}  // namespace conductor::test
