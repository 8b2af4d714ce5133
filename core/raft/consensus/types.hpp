// The value types of Raft: positions, entries, configurations and persistent state. Their encoding is in
// raft/wire, their storage in raft/storage. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::consensus {

/// A position in a log. Ordered by term, then by index, as elections compare logs.
struct Position {
    Term term;
    LogIndex index;
    friend auto operator<=>(const Position&, const Position&) = default;
};

/// `staging` is a nonvoter that lost acknowledged entries and becomes a voter again when it has caught up.
/// hashicorp/raft no longer writes this value.
enum class Suffrage : std::uint8_t { voter = 0, nonvoter = 1, staging = 2 };

struct Server {
    ServerId id;
    std::string address;  ///< host:port as configured, dialled by others; an opaque text here
    Suffrage suffrage{Suffrage::voter};
    friend bool operator==(const Server&, const Server&) = default;
};

/// The members, in insertion order, which decides ties in the choice of a transfer target.
struct Configuration {
    std::vector<Server> servers;
    friend bool operator==(const Configuration&, const Configuration&) = default;
};

/// The values are those on the wire.
enum class EntryType : std::uint8_t {
    command = 0,
    noop = 1,
    add_peer = 2,     ///< deprecated; read, never written
    remove_peer = 3,  ///< deprecated; read, never written
    barrier = 4,
    configuration = 5,
};
[[nodiscard]] constexpr bool changes_configuration(EntryType type) noexcept {
    return type == EntryType::configuration || type == EntryType::add_peer || type == EntryType::remove_peer;
}

/// When a leader appended an entry, as the bytes of its msgpack object: received stamps are
/// kept as they came, and nothing in the protocol reads them. Default: Go's zero time.
struct Stamp {
    std::array<std::uint8_t, 24> bytes{0xaf, 0x01, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    std::uint8_t size{16};
    [[nodiscard]] ByteSpan span() const noexcept { return {bytes.data(), size}; }
    friend bool operator==(const Stamp& a, const Stamp& b) noexcept {
        return Bytes{nullptr, a.span()} == Bytes{nullptr, b.span()};
    }
};

struct Entry {
    Position position;
    EntryType type{EntryType::command};
    /// For a command, the SSZ envelope. For a received configuration, its encoding. Otherwise empty: raft/wire
    /// encodes a configuration that this node created from `configuration`.
    Bytes data;
    /// Set exactly if changes_configuration(type). The entry's decoder fills it.
    std::shared_ptr<const Configuration> configuration;
    Stamp appended_at;
    Bytes extensions;  ///< stored and sent with the entry; no state machine reads them
    /// What counts against the limits of batches, of memory and of the retained log.
    [[nodiscard]] std::size_t bytes() const noexcept { return data.size() + extensions.size(); }
    friend bool operator==(const Entry& a, const Entry& b) noexcept {
        return a.position == b.position && a.type == b.type && a.data == b.data &&
               a.appended_at == b.appended_at && a.extensions == b.extensions;
    }
};

/// State that must be on disk before any response that depends on it is sent. As in hashicorp/raft, a vote is
/// for an address, and is valid in `vote_term` only.
struct HardState {
    /// As `vote_term`: the vote is held, because this node may have forgotten one.
    static constexpr Term held{~std::uint64_t{0}};
    /// As `vote_term`: this node is asking other members whether it may have forgotten a vote.
    static constexpr Term asking{~std::uint64_t{0} - 1};
    /// As `vote_candidate`: this node, which may have another address after a restart.
    static constexpr const char* itself = "=";

    Term term;
    Term vote_term;
    std::string vote_candidate;  ///< empty: no vote given yet
    /// The last acknowledged position, while the log is shorter because it was cut at an unreadable entry. 0:0
    /// if the log has all acknowledged entries.
    Position acked_end{};
    friend bool operator==(const HardState&, const HardState&) = default;
};

/// The metadata of a snapshot. The node loop has its payload.
struct SnapshotMark {
    Position last;                 ///< last entry covered
    Configuration configuration;   ///< the committed one
    LogIndex configuration_index;  ///< of the entry that made it
    LogIndex first_kept;           ///< the first retained index; earlier entries may be deleted
    friend bool operator==(const SnapshotMark&, const SnapshotMark&) = default;
};

/// The metadata of an entry. Its data is in the node loop's cache and in the store.
struct EntryFacts {
    Position position;
    EntryType type{EntryType::command};
    std::uint64_t bytes{0};                              ///< size of `data`, for batching and retention
    std::shared_ptr<const Configuration> configuration;  ///< as in Entry
};

/// The state that the store recovered at the start. Entries are contiguous and in order.
struct StoredState {
    HardState hard_state;
    std::optional<SnapshotMark> snapshot;
    bool snapshot_has_payload{false};  ///< false: none, or one of size 0, which means "no head"
    std::vector<EntryFacts> entries;
    std::vector<LogIndex> corrupt;  ///< unreadable entries after the snapshot; they block own elections
    /// The corrupt entries whose term is unknown too. Their term in `entries` is a lower bound.
    std::vector<LogIndex> guessed{};
};

}  // namespace conductor::consensus
