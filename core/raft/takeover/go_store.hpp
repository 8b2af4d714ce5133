// What op-conductor has stored for one member (docs/formats/takeover.md#files). It only reads. Blocks;
// throws as failure.hpp says.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/takeover/bolt_reader.hpp"
#include "core/raft/takeover/go_snapshot.hpp"

namespace conductor::takeover {

namespace go_name {
inline constexpr const char* votes = "conf";
inline constexpr const char* entries = "logs";
inline constexpr const char* term = "CurrentTerm";
inline constexpr const char* vote_candidate = "LastVoteCand";
inline constexpr const char* vote_term = "LastVoteTerm";
}  // namespace go_name

class GoStore {
public:
    /// Reads all but the entries themselves.
    GoStore(FileSystem& files, const std::string& directory);

    [[nodiscard]] const consensus::HardState& vote() const { return vote_; }
    [[nodiscard]] const std::optional<Snapshot>& snapshot() const { return snapshot_; }
    /// Those after the snapshot. The earlier ones are not needed, and can have holes.
    [[nodiscard]] const std::vector<BoltRecord>& records() const { return records_; }
    void read_entries(const std::function<void(const consensus::Entry&)>& take) const;

private:
    [[nodiscard]] consensus::Position covered() const {
        return snapshot_ ? snapshot_->mark.last : consensus::Position{};
    }

    std::unique_ptr<File> log_;
    consensus::HardState vote_;
    std::optional<Snapshot> snapshot_;
    std::vector<BoltRecord> records_;
};

}  // namespace conductor::takeover
