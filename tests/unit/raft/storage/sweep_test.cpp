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
struct Account {
    ModelLog log;
    consensus::HardState hard_state;
    ModelLog perhaps_log;
    consensus::HardState perhaps_hard_state;

    [[nodiscard]] std::string fault_of(LogStore& store) const {
        const auto& state = store.recovered().hard_state;
        if (state != hard_state && state != perhaps_hard_state) return "another hard state";
        const auto fault = difference(store, log);
        return fault.empty() || difference(store, perhaps_log).empty() ? std::string{} : fault;
    }
};

bool write(LogStore& store, Account& account, const storage::StoreWrite& what,
           const std::vector<consensus::Entry>& entries = {}) {
    if (what.hard_state) account.perhaps_hard_state = *what.hard_state;
    if (what.snapshot) account.perhaps_log.take_snapshot(*what.snapshot, what.snapshot_payload, false);
    for (const auto& entry : entries) account.perhaps_log.append(entry);
    if (!store.write({&what, 1})) return false;
    account.log = account.perhaps_log;
    account.hard_state = account.perhaps_hard_state;
    return true;
}

bool append(LogStore& store, Account& account, std::uint64_t term, std::uint64_t first, std::uint64_t last,
            std::size_t bytes) {
    for (auto index = first; index <= last; ++index) {
        const auto entries = commands(term, index, index, bytes);
        if (!write(store, account, write_of(entries), entries)) return false;
    }
    return true;
}

// Two starts, votes, new and retired segments, a conflict, and an entry larger than a segment. Stops at the
// first error.
void live(storage::FileSystem& files, Account& account) {
    {
        const auto store = LogStore::open(files, tiny_segments());
        if (!store || !write(**store, account, vote_for(1, "b")) || !append(**store, account, 1, 1, 8, 1500) ||
            !write(**store, account, snapshot_at(1, 6, 5, filled(1500, 77))) ||
            !append(**store, account, 1, 9, 10, 1500))
            return;
    }
    const auto store = LogStore::open(files, tiny_segments());
    if (!store || !write(**store, account, vote_for(2, "c")) || !append(**store, account, 2, 9, 10, 300) ||
        !append(**store, account, 2, 11, 11, 20'000) || !append(**store, account, 2, 12, 15, 1500) ||
        !write(**store, account, snapshot_at(2, 15, 14, filled(1500, 78))) ||
        !append(**store, account, 2, 16, 18, 1500))
        return;
    static_cast<void>((*store)->idle());
}

}  // namespace

TEST_CASE("no failed operation loses acknowledged data", "[storage][fault]") {
    const auto code = GENERATE(EIO, ENOSPC, EMFILE);
    const bool once = GENERATE(true, false);
    bool struck = true;
    for (std::size_t after = 0; struck; ++after) {
        INFO("errno " << code << (once ? ", once, behind " : ", for ever, behind ") << after << " operations");
        CrashFiles disk;
        FaultyFiles files{disk};
        files.plan({"", "", code, after, once});
        Account account;
        live(files, account);
        struck = files.struck() > 0;

        std::mt19937_64 draw{after};
        auto cut = CrashedDisk{disk.history(), {}}.image(disk.history().size(), draw);
        cut.directories = disk.disk().directories;
        for (auto* const image : {&disk.disk(), &cut}) {
            CrashFiles next{*image};
            REQUIRE(account.fault_of(*must_open(next, tiny_segments())) == "");
        }
    }
}
