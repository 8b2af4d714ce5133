// The disk of one simulated member. Data is durable when write() returns. A crash keeps all, part or none of a
// running write.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/random.hpp"

namespace conductor::sim {

/// A write of consensus, with the payload of its snapshot.
struct DiskWrite {
    consensus::Write update;
    Bytes snapshot_payload;
};

class Disk {
public:
    virtual ~Disk() = default;

    struct Recovered {
        consensus::StoredState state;
        Bytes snapshot_payload;
        std::vector<consensus::Entry> entries;  ///< the readable ones of `state.entries`
    };
    /// A new process opens the store.
    [[nodiscard]] virtual Recovered open() = 0;
    virtual void write(std::span<const DiskWrite> batch) = 0;
    /// The process crashes while it writes `batch`. With `power` the machine loses power too.
    virtual void crash(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) = 0;
    /// Writing `batch` fails with a full disk or an I/O error, and the process exits.
    virtual void fail(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) {
        crash(batch, power, draw);
    }
    /// Replaces the disk with an empty one.
    virtual void wipe() = 0;
    /// Marks the last write as durable, so that later damage is not taken for a torn write.
    virtual void settle() {}
    /// Damages data while the process is down. Returns false if there is none.
    virtual bool corrupt_entry(consensus::Random& draw) = 0;
    /// The last position of the log, or of the snapshot if no entry follows it.
    [[nodiscard]] virtual consensus::Position last() const = 0;
    /// Whether entry and term would survive a crash now.
    [[nodiscard]] virtual bool holds(consensus::Position position) const = 0;
    [[nodiscard]] virtual const consensus::HardState& hard_state() const = 0;
};

/// A minimal in-memory model of the store.
class ModelDisk : public Disk {
public:
    [[nodiscard]] Recovered open() override;
    void write(std::span<const DiskWrite> batch) override;
    void crash(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) override;
    void wipe() override;
    bool corrupt_entry(consensus::Random& draw) override;
    [[nodiscard]] bool holds(consensus::Position position) const override;
    [[nodiscard]] consensus::Position last() const override;
    [[nodiscard]] const consensus::HardState& hard_state() const override { return hard_state_; }
    [[nodiscard]] const std::map<LogIndex, consensus::Entry>& log() const noexcept { return log_; }

private:
    void apply(const DiskWrite& write, std::size_t entries);

    consensus::HardState hard_state_;
    std::optional<consensus::SnapshotMark> snapshot_;
    Bytes payload_;
    std::map<LogIndex, consensus::Entry> log_;
    std::set<LogIndex> corrupt_;           ///< consecutive; only the term of the last one is known
    std::shared_ptr<ModelDisk> unsynced_;  ///< the state before the last write, for a planted fault
};

}  // namespace conductor::sim
