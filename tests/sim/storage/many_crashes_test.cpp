// Crashes one store repeatedly, at any operation, including those of recovery. A process crash keeps unflushed
// data; a power cut may lose it. Between two starts, durable data may be corrupted. Data that was acknowledged
// or recovered once must be found again or be reported as corrupt. Refetched entries must stay.
//
// CONDUCTOR_CRASHES sets the number of stores and CONDUCTOR_CRASHES_SEED the first seed.
#include <catch2/catch.hpp>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <set>

#include "core/raft/storage/segment_scan.hpp"
#include "tests/sim/storage/crash_run.hpp"
#include "tests/support/faulty_files.hpp"

using namespace conductor;
using namespace conductor::test;
using storage::LogStore;
using storage::StoreErrc;
using storage::StoreWrite;

namespace {

class CrashingStore {
public:
    explicit CrashingStore(std::uint64_t seed)
        : draw_{seed}, files_{std::make_unique<CrashFiles>(DiskImage{}, seed)} {}

    /// Returns the first error, or an empty string.
    std::string run(int runs) {
        for (int run_number = 0; run_number < runs; ++run_number) {
            const auto clean_exit = run_workload();
            if (!fault_.empty()) return "run " + std::to_string(run_number) + ": " + fault_;
            if (pick(0, 1) == 0) cut_power(clean_exit);
            if (clean_exit && pick(0, 1) == 0) corrupt_disk();
            if (pick(0, 4) == 0)
                for (const auto& path : files_->disk().paths("/index/")) files_->disk().remove(path);
        }
        return {};
    }

private:
    std::uint64_t pick(std::uint64_t low, std::uint64_t high) {
        return std::uniform_int_distribution<std::uint64_t>{low, high}(draw_);
    }

    void cut_power(bool clean_exit) {
        const auto newest = newest_flushed();
        auto image = CrashedDisk{files_->history(), start_}.image(files_->history().size(), draw_);
        image.directories = files_->disk().directories;
        if (!clean_exit && newest && pick(0, 2) == 0) {
            // Also damages sectors next to those being written. Whether or not a record reveals this, all later
            // starts must agree with the first.
            image.files[newest->first][newest->second + 20] ^= 16;
            logs_.insert(logs_.begin(), before_.begin(), before_.end());
            newly_corrupted_ = ever_corrupted_ = true;
        } else if (const auto sealed = newest_sealed_batch(image); sealed && pick(0, 1) == 0) {
            image.files[sealed->first][sealed->second + 20] ^= 16;
            newly_corrupted_ = ever_corrupted_ = true;
        }
        start_ = image;
        files_ = std::make_unique<CrashFiles>(std::move(image), draw_());
    }

    // The first record of the newest flushed batch. Empty unless that batch is in the last segment and holds no
    // snapshot: without its snapshot the log might have no beginning.
    std::optional<std::pair<Inode, std::uint64_t>> newest_flushed() {
        auto& disk = files_->disk();
        const auto paths = disk.paths(".segment");
        if (paths.empty()) return std::nullopt;
        const auto tail = disk.names[paths.back()];
        const auto& history = files_->history();
        bool flushed = false;
        for (auto at = history.rbegin(); at != history.rend(); ++at) {
            if (const auto* synced = std::get_if<Synced>(&*at)) flushed = flushed || synced->inode == tail;
            const auto* wrote = std::get_if<Wrote>(&*at);
            if (!flushed || wrote == nullptr || wrote->inode != tail) continue;
            const auto offset = std::max<std::uint64_t>(wrote->offset, 4096);
            const auto end = wrote->offset + wrote->bytes.size();
            const auto records = records_of(disk, paths.back());
            const auto needed = std::ranges::any_of(records, [&](const storage::LocatedRecord& record) {
                return record.header.kind == storage::RecordKind::snapshot && offset <= record.offset &&
                       record.offset < end;
            });
            if (needed || end < offset + 4096) return std::nullopt;
            return std::pair{tail, offset};
        }
        return std::nullopt;
    }

