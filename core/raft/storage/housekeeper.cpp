#include "core/raft/storage/housekeeper.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "core/lib/resources/needed_thread.hpp"

namespace conductor::storage {

namespace {

constexpr std::size_t ready_spares = 2;
/// Further tables are dropped; the next start scans their segments instead.
constexpr std::size_t max_waiting_tables = 8;
constexpr std::size_t zero_bytes = 256UL << 10U;
/// A new spare is flushed in pieces of this size between log writes, so a commit waits for at most one piece.
constexpr std::uint64_t flush_every = 1ULL << 20U;
constexpr std::chrono::seconds longest_wait{1};
constexpr std::chrono::seconds longest_recycling{10};

constexpr std::array<std::uint8_t, zero_bytes> spare_zeros{};

}  // namespace

Housekeeper::Housekeeper(FileSystem& files, StoreOptions settings, std::unique_ptr<LeveldbIndex> index,
                         std::vector<SegmentId> spares, std::uint64_t bytes_on_disk, std::uint64_t next_ordinal)
    : files_{files},
      settings_{std::move(settings)},
      index_{std::move(index)},
      spares_{spares.begin(), spares.end()},
      bytes_on_disk_{bytes_on_disk},
      next_ordinal_{next_ordinal},
      spare_failures_{index_ ? 0U : 1U} {
    if (settings_.background_spares) thread_ = start_needed_thread([this] { run(); });
}

Housekeeper::~Housekeeper() {
    {
        const std::lock_guard lock{mutex_};
        stopping_ = true;
    }
    due_.notify_one();
    if (thread_.joinable()) thread_.join();
}

SegmentId Housekeeper::allocate_id() {
    const auto random_bits = files_.entropy();
    const std::lock_guard lock{mutex_};
    return next_segment_id(next_ordinal_++, random_bits);
}

std::optional<std::string> Housekeeper::take_spare() {
    const std::lock_guard lock{mutex_};
    spare_wanted_ = true;
    if (spares_.empty()) return std::nullopt;
    auto path = path_of(spare_file_name(spares_.front()));
    spares_.pop_front();
    due_.notify_one();
    return path;
}

void Housekeeper::segment_created(std::uint64_t bytes) {
    const std::lock_guard lock{mutex_};
    bytes_on_disk_ += bytes;
    spare_wanted_ = true;
    due_.notify_one();
}

void Housekeeper::sealed(SegmentId segment, SegmentTable table) {
    const std::lock_guard lock{mutex_};
    if (sealed_.size() >= max_waiting_tables) return;
    sealed_.push_back({segment, std::move(table)});
    due_.notify_one();
}

void Housekeeper::retire(std::vector<Retired> segments) {
    const std::lock_guard lock{mutex_};
    retired_.insert(retired_.end(), segments.begin(), segments.end());
    due_.notify_one();
}

void Housekeeper::await_recycling() {
    if (!settings_.background_spares) return;
    std::unique_lock lock{mutex_};
    recycled_.wait_for(lock, longest_recycling, [&] { return retired_.empty() || failure_; });
}

void Housekeeper::run_pending() {
    if (settings_.background_spares) return;
    while (work_once()) {
    }
}

std::optional<StoreError> Housekeeper::failure() const {
    const std::lock_guard lock{mutex_};
    return failure_;
}

void Housekeeper::add_to(StoreStats& stats) const {
    const std::lock_guard lock{mutex_};
    stats.bytes_on_disk = bytes_on_disk_;
    stats.spares = spares_.size();
    stats.spare_failures = spare_failures_;
}

void Housekeeper::run() {
    for (;;) {
        if (work_once()) continue;
        std::unique_lock lock{mutex_};
        due_.wait(lock, [&] {
            return stopping_ || (!failure_ && (!sealed_.empty() || !retired_.empty() || spare_due()));
        });
        if (stopping_) return;
    }
}

bool Housekeeper::work_once() {
    std::unique_lock lock{mutex_};
    if (stopping_ || failure_) return false;
    if (!sealed_.empty()) {
        const auto table = std::move(sealed_.front());
        sealed_.pop_front();
        lock.unlock();
        write_table(table);
    } else if (!retired_.empty()) {
        const auto segment = retired_.front();
        lock.unlock();
        recycle(segment);
        remove_surplus();
        lock.lock();
        retired_.pop_front();
        recycled_.notify_one();
    } else {
        if (!spare_due()) return false;
        lock.unlock();
        make_spare();
    }
    return true;
}

void Housekeeper::write_table(const Sealed& job) {
    if (!index_) return;
    if (const auto done = index_->put(job.segment, job.table); !done) index_failed(done.error());
}

// A full disk is not fatal here: the log can reuse its spares, and the next start can scan the segments.
void Housekeeper::index_failed(const StoreError& error) {
    if (error.code != StoreErrc::no_space) return fail(error);
    index_.reset();
    const std::lock_guard lock{mutex_};
    ++spare_failures_;
}

// The rename is flushed before the file is reused. Otherwise a crash could leave new data under the old name.
void Housekeeper::recycle(const Retired& segment) {
    const auto from = path_of(to_file_name(segment.name));
    const auto fits = segment.bytes == settings_.segment_bytes;
    const auto to = path_of(spare_file_name(segment.name.id));
    const auto moved = fits ? files_.rename(from, to) : files_.unlink(from);
    if (!moved) return fail(store_error(moved.error()));
    if (const auto done = files_.sync_directory(directory_); !done) return fail(store_error(done.error()));
    if (index_)
        if (const auto done = index_->forget({segment.name.id}); !done) index_failed(done.error());

    const std::lock_guard lock{mutex_};
    if (fits)
        spares_.push_back(segment.name.id);
    else
        bytes_on_disk_ -= segment.bytes;
}

// Until the next snapshot the log grows by a quarter of the retained size, and by its padding. A spare that is
// needed by then stays: deleting it would not lower the peak, and its replacement must be filled with zeros.
void Housekeeper::remove_surplus() {
    const auto needed = ready_spares + settings_.retain_bytes / 4 / settings_.segment_bytes + 1;
    for (;;) {
        SegmentId surplus;
        {
            const std::lock_guard lock{mutex_};
            if (spares_.size() <= needed) return;
            surplus = spares_.back();
            spares_.pop_back();
        }
        const auto removed = files_.unlink(path_of(spare_file_name(surplus)));
        if (!removed) return fail(store_error(removed.error()));
        const std::lock_guard lock{mutex_};
        bytes_on_disk_ -= settings_.segment_bytes;
    }
}

void Housekeeper::set_log_writing(bool now) {
    {
        const std::lock_guard lock{mutex_};
        log_writing_ = now;
        if (!spare_due()) return;  // the thread is not waiting for the disk
    }
    if (!now) due_.notify_one();
}

// Returns false if the new spare is no longer needed: the store is closing, or a retired segment can be reused.
bool Housekeeper::await_quiet_disk() {
    std::unique_lock lock{mutex_};
    const auto unneeded = [&] { return stopping_ || !retired_.empty(); };
    if (settings_.background_spares)
        due_.wait_for(lock, longest_wait, [&] { return unneeded() || !log_writing_; });
    return !unneeded();
}

bool Housekeeper::spare_due() const {
    return settings_.makes_spares && spare_wanted_ && retired_.empty() && spares_.size() < ready_spares;
}

void Housekeeper::make_spare() {
    const auto id = allocate_id();
    const auto unfinished = path_of(unfinished_file_name(id));
    const auto fill = [&]() -> FileResult<void> {
        auto file = files_.open(unfinished, OpenMode::create_new);
        if (!file) return file.error();
        std::uint64_t flushed = 0;
        for (std::uint64_t at = 0; at < settings_.segment_bytes;) {
            if (at == flushed && !await_quiet_disk()) return FileError{ECANCELED, "fill", unfinished};
            const auto piece = std::min<std::uint64_t>(spare_zeros.size(), settings_.segment_bytes - at);
            if (const auto put = write_all(**file, at, ByteSpan{spare_zeros}.first(piece)); !put)
                return put.error();
            at += piece;
            if (at - flushed < flush_every && at < settings_.segment_bytes) continue;
            if (const auto done = (*file)->sync(); !done) return done.error();
            (*file)->evict(flushed, at - flushed);
            flushed = at;
        }
        if (const auto done = files_.rename(unfinished, path_of(spare_file_name(id))); !done)
            return done.error();
        return files_.sync_directory(directory_);
    };

    const auto created = fill();
    if (!created) {
        // If this fails too, the next start removes or uses the file.
        for (const auto& name : {unfinished, path_of(spare_file_name(id))}) (void)files_.unlink(name);
        if (created.error().code == ECANCELED) return;
        // The log works without spares, so only a disk fault is fatal.
        const auto error = store_error(created.error());
        if (error.code != StoreErrc::no_space && !is_transient(created.error())) fail(error);
        const std::lock_guard lock{mutex_};
        ++spare_failures_;
        spare_wanted_ = false;
        return;
    }
    const std::lock_guard lock{mutex_};
    spares_.push_back(id);
    bytes_on_disk_ += settings_.segment_bytes;
}

void Housekeeper::fail(StoreError error) {
    const std::lock_guard lock{mutex_};
    if (!failure_) failure_ = std::move(error);
}

}  // namespace conductor::storage
