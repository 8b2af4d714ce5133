// A random workload on a recording disk. It keeps every state of the log, to check the result of recovery.
// Deterministic for a seed.
#pragma once

#include <random>
#include <string>
#include <vector>

#include "tests/support/crash_files.hpp"
#include "tests/support/store_model.hpp"

namespace conductor::test {

class CrashRun {
public:
    /// Continues on `disk`, where a store already holds `log` and `hard_state`.
    CrashRun(std::uint64_t seed, DiskImage disk = {}, ModelLog log = {}, consensus::HardState hard_state = {});

    /// Opens a store and runs `steps` operations. Returns the error, or an empty string.
    [[nodiscard]] std::string run_workload(std::size_t steps);

    [[nodiscard]] std::size_t operations() const { return files_.history().size(); }
    [[nodiscard]] DiskImage crash(std::size_t operation, std::mt19937_64& draw) const;
    [[nodiscard]] DiskImage after_process_crash(std::size_t operation) const;
    /// Whether term and vote were being written at that moment.
    [[nodiscard]] bool voting(std::size_t operation) const;

    struct CheckResult {
        std::string fault;  ///< empty if the recovered state is correct
        ModelLog log;       ///< the recovered log
        consensus::HardState hard_state;
    };
    [[nodiscard]] CheckResult check_recovery(storage::LogStore& store, std::size_t operation) const;

    [[nodiscard]] static storage::StoreOptions options();

private:
    struct LogState {
        std::size_t begun;  ///< operations before its write began
        std::size_t acked;  ///< operations when its write was acknowledged
        ModelLog log;
    };
    struct VoteState {
        std::size_t begun;
        std::size_t acked;
        consensus::HardState state;
    };

    [[nodiscard]] std::uint64_t pick(std::uint64_t low, std::uint64_t high) {
        return std::uniform_int_distribution<std::uint64_t>{low, high}(draw_);
    }
    [[nodiscard]] Bytes bytes(std::size_t count);
    [[nodiscard]] storage::StoreWrite random_write();
    void add_entries(storage::StoreWrite& write, std::size_t count);
    void record_state(ModelLog log) { log_states_.push_back({begun_, unacknowledged, std::move(log)}); }

    static constexpr std::size_t unacknowledged = SIZE_MAX;

    std::mt19937_64 draw_;
    DiskImage start_;
    CrashFiles files_;
    ModelLog log_;
    std::uint64_t term_;
    std::size_t begun_{0};
    std::vector<LogState> log_states_;
    std::vector<VoteState> votes_;
};

}  // namespace conductor::test
