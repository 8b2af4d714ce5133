#include "tests/support/faulty_files.hpp"

#include <algorithm>
#include <cerrno>

namespace conductor::test {

using storage::ByteSpace;
using storage::File;
using storage::FileError;
using storage::FileResult;
using storage::OpenMode;

class FaultyFiles::Handle final : public File {
public:
    Handle(FaultyFiles& files, std::unique_ptr<File> wrapped) : files_{files}, wrapped_{std::move(wrapped)} {}

    FileResult<std::size_t> read(std::uint64_t offset, ByteSpace into) override {
        if (const auto code = files_.injected_error("read", path())) return FileError{code, "read", path()};
        if (files_.is_unreadable(path(), offset, into.size())) return FileError{EIO, "read", path()};
        return wrapped_->read(offset, into);
    }
    FileResult<std::size_t> write(std::uint64_t offset, std::span<const ByteSpan> pieces) override {
        if (const auto code = files_.injected_error("write", path())) return FileError{code, "write", path()};
        auto limit = files_.write_limit_;
        if (limit == 0) return wrapped_->write(offset, pieces);
        std::vector<ByteSpan> fewer;
        for (const auto piece : pieces) {
            if (limit == 0) break;
            fewer.push_back(piece.first(std::min(piece.size(), limit)));
            limit -= fewer.back().size();
        }
        return wrapped_->write(offset, fewer);
    }
    FileResult<void> sync() override {
        files_.wait_if_sync_hangs(path());
        if (const auto code = files_.injected_error("fdatasync", path()))
            return FileError{code, "fdatasync", path()};
        return wrapped_->sync();
    }
    FileResult<void> allocate(std::uint64_t offset, std::uint64_t bytes) override {
        if (const auto code = files_.injected_error("fallocate", path()))
            return FileError{code, "fallocate", path()};
        return wrapped_->allocate(offset, bytes);
    }
    FileResult<void> truncate(std::uint64_t bytes) override {
        if (const auto code = files_.injected_error("truncate", path()))
            return FileError{code, "truncate", path()};
        return wrapped_->truncate(bytes);
    }
    FileResult<std::uint64_t> size() override {
        if (const auto code = files_.injected_error("stat", path())) return FileError{code, "stat", path()};
        return wrapped_->size();
    }
    FileResult<void> lock() override {
        if (const auto code = files_.injected_error("lock", path())) return FileError{code, "lock", path()};
        return wrapped_->lock();
    }
    const std::string& path() const override { return wrapped_->path(); }

private:
    FaultyFiles& files_;
    std::unique_ptr<File> wrapped_;
};

void FaultyFiles::plan(Fault fault) {
    const std::lock_guard lock{mutex_};
    faults_.push_back(std::move(fault));
}

void FaultyFiles::clear() {
    const std::lock_guard lock{mutex_};
    faults_.clear();
    unreadable_blocks_.clear();
}

void FaultyFiles::make_unreadable(std::string path_part, std::uint64_t block) {
    const std::lock_guard lock{mutex_};
    unreadable_blocks_.emplace_back(std::move(path_part), block);
}

bool FaultyFiles::is_unreadable(const std::string& path, std::uint64_t offset, std::size_t bytes) {
    constexpr std::uint64_t block_bytes = 4096;
    const std::lock_guard lock{mutex_};
    return std::ranges::any_of(unreadable_blocks_, [&](const auto& unreadable) {
        const auto at = unreadable.second * block_bytes;
        return path.find(unreadable.first) != std::string::npos && offset < at + block_bytes &&
               at < offset + bytes;
    });
}

std::size_t FaultyFiles::injected() const {
    const std::lock_guard lock{mutex_};
    return struck_;
}

void FaultyFiles::count(std::string operation) {
    const std::lock_guard lock{mutex_};
    counting_ = std::move(operation);
    counted_ = 0;
}

std::size_t FaultyFiles::counted() const {
    const std::lock_guard lock{mutex_};
    return counted_;
}

void FaultyFiles::write_at_most(std::size_t bytes) {
    write_limit_ = bytes;
}

void FaultyFiles::hang_syncs(const std::string& path_part) {
    const std::lock_guard lock{mutex_};
    hanging_part_ = path_part;
    hang_ = true;
}

void FaultyFiles::release_syncs() {
    {
        const std::lock_guard lock{mutex_};
        hang_ = false;
    }
    changed_.notify_all();
}

void FaultyFiles::await_hanging_sync() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [&] { return hanging_ > 0; });
}

void FaultyFiles::wait_if_sync_hangs(const std::string& path) {
    std::unique_lock lock{mutex_};
    if (!hang_ || path.find(hanging_part_) == std::string::npos) return;
    ++hanging_;
    changed_.notify_all();
    changed_.wait(lock, [&] { return !hang_; });
    --hanging_;
}

int FaultyFiles::injected_error(const std::string& operation, const std::string& path) {
    const std::lock_guard lock{mutex_};
    if (operation == counting_) ++counted_;
    for (auto fault = faults_.begin(); fault != faults_.end(); ++fault) {
        const bool fits = fault->operation.empty() || fault->operation == operation;
        if (!fits || path.find(fault->path_part) == std::string::npos) continue;
        if (fault->after > 0) {
            --fault->after;
            continue;
        }
        ++struck_;
        const auto code = fault->code;
        if (fault->once) faults_.erase(fault);
        return code;
    }
    return 0;
}

FileResult<std::unique_ptr<File>> FaultyFiles::open(const std::string& path, OpenMode mode) {
    if (const auto code = injected_error("open", path)) return FileError{code, "open", path};
    auto file = wrapped_.open(path, mode);
    if (!file) return file.error();
    return std::unique_ptr<File>{std::make_unique<Handle>(*this, std::move(*file))};
}

FileResult<void> FaultyFiles::rename(const std::string& from, const std::string& to) {
    if (const auto code = injected_error("rename", from)) return FileError{code, "rename", from};
    return wrapped_.rename(from, to);
}
FileResult<void> FaultyFiles::unlink(const std::string& path) {
    if (const auto code = injected_error("unlink", path)) return FileError{code, "unlink", path};
    return wrapped_.unlink(path);
}
FileResult<std::vector<std::string>> FaultyFiles::list(const std::string& directory) {
    if (const auto code = injected_error("list", directory)) return FileError{code, "list", directory};
    return wrapped_.list(directory);
}
FileResult<void> FaultyFiles::make_directory(const std::string& directory) {
    if (const auto code = injected_error("mkdir", directory)) return FileError{code, "mkdir", directory};
    return wrapped_.make_directory(directory);
}
FileResult<void> FaultyFiles::remove_directory(const std::string& directory) {
    return wrapped_.remove_directory(directory);
}
FileResult<void> FaultyFiles::sync_directory(const std::string& directory) {
    if (const auto code = injected_error("fsync", directory)) return FileError{code, "fsync", directory};
    return wrapped_.sync_directory(directory);
}
FileResult<std::uint64_t> FaultyFiles::free_bytes(const std::string& directory) {
    return wrapped_.free_bytes(directory);
}

}  // namespace conductor::test