    // The first record of the newest batch, if that is in the last segment but one. The seal at the start of
    // the last segment reveals its loss.
    static std::optional<std::pair<Inode, std::uint64_t>> newest_sealed_batch(DiskImage& disk) {
        const auto paths = disk.paths(".segment");
        const auto is = [](storage::RecordKind kind) {
            return [kind](const storage::LocatedRecord& record) { return record.header.kind == kind; };
        };
        if (paths.size() < 2) return std::nullopt;
        const auto seals = records_of(disk, paths.back());
        if (seals.empty() || !std::ranges::all_of(seals, is(storage::RecordKind::seal))) return std::nullopt;
        const auto& path = paths[paths.size() - 2];
        auto records = records_of(disk, path);
        if (records.empty()) return std::nullopt;
        const auto batch = records.back().header.durable_bytes;
        std::erase_if(records, [&](const auto& record) { return record.offset < batch; });
        if (std::ranges::any_of(records, is(storage::RecordKind::snapshot))) return std::nullopt;
        return std::pair{disk.names[path], batch};
    }

    static std::vector<storage::LocatedRecord> records_of(DiskImage& disk, const std::string& path) {
        const auto name = storage::parse_segment_name(path.substr(path.rfind('/') + 1));
        return storage::scan_segment(*disk.find(path), *name, storage::SegmentRole::sealed).records;
    }

    // Returns true after a clean exit, when a seal marks all data as durable.
    bool run_workload() {
        FaultyFiles faulty{*files_};
        const bool crashes = pick(0, 3) != 0;
        if (crashes) faulty.plan({"", "", EIO, pick(0, 1) == 0 ? pick(0, 60) : pick(0, 400), false});
        auto store = LogStore::open(faulty, CrashRun::options());
        if (!store) {
            if (faulty.injected() == 0) fault_ = "open: " + store.error().text;
            return false;
        }
        if (faulty.injected() > 0) return false;  // injected read errors make its report unreliable
        check_recovery(**store);
        if (!fault_.empty()) {
            if (faulty.injected() > 0) fault_.clear();
            return false;
        }
        if (faulty.injected() > 0) return false;
        for (auto steps = pick(0, 12); steps > 0; --steps) {
            const auto done = pick(0, 7) == 0 ? (*store)->idle() : write(**store);
            if (done) continue;
            if (faulty.injected() == 0) fault_ = "write: " + done.error().text;
            return false;
        }
        const auto sealed = (*store)->idle().has_value();
        if (!sealed && faulty.injected() == 0) fault_ = "idle";
        return sealed && faulty.injected() == 0;
    }

    // ---- checks after a start ----

    void check_recovery(LogStore& store) {
        const auto& state = store.recovered();
        if (std::ranges::count(votes_, state.hard_state) == 0) {
            fault_ = "term and vote are not what was acknowledged";
            return;
        }
        std::string nearest;
        for (auto log = logs_.rbegin(); log != logs_.rend(); ++log) {
            std::set<LogIndex> lost;
            nearest = difference_of(store, *log, lost);
            if (!nearest.empty()) continue;
            const auto found = *log;
            before_.insert(before_.end(), logs_.begin(), logs_.end());
            logs_ = {found};
            votes_ = {state.hard_state};
            ever_lost_.insert(lost.begin(), lost.end());
            lost_ = std::move(lost);
            guessed_ = {state.guessed.begin(), state.guessed.end()};
            newly_corrupted_ = false;
            return;
        }
        fault_ = "nearest to what was acknowledged: " + nearest;
    }

    std::string difference_of(LogStore& store, const ModelLog& log, std::set<LogIndex>& lost) const {
        const auto& state = store.recovered();
        if (state.snapshot != log.snapshot) return "another snapshot";
        const auto covered = state.snapshot ? state.snapshot->last.index : LogIndex{};
        const auto end = state.entries.empty() ? covered : state.entries.back().position.index;
        if (end != std::max(covered, log.last().index)) return "the log ends at " + std::to_string(end.value());
        if (!ever_corrupted_)
            if (auto other = difference(store, log); !other.empty()) return other;
        for (const auto& entry : log.entries) {
            const auto index = entry.position.index;
            const auto name = "entry " + std::to_string(index.value());
            const auto facts =
                std::ranges::find(state.entries, index, [](const auto& one) { return one.position.index; });
            if (facts == state.entries.end()) {
                if (index <= covered) continue;
                return name + " is missing";
            }
            if (facts->position != entry.position && std::ranges::count(state.guessed, index) == 0)
                return name + " has another term";
            const auto read = store.read(index);
            if (read && *read == entry && std::ranges::count(state.corrupt, index) == 0) continue;
            if (read && !(*read == entry)) return name + " has other contents";
            if (!read && read.error().code != StoreErrc::corrupt_record) return name + ": " + read.error().text;
            if (index <= covered) continue;
            // A lost record can make a few earlier entries count as lost once the index is gone, even after its
            // own entry was refetched.
            const auto known = ever_lost_.lower_bound(index);
            const bool near = known != ever_lost_.end() && known->value() - index.value() < 8;
            if (!newly_corrupted_ && !near) return name + " is intact but reported as lost";
            lost.insert(index);
        }
        return {};
    }

