// Fails each file operation of a workload in turn, once or permanently. The next start must find all
// acknowledged data, also after a power cut.
#include <cerrno>

#include "tests/support/faulty_files.hpp"
#include "tests/unit/raft/storage/store_fixture.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;

namespace {

storage::StoreOptions tiny_segments() {
    auto options = store_options();
    options.segment_bytes = 16UL << 10U;
    options.retain_bytes = 2 * options.segment_bytes;
    return options;
}

/// The acknowledged state, and the state if the failed write took effect.
struct ExpectedState {
    ModelLog log;
    consensus::HardState hard_state;
    ModelLog unacknowledged_log;
    consensus::HardState unacknowledged_hard_state;

    [[nodiscard]] std::string fault_of(LogStore& store) const {
        const auto& state = store.recovered().hard_state;
        if (state != hard_state && state != unacknowledged_hard_state) return "another hard state";
        const auto fault = difference(store, log);
        return fault.empty() || difference(store, unacknowledged_log).empty() ? std::string{} : fault;
    }
};

bool write(LogStore& store, ExpectedState& expected, const storage::StoreWrite& update,
           const std::vector<consensus::Entry>& entries = {}) {
    if (update.hard_state) expected.unacknowledged_hard_state = *update.hard_state;
    if (update.snapshot)
        expected.unacknowledged_log.take_snapshot(*update.snapshot, update.snapshot_payload, false);
    for (const auto& entry : entries) expected.unacknowledged_log.append(entry);
    if (!store.write({&update, 1})) return false;
    expected.log = expected.unacknowledged_log;
    expected.hard_state = expected.unacknowledged_hard_state;
    return true;
}

bool append(LogStore& store, ExpectedState& expected, std::uint64_t term, std::uint64_t first,
            std::uint64_t last, std::size_t bytes) {
    for (auto index = first; index <= last; ++index) {
        const auto entries = commands(term, index, index, bytes);
        if (!write(store, expected, write_of(entries), entries)) return false;
    }
    return true;
}

// Two starts, votes, new and retired segments, a conflict, and an entry larger than a segment. Stops at the
// first error.
void run_workload(storage::FileSystem& files, ExpectedState& expected) {
    {
        const auto store = LogStore::open(files, tiny_segments());
        if (!store || !write(**store, expected, vote_for(1, "b")) ||
            !append(**store, expected, 1, 1, 8, 1500) ||
            !write(**store, expected, snapshot_at(1, 6, 5, filled(1500, 77))) ||
            !append(**store, expected, 1, 9, 10, 1500))
            return;
    }
    const auto store = LogStore::open(files, tiny_segments());
    if (!store || !write(**store, expected, vote_for(2, "c")) || !append(**store, expected, 2, 9, 10, 300) ||
        !append(**store, expected, 2, 11, 11, 20'000) || !append(**store, expected, 2, 12, 15, 1500) ||
        !write(**store, expected, snapshot_at(2, 15, 14, filled(1500, 78))) ||
        !append(**store, expected, 2, 16, 18, 1500))
        return;
    static_cast<void>((*store)->idle());
}

}  // namespace

TEST_CASE("no failed operation loses acknowledged data", "[storage][fault]") {
    const auto code = GENERATE(EIO, ENOSPC, EMFILE);
    const bool once = GENERATE(true, false);
    bool injected = true;
    for (std::size_t after = 0; injected; ++after) {
        INFO("errno " << code << (once ? ", once, behind " : ", for ever, behind ") << after << " operations");
        CrashFiles disk;
        FaultyFiles files{disk};
        files.plan({"", "", code, after, once});
        ExpectedState expected;
        run_workload(files, expected);
        injected = files.injected() > 0;

        std::mt19937_64 draw{after};
        auto cut = CrashedDisk{disk.history(), {}}.image(disk.history().size(), draw);
        cut.directories = disk.disk().directories;
        for (auto* const image : {&disk.disk(), &cut}) {
            CrashFiles next{*image};
            REQUIRE(expected.fault_of(*must_open(next, tiny_segments())) == "");
        }
    }
}
