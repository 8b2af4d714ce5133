// The real store on simulated files. A crash tears, reorders or loses unsynced operations. Any operation may
// fail, and stored bits may flip.
#pragma once

#include <memory>
#include <string>

#include "core/raft/storage/log_store.hpp"
#include "disk.hpp"
#include "tests/support/crash_files.hpp"
#include "tests/support/faulty_files.hpp"

namespace conductor::sim {

class RealDisk final : public Disk {
public:
    explicit RealDisk(std::uint64_t seed) : seed_{seed} {}

    /// Throws Violation if the store has lost or changed data, and Refused if it does not open after
    /// corrupt_entry().
    [[nodiscard]] Recovered open() override;
    void write(std::span<const DiskWrite> batch) override;
    void crash(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) override;
    void fail(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) override;
    void wipe() override;
    void settle() override;
    bool corrupt_entry(consensus::Random& draw) override;
    /// Corrupts one of the two slots of the vote file. The process must be down.
    void corrupt_vote(bool second);
    [[nodiscard]] consensus::Position last() const override { return shadow_.last(); }
    [[nodiscard]] bool holds(consensus::Position position) const override { return shadow_.holds(position); }
    [[nodiscard]] const consensus::HardState& hard_state() const override { return shadow_.hard_state(); }

    /// The store reports damage and does not open. Its content must not be used.
    struct Refused {
        std::string why;
    };

private:
    void leave(std::size_t before, bool power, consensus::Random& draw);
    void compare(const Recovered& found) const;

    std::uint64_t seed_;
    std::unique_ptr<test::CrashFiles> files_;
    std::unique_ptr<test::FaultyFiles> faulty_;
    std::unique_ptr<storage::LogStore> store_;
    test::DiskImage image_;
    test::DiskImage began_;  ///< the files when this process started
    ModelDisk shadow_;       ///< the acknowledged state, for lookups without I/O
    bool in_doubt_{false};   ///< a write was under way when the process died
    LogIndex doubtful_from_;
    bool corrupt_{false};
};

}  // namespace conductor::sim