    // ---- writes ----

    Result<void, storage::StoreError> write(LogStore& store) {
        const auto lost = lost_;
        std::vector<StoreWrite> batch;
        for (auto count = pick(1, 3); count > 0; --count) batch.push_back(random_write());
        if (store.stats().segments == 0) votes_.push_back(votes_.back());
        const auto done = store.write(batch);
        if (!done) {
            lost_ = lost;
            return done;
        }
        if (logs_.size() > 1) before_ = logs_;
        logs_ = {logs_.back()};
        votes_ = {votes_.back()};
        return done;
    }

    StoreWrite random_write() {
        StoreWrite write;
        auto log = logs_.back();
        if (pick(0, 7) == 0) {
            auto state = votes_.back();
            state.term = state.vote_term = Term{++term_};
            state.vote_candidate = "host" + std::to_string(pick(0, 2)) + ":50050";
            write.hard_state = state;
            votes_.push_back(state);
        }
        const auto snapshot_index = log.snapshot ? log.snapshot->last.index : LogIndex{};
        const auto choice = pick(0, 11);
        if (choice < 2 && log.last().index > snapshot_index && !log.entries.empty()) {
            own_snapshot(write, log, snapshot_index);
        } else if (choice == 2) {
            received_snapshot(write, log);
        } else if (!lost_.empty()) {
            if (choice < 9) refetch(write, log);
        } else {
            if (choice < 5 && log.last().index > snapshot_index && !log.entries.empty()) {  // a conflict
                ++term_;
                const auto lowest = std::max(snapshot_index.next(), log.first());
                const LogIndex from{pick(lowest.value(), log.last().index.value())};
                log.truncate(from);
                if (choice == 3) {
                    write.truncate = from;
                    logs_.push_back(log);
                } else {
                    append(write, log);
                }
            }
            for (auto count = pick(0, 5); count > 0; --count) append(write, log);
        }
        return write;
    }

    void append(StoreWrite& write, ModelLog& log) {
        const auto size = pick(0, 9);
        const auto entry = command(term_, log.last().index.value() + 1,
                                   bytes(size == 0   ? 0
                                         : size == 1 ? pick(25'000, 40'000)
                                         : size < 6  ? pick(1, 300)
                                                     : pick(300, 6000)));
        write.entries.push_back(wire::encode_entry(entry));
        log.append(entry);
        logs_.push_back(log);
    }

    void own_snapshot(StoreWrite& write, ModelLog& log, LogIndex snapshot_index) {
        const auto covered =
            pick(std::max(snapshot_index.next(), log.first()).value(), log.last().index.value());
        consensus::SnapshotMark mark;
        mark.last = log.entries[covered - log.first().value()].position;
        if (guessed_.count(mark.last.index) != 0) return;
        mark.configuration.servers.push_back({ServerId{"a"}, "host:1", consensus::Suffrage::voter});
        mark.configuration_index = LogIndex{1};
        auto kept = pick(log.first().value(), covered + 1);
        for (const auto index : lost_)
            if (index.value() <= covered) kept = std::max(kept, index.value() + 1);
        mark.first_kept = LogIndex{kept};
        take(write, log, mark, false);
        forget_up_to(mark.last.index);
    }

    void received_snapshot(StoreWrite& write, ModelLog& log) {
        consensus::SnapshotMark mark;
        mark.last = {Term{++term_},
                     LogIndex{log.last().index.value() + (pick(0, 5) == 0 ? 5'000'000 : pick(1, 50))}};
        mark.first_kept = mark.last.index.next();
        take(write, log, mark, true);
        forget_up_to(mark.last.index);
    }

