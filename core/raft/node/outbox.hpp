// Adds the data to outgoing requests, from the cache or, for a lagging follower, from the disk. Appends and
// snapshots for one member keep their order. Heartbeats, votes and responses never wait for the disk. Core
// thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/node/disk_worker.hpp"
#include "core/raft/node/entry_cache.hpp"
#include "core/raft/node/links.hpp"
#include "core/raft/node/state_machine.hpp"

namespace conductor::raft_node {

class Outbox {
public:
    /// All of these must outlive the outbox.
    struct Dependencies {
        boost::asio::io_context& core;
        const EntryCache& cache;
        const StateMachine& machine;
        DiskWorker& disk;
        Links& links;
    };
    /// Never called from inside a method of the outbox.
    struct Events {
        /// A request was dropped.
        std::function<void(const consensus::Unanswered&)> on_dropped;
        /// An entry is corrupt. on_dropped follows for every queued request to the same member. After a
        /// transient read error only on_dropped is called.
        std::function<void(LogIndex, const storage::StoreError&)> on_unreadable;
    };
    Outbox(Dependencies deps, Events events) : deps_{deps}, events_{std::move(events)} {}

    /// The entries of an append must be in the cache, in the store, or in a write that is already queued.
    void post(consensus::OutgoingMessage outgoing);
    /// Records the newest snapshot that was queued for writing, which a later read will return.
    void snapshot_written(consensus::Position last) { newest_snapshot_ = last; }
    /// Drops the queued requests for a member without calling on_dropped.
    void forget(const ServerId& member) { waiting_.erase(member); }
    void clear() { waiting_.clear(); }

private:
    struct QueuedRequest {
        std::uint64_t number;
        consensus::OutgoingMessage outgoing;
        RequestBody body;
        bool has_body{false};
    };
    struct ReadError {
        storage::StoreError cause;
        std::optional<LogIndex> index;  ///< empty for a snapshot
    };
    using Fetched = Result<RequestBody, ReadError>;
    using Fetch = std::function<Fetched(storage::LogStore&)>;

    void attach_entries(QueuedRequest request, LogIndex first, LogIndex end);
    void attach_snapshot(QueuedRequest request, consensus::Position last);
    void send_in_order(QueuedRequest request);
    void fetch_then_send(QueuedRequest request, Fetch fetch);
    void on_fetched(const ServerId& to, std::uint64_t number, Fetched read);
    void drop(const consensus::OutgoingMessage& outgoing, const std::string& cause);

    Dependencies deps_;
    Events events_;
    std::map<ServerId, std::deque<QueuedRequest>> waiting_;
    std::uint64_t last_number_{0};
    consensus::Position newest_snapshot_;
};

}  // namespace conductor::raft_node
