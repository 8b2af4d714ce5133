// The cluster of the tests (tests/support/sites.hpp), prepared for timing: it is formed at once, keeps one
// connection to each member, and ends the benchmark at a failure. Other threads must use their own clients.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/support/recorded_blocks.hpp"
#include "tests/support/sites.hpp"

namespace conductor::bench {

/// A block of about `ssz` bytes. Its JSON is about twice as long.
[[nodiscard]] test::RecordedBlock block_of(std::size_t ssz);

/// Above all numbers of generated blocks.
inline constexpr std::uint64_t first_number = 0x1'0000'0001;

/// In bytes of SSZ. By default op-conductor refuses more than 5 MB of JSON.
inline constexpr std::size_t largest_json_block_of_op_conductor = 2'000'000;

struct ClusterPlan {
    std::size_t size{3};
    std::vector<std::string> node_flags;  ///< with any, each conductor has a simnode
    std::map<std::string, std::string> environment;
    std::string program{};     ///< empty: the conductord of this build
    bool op_conductor{false};  ///< `program` is op-conductor
    std::string token{};       ///< for the calls of the benchmark and of the nodes
    /// Gets each member's id and daemon before its first start.
    std::function<void(const std::string&, test::ConductorDaemon&)> prepare{};
};

/// The same cluster, of the op-conductor `program`. It always has nodes, because op-conductor needs its node to
/// start.
[[nodiscard]] ClusterPlan of_op_conductor(ClusterPlan plan, const std::string& program);

/// A log of 256 MiB, which recycles its segments after Cluster::warm_up(), as a long-running log does.
[[nodiscard]] ClusterPlan short_log();

/// Sleeps 15 ms plus 10 ms per megabyte, as between real blocks. The slower follower and the hash check finish
/// in that time and do not disturb the next measurement.
void rest_after(const test::RecordedBlock& block);

class Cluster {
public:
    Cluster(const std::string& name, const ClusterPlan& plan);

    [[nodiscard]] std::size_t size() const noexcept { return sites_.size(); }
    [[nodiscard]] test::ConductorDaemon& daemon(std::size_t member) { return sites_.at(member).daemon; }
    [[nodiscard]] test::SimnodeProcess& node(std::size_t member) { return sites_.at(member).node; }
    [[nodiscard]] pid_t pid(std::size_t member) { return daemon(member).process().pid(); }

    /// Commits 585 MB, or proportionally less if `scale` is below 1.
    void warm_up(double scale);
    /// Uses a persistent connection.
    [[nodiscard]] std::string call(std::size_t member, const std::string& method,
                                   const std::string& params = "[]");
    [[nodiscard]] bool is_leader(std::size_t member);
    /// Waits for a leader. Member `dead` is not asked.
    [[nodiscard]] std::size_t leader(std::size_t dead = ~std::size_t{0});

    /// Sends SIGKILL. start() restarts the member and waits until it knows a leader.
    void kill(std::size_t member);
    void start(std::size_t member);
    /// Each cluster has a chain without gaps, as a sequencer builds it. After a gap the leader would ask its
    /// node.
    [[nodiscard]] std::uint64_t next_number() { return next_number_++; }
    /// Milliseconds until the block at the next height was acknowledged; negative: it was not.
    double commit(std::size_t member, const test::RecordedBlock& block);
    double commit_binary(std::size_t member, const test::RecordedBlock& block);
    /// Starts the first sequencer and resumes all conductors, also for later restarts.
    void sequence();
    /// Waits until /readyz succeeds, so that the member has the normal election timeout. op-conductor has no
    /// such path; it is ready when it is healthy and its node sequences only if it leads.
    [[nodiscard]] bool ready(std::size_t member);

private:
    test::Sites sites_;
    bool op_conductor_;
    std::vector<std::unique_ptr<test::HttpClient>> clients_;
    std::uint64_t next_number_{first_number};
};

/// A cluster of this build, then one cluster for each program of `others`.
[[nodiscard]] std::deque<Cluster> one_per_build(const std::string& name, ClusterPlan plan,
                                                const std::vector<std::string>& others);

}  // namespace conductor::bench