    void take(StoreWrite& write, ModelLog& log, const consensus::SnapshotMark& mark, bool discard) {
        write.snapshot = mark;
        write.snapshot_payload = bytes(pick(1, 3000));
        write.discard_log = discard;
        log.take_snapshot(mark, write.snapshot_payload, discard);
        logs_.push_back(log);
    }

    // As in replication: rewrites only the entry if its term is known, and otherwise truncates the log there.
    void refetch(StoreWrite& write, ModelLog& log) {
        const auto index = *lost_.begin();
        const auto from =
            log.entries.begin() + static_cast<std::ptrdiff_t>(index.value() - log.first().value());
        if (guessed_.count(index) == 0) {
            write.entries.push_back(wire::encode_entry(*from));
            lost_.erase(index);
            return;
        }
        const std::vector<consensus::Entry> rest{from, log.entries.end()};
        write.truncate = index;
        log.truncate(index);
        logs_.push_back(log);
        for (const auto& entry : rest) {
            write.entries.push_back(wire::encode_entry(entry));
            log.append(entry);
            logs_.push_back(log);
        }
        lost_.clear();
        guessed_.clear();
    }

    void forget_up_to(LogIndex index) {
        for (auto* set : {&lost_, &guessed_}) set->erase(set->begin(), set->upper_bound(index));
    }

    Bytes bytes(std::size_t count) {
        std::vector<std::uint8_t> out(count);
        for (auto& byte : out) byte = static_cast<std::uint8_t>(draw_());
        return Bytes::adopt(std::move(out));
    }

    // ---- corruption ----

    // Corrupts one bit, sector or block of a segment. Spares the newest snapshot's metadata, which the log
    // needs, and the newest batch, whose loss no record would reveal.
    void corrupt_disk() {
        auto& disk = files_->disk();
        const auto paths = disk.paths(".segment");
        if (paths.empty()) return;
        const auto& path = paths[pick(0, paths.size() - 1)];
        auto& file = *disk.find(path);
        const std::size_t width = std::array<std::size_t, 3>{1, 512, 4096}[pick(0, 2)];
        if (file.size() < width) return;
        const auto at = pick(0, file.size() - 1) / width * width;
        for (const auto& [where, offset] : indispensable())
            if (where == path && at < offset + 1200 && offset < at + width) return;
        if (width == 1) {
            file[at] ^= 16;
        } else {
            std::fill_n(file.begin() + static_cast<std::ptrdiff_t>(at), width, std::uint8_t{0});
        }
        // The damage is durable, so a later power cut must not undo it.
        start_ = disk;
        files_ = std::make_unique<CrashFiles>(start_, draw_());
        newly_corrupted_ = ever_corrupted_ = true;
    }

    std::vector<std::pair<std::string, std::uint64_t>> indispensable() {
        std::pair<std::string, std::uint64_t> snapshot;
        std::pair<std::string, std::uint64_t> newest;
        auto& disk = files_->disk();
        for (const auto& path : disk.paths(".segment")) {
            for (const auto& record : records_of(disk, path)) {
                newest = {path, record.offset};
                if (record.header.kind == storage::RecordKind::snapshot) snapshot = newest;
            }
        }
        return {snapshot, newest};
    }

    std::mt19937_64 draw_;
    DiskImage start_;
    std::unique_ptr<CrashFiles> files_;
    std::vector<ModelLog> logs_{1};    // the acknowledged state, then the states of the current write
    std::vector<ModelLog> before_{1};  // the states of the previous write
    std::vector<consensus::HardState> votes_{1};
    std::uint64_t term_{1};
    std::set<LogIndex> lost_;
    std::set<LogIndex> ever_lost_;
    std::set<LogIndex> guessed_;
    bool newly_corrupted_{false};
    bool ever_corrupted_{false};
    std::string fault_;
};

std::uint64_t setting(const char* variable, std::uint64_t otherwise) {
    const auto* const text = std::getenv(variable);
    return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

}  // namespace

TEST_CASE("repeated crashes never lose data silently", "[storage][crash][corruption]") {
    const auto first = setting("CONDUCTOR_CRASHES_SEED", 1);
    for (auto seed = first; seed < first + setting("CONDUCTOR_CRASHES", 100); ++seed) {
        INFO("CONDUCTOR_CRASHES_SEED=" << seed);
        CHECK(CrashingStore{seed}.run(25) == "");
    }
}
