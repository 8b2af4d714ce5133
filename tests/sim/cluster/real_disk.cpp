#include "real_disk.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <random>

#include "core/raft/wire/entry.hpp"
#include "trace.hpp"

namespace conductor::sim {

namespace {

storage::StoreOptions options() {
    storage::StoreOptions options;
    options.directory = "/data/member";
    options.segment_bytes = 64U << 10U;
    options.retain_bytes = 256U << 10U;
    options.background_spares = false;
    return options;
}

std::vector<storage::StoreWrite> stored(std::span<const DiskWrite> batch) {
    std::vector<storage::StoreWrite> writes;
    for (const auto& one : batch) {
        auto& write = writes.emplace_back();
        write.hard_state = one.update.hard_state;
        write.snapshot = one.update.snapshot;
        write.snapshot_payload = one.snapshot_payload;
        write.discard_log = one.update.discard_log;
        write.truncate = one.update.truncate;
        for (const auto* entries : {&one.update.put_back, &one.update.entries})
            for (const auto& entry : *entries) write.entries.push_back(wire::encode_entry(entry));
    }
    return writes;
}

// The first index that this batch may change.
LogIndex changes_from(std::span<const DiskWrite> batch) {
    LogIndex from{~std::uint64_t{0}};
    for (const auto& one : batch) {
        if (one.update.truncate) from = std::min(from, *one.update.truncate);
        if (!one.update.entries.empty()) from = std::min(from, one.update.entries.front().position.index);
        if (one.update.discard_log || one.update.snapshot) from = {};
    }
    return from;
}

std::string at(LogIndex index) {
    return std::to_string(index.value());
}

}  // namespace

Disk::Recovered RealDisk::open() {
    store_.reset();
    faulty_.reset();
    if (files_) image_ = files_->disk();
    began_ = image_;
    files_ = std::make_unique<test::CrashFiles>(image_, ++seed_);
    faulty_ = std::make_unique<test::FaultyFiles>(*files_);
    auto opened = storage::LogStore::open(*faulty_, options());
    if (!opened) {
        if (corrupt_) throw Refused{opened.error().text};
        throw Violation{"durability: the store does not open: " + opened.error().text};
    }
    store_ = std::move(*opened);
    began_.directories = files_->disk().directories;  // directories survive every crash

    Recovered found;
    found.state = store_->recovered();
    bool harmed = !found.state.corrupt.empty();
    for (const auto& facts : found.state.entries) {
        const auto index = facts.position.index;
        if (std::ranges::find(found.state.corrupt, index) != found.state.corrupt.end()) continue;
        const auto entry = store_->read(index);
        if (entry) {
            found.entries.push_back(*entry);
            continue;
        }
        // Opening does not read closed segments, so their damage appears only now.
        const bool rotted = corrupt_ && entry.error().code == storage::StoreErrc::corrupt_record;
        if (!rotted) throw Violation{"durability: the store lost an entry: " + entry.error().text};
        harmed = true;  // damage below a snapshot is harmless, but stays
        const bool counts = !found.state.snapshot || index > found.state.snapshot->last.index;
        if (counts) found.state.corrupt.push_back(index);
    }
    std::ranges::sort(found.state.corrupt);
    const auto payload = store_->snapshot_payload();
    if (!payload && corrupt_) throw Refused{payload.error().text};
    if (!payload) throw Violation{"durability: the store lost a snapshot: " + payload.error().text};
    found.snapshot_payload = *payload;
    compare(found);

    DiskWrite all;
    all.update.hard_state = found.state.hard_state;
    all.update.snapshot = found.state.snapshot;
    all.snapshot_payload = found.snapshot_payload;
    all.update.discard_log = true;
    all.update.entries = found.entries;
    // An unreadable entry keeps its index. Below the snapshot the shadow may have dropped it, and earlier
    // entries are not needed.
    auto& entries = all.update.entries;
    const auto snapshot = found.state.snapshot ? found.state.snapshot->last.index : LogIndex{};
    for (const auto& facts : found.state.entries) {
        const auto index = facts.position.index;
        const auto behind =
            std::ranges::find_if(entries, [&](const auto& entry) { return entry.position.index >= index; });
        if (behind != entries.end() && behind->position.index == index) continue;
        const auto lost = shadow_.log().find(index);
        if (lost != shadow_.log().end())
            entries.insert(behind, lost->second);
        else if (index <= snapshot)
            entries.erase(entries.begin(), behind);
    }
    shadow_.write({&all, 1});
    in_doubt_ = false;
    corrupt_ = harmed;
    return found;
}

// No acknowledged entry may be missing or replaced.
void RealDisk::compare(const Recovered& found) const {
    const auto& kept = shadow_.hard_state();
    const auto& read = found.state.hard_state;
    if (read.term < kept.term) throw Violation{"vote durability: the store forgot a term"};
    if (read.term == kept.term && !in_doubt_ && read != kept)
        throw Violation{"vote durability: the store forgot a vote"};
    const auto behind = found.state.snapshot ? found.state.snapshot->last.index : LogIndex{};
    for (const auto& [index, entry] : shadow_.log()) {
        if (index <= behind) continue;
        if (in_doubt_ && index >= doubtful_from_) break;
        const auto same = std::ranges::find_if(
            found.state.entries, [&](const auto& facts) { return facts.position == entry.position; });
        if (same == found.state.entries.end())
            throw Violation{
                "durability: the store forgot the entry at " + at(index) + " of " +
                at(shadow_.log().rbegin()->first) + ", and begins at " +
                (found.state.entries.empty() ? "nothing" : at(found.state.entries[0].position.index)) +
                (in_doubt_ ? ", in doubt from " + at(doubtful_from_) : "")};
    }
    if (!corrupt_ && !found.state.corrupt.empty())
        throw Violation{"durability: the store calls an entry corrupt that nothing has harmed: " +
                        at(found.state.corrupt.front())};
}

void RealDisk::write(std::span<const DiskWrite> batch) {
    const auto writes = stored(batch);
    if (const auto written = store_->write(writes); !written)
        throw Violation{"the store refuses a write: " + written.error().text};
    shadow_.write(batch);
}

void RealDisk::leave(std::size_t before, bool power, consensus::Random& draw) {
    const auto count = before + draw.next() % (files_->history().size() - before + 1);
    const test::CrashedDisk left{files_->history(), began_};
    std::mt19937_64 torn{draw.next()};
    auto image = power ? left.image(count, torn) : left.after_process_crash(count);
    store_.reset();  // writes of the destructor are not part of the image
    faulty_.reset();
    files_.reset();
    image_ = std::move(image);
}

void RealDisk::crash(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) {
    const auto before = files_->history().size();
    const auto writes = stored(batch);
    if (!writes.empty()) (void)store_->write(writes);
    in_doubt_ = !writes.empty();
    doubtful_from_ = changes_from(batch);
    leave(before, power, draw);
}

// After an error the store must refuse every write.
void RealDisk::fail(std::span<const DiskWrite> batch, bool power, consensus::Random& draw) {
    const auto before = files_->history().size();
    constexpr std::array<const char*, 3> operations{"write", "fdatasync", "fallocate"};
    const test::Fault fault{operations[draw.next() % operations.size()], "",
                            draw.next() % 2 == 0 ? ENOSPC : EIO, draw.next() % 4, draw.next() % 2 == 0};
    faulty_->plan(fault);
    const auto writes = stored(batch);
    const bool failed = !writes.empty() && !store_->write(writes);
    if (failed) {
        faulty_->clear();
        const auto then = files_->history().size();
        if (store_->write(writes) || store_->probe() || files_->history().size() != then)
            throw Violation{"failed store is mute: it writes on after an error"};
    }
    in_doubt_ = !writes.empty();
    doubtful_from_ = changes_from(batch);
    leave(before, power, draw);
}

void RealDisk::settle() {
    if (store_ && !store_->idle()) throw Violation{"the store refuses to settle"};
}

// Flips one bit in the vote file, a segment or the index. That damages at most one of the two vote slots, and
// each write fills both.
bool RealDisk::corrupt_entry(consensus::Random& draw) {
    std::vector<std::string> paths;
    for (const auto& [path, inode] : image_.names)
        if (!image_.files[inode].empty() && path.find(".lock") == std::string::npos) paths.push_back(path);
    if (paths.empty()) return false;
    // Prefers the vote file, which would otherwise rarely be chosen.
    auto chosen = paths[draw.next() % paths.size()];
    if (draw.next() % 4 == 0)
        for (const auto& path : paths)
            if (path.ends_with("/vote")) chosen = path;
    auto& bytes = *image_.find(chosen);
    // Half of the flips hit the first 16 KiB, where the records are.
    const auto within = draw.next() % 2 == 0 ? bytes.size() : std::min<std::size_t>(bytes.size(), 16384);
    bytes[draw.next() % within] ^= static_cast<std::uint8_t>(1U << (draw.next() % 8));
    corrupt_ = true;
    return true;
}

void RealDisk::corrupt_vote(bool second) {
    for (const auto& [path, inode] : image_.names)
        if (path.ends_with("/vote")) image_.files[inode].at(second ? 4096 + 100 : 100) ^= 1U;
    corrupt_ = true;
}

void RealDisk::wipe() {
    store_.reset();
    faulty_.reset();
    files_.reset();
    image_ = {};
    shadow_.wipe();
    in_doubt_ = corrupt_ = false;
}

}  // namespace conductor::sim
