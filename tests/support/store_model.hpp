// A simple model of the log's content, with which tests compare the real store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/raft/storage/log_store.hpp"

namespace conductor::test {

/// The log at one moment.
struct ModelLog {
    std::optional<consensus::SnapshotMark> snapshot;
    Bytes payload;
    consensus::Position base;  ///< of the entry before the first
    std::vector<consensus::Entry> entries;

    [[nodiscard]] consensus::Position last() const { return entries.empty() ? base : entries.back().position; }
    [[nodiscard]] LogIndex first() const { return base.index.next(); }
    void take_snapshot(const consensus::SnapshotMark& mark, Bytes state, bool discard);
    void truncate(LogIndex from);
    void append(const consensus::Entry& entry);
};

/// Empty if `store` holds exactly `log`, otherwise the difference. Reads every entry.
[[nodiscard]] std::string difference(storage::LogStore& store, const ModelLog& log);
/// The same, but compares only the result of recovered().
[[nodiscard]] std::string difference(const consensus::StoredState& state, const ModelLog& log);
/// Empty if two starts recovered the same state.
[[nodiscard]] std::string difference(const consensus::StoredState& a, const consensus::StoredState& b);

[[nodiscard]] consensus::Entry command(std::uint64_t term, std::uint64_t index, Bytes data);
[[nodiscard]] consensus::Entry configuration_entry(std::uint64_t term, std::uint64_t index,
                                                   const consensus::Configuration& configuration);
[[nodiscard]] storage::StoreWrite write_of(std::vector<consensus::Entry> entries);

}  // namespace conductor::test
