// Corrupts one bit, sector or block of any file. The end of the log and the vote must be unchanged, each entry
// must be intact or reported as lost, and a second start must agree. Only a log that has lost its beginning may
// be refused.
#include <catch2/catch.hpp>

#include <algorithm>
#include <array>

#include "tests/sim/storage/crash_run.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;
using storage::StoreErrc;

namespace {

constexpr std::uint64_t runs = 40;
constexpr int spots_per_run = 60;

std::string corrupt_disk(DiskImage& image, std::mt19937_64& draw) {
    const auto paths = image.paths("/data/a/");
    const auto& path = paths[draw() % paths.size()];
    auto& file = *image.find(path);
    if (file.empty()) return path;
    // Most of a segment is unused zeros.
    auto at = draw() % file.size();
    for (int tries = 0; tries < 100 && file[at] == 0; ++tries) at = draw() % file.size();
    const std::size_t bytes = std::array<std::size_t, 3>{0, 512, 4096}[draw() % 3];
    if (bytes == 0) {
        file[at] = static_cast<std::uint8_t>(file[at] ^ (1U << (draw() % 8U)));
    } else {
        at = at / bytes * bytes;
        std::fill_n(file.begin() + static_cast<std::ptrdiff_t>(at), std::min(bytes, file.size() - at),
                    std::uint8_t{0});
    }
    return path + " at " + std::to_string(at) + ", bytes: " + std::to_string(bytes);
}

std::string fault_of(LogStore& store, const CrashRun::CheckResult& before) {
    const auto& state = store.recovered();
    const auto& entries = state.entries;
    const auto& written = before.log.entries;
    if (state.hard_state != before.hard_state) return "another hard state";
    const auto covered = state.snapshot ? state.snapshot->last.index : LogIndex{};
    if ((entries.empty() ? covered : entries.back().position.index) != before.log.last().index)
        return "another end of the log";
    for (const auto& entry : written) {
        const auto index = entry.position.index;
        const auto at =
            std::ranges::find(entries, index, [](const auto& facts) { return facts.position.index; });
        if (at == entries.end()) {
            if (index > covered) return "entry " + std::to_string(index.value()) + " is gone";
            continue;
        }
        const auto read = store.read(index);
        if (read ? !(*read == entry) : read.error().code != StoreErrc::corrupt_record)
            return "entry " + std::to_string(index.value()) + " is another one";
        if (at->position != entry.position && std::ranges::count(state.guessed, index) == 0)
            return "entry " + std::to_string(index.value()) + " has another term";
    }
    return {};
}

}  // namespace

TEST_CASE("corruption never loses data silently", "[storage][corruption]") {
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
        CrashRun run{seed};
        REQUIRE(run.run_workload(16) == "");
        CrashFiles files{run.after_process_crash(run.operations())};
        CrashRun::CheckResult before;
        {
            auto store = LogStore::open(files, CrashRun::options());
            REQUIRE(store.has_value());
            before = run.check_recovery(**store, run.operations());
            REQUIRE(before.fault == "");
            REQUIRE(
                (*store)->idle().has_value());  // the newest batch, too, gets a record that marks it as durable
        }
        const auto whole = files.disk();
        std::mt19937_64 draw{seed};
        for (int spot = 0; spot < spots_per_run; ++spot) {
            files.disk() = whole;
            const auto where = corrupt_disk(files.disk(), draw);
            INFO("seed " << seed << ", " << where);
            for (int start = 0; start < 2; ++start) {
                const auto store = LogStore::open(files, CrashRun::options());
                INFO((store ? std::string{} : store.error().text));
                if (!store && start == 0 && store.error().code == StoreErrc::corrupt_record) break;
                REQUIRE(store.has_value());
                REQUIRE(fault_of(**store, before) == "");
            }
        }
    }
}
