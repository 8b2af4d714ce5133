// A cluster of Raft nodes in one process, connected over loopback. The test's thread is their core thread. Each
// member has its own disk thread, and a disk in memory that survives restarts.
#pragma once

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/raft/node/raft_links.hpp"
#include "tests/unit/raft/node/one_node.hpp"
#include "tests/unit/raft/node/run_until.hpp"

namespace conductor::raft_node::test {

/// The block at this height, with its last transaction extended by `bytes`.
[[nodiscard]] payload::Envelope padded_block(std::uint64_t number, std::size_t bytes);

struct ClusterSettings {
    std::uint64_t cache_bytes{16ULL << 20U};
    std::uint64_t snapshot_threshold{8192};
    std::uint64_t trailing{10240};  ///< entries and payloads kept behind a snapshot
    std::chrono::milliseconds election_timeout{600};
    std::chrono::milliseconds lease{500};
    bool fast_failover{true};
};

class Cluster {
public:
    struct Member {
        std::unique_ptr<RaftLinks> links;
        std::unique_ptr<ChainLog> raft_node;
        bool ready{false};
        bool failed{false};
    };

    explicit Cluster(ClusterSettings settings = {}) : settings_{settings} {}
    ~Cluster();

    /// Starts or restarts the member. A restarted member keeps its port.
    void start(const std::string& id);
    /// Closes its connections before its store, so that it sends nothing more.
    void kill(const std::string& id);
    /// Bootstraps a cluster of these members and waits for a leader.
    void bootstrap(const std::vector<std::string>& ids);

    [[nodiscard]] Member& at(const std::string& id) { return members_.at(id); }
    [[nodiscard]] MemoryDisk& disk(const std::string& id) { return disks_[id]; }
    [[nodiscard]] std::string address(const std::string& id) const;
    [[nodiscard]] boost::asio::io_context& core() { return core_; }

    template <class Condition>
    bool until(Condition condition, std::chrono::seconds limit = 30s) {
        return run_until(core_, std::move(condition), limit);
    }
    void run_for(std::chrono::milliseconds span);

    /// The current leader; empty if there is none.
    [[nodiscard]] std::string current_leader();
    /// Waits for a leader.
    [[nodiscard]] std::string leader();
    /// A running member that is not the leader.
    [[nodiscard]] std::string follower();
    /// Commits through the leader, with retries. Returns false on timeout.
    [[nodiscard]] bool commit(const payload::Envelope& block);
    /// Waits until all running members have this head.
    [[nodiscard]] bool all_reach(std::uint64_t number);
    /// Returns "ok" or the error. An empty `where` means the member's own address.
    [[nodiscard]] std::string change(consensus::Change change, const std::string& id, std::string where = {});

    /// The log on the member's disk. The member may be running.
    [[nodiscard]] std::vector<consensus::Entry> log(const std::string& id);
    [[nodiscard]] std::optional<consensus::SnapshotMark> snapshot(const std::string& id);
    /// Waits until the member's log or snapshot covers all acknowledged blocks. A follower may learn of a
    /// commit before its own disk has the entry.
    [[nodiscard]] bool holds_all(const std::string& id);

private:
    [[nodiscard]] std::size_t missing(const std::string& id);

    ClusterSettings settings_;
    boost::asio::io_context core_;
    std::map<std::string, MemoryDisk> disks_;
    std::map<std::string, std::uint16_t> ports_;
    std::map<std::string, Member> members_;
    std::map<BlockHash, BlockNumber> acknowledged_;
};

}  // namespace conductor::raft_node::test
