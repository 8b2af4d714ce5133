// A leveldb::Env on the store's FileSystem, so that crash tests cover the index and a bad sector gives an error
// instead of SIGBUS. It has no thread and no clock: background work waits for run_background(). It takes no
// lock, because the store locks the whole directory. Not thread-safe.
#pragma once

#include <leveldb/env.h>

#include <cerrno>
#include <deque>
#include <optional>
#include <utility>

#include "core/raft/storage/file.hpp"

namespace conductor::storage {

class LeveldbEnv final : public leveldb::Env {
public:
    using Status = leveldb::Status;

    explicit LeveldbEnv(FileSystem& files) : files_{files} {}

    /// Runs the scheduled work. Must not be called from inside LevelDB.
    void run_background() {
        while (!background_.empty()) {
            const auto [function, argument] = background_.front();
            background_.pop_front();
            function(argument);  // may schedule more
        }
    }
    /// Returns and clears the last error other than ENOENT.
    [[nodiscard]] std::optional<FileError> take_failure() { return std::exchange(failure_, std::nullopt); }

    Status NewSequentialFile(const std::string& path, leveldb::SequentialFile** result) override {
        return open(path, OpenMode::read, result);
    }
    Status NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** result) override {
        return open(path, OpenMode::read, result);
    }
    Status NewWritableFile(const std::string& path, leveldb::WritableFile** result) override {
        return open(path, OpenMode::create_new, result);
    }
    bool FileExists(const std::string& path) override { return files_.open(path, OpenMode::read).has_value(); }
    Status GetChildren(const std::string& directory, std::vector<std::string>* result) override {
        const auto names = files_.list(directory);
        if (names) *result = *names;
        return status_of(names);
    }
    Status RemoveFile(const std::string& path) override { return status_of(files_.unlink(path)); }
    Status CreateDir(const std::string& path) override { return status_of(files_.make_directory(path)); }
    Status RemoveDir(const std::string& path) override { return status_of(files_.remove_directory(path)); }
    Status RenameFile(const std::string& from, const std::string& to) override {
        return status_of(files_.rename(from, to));
    }
    Status LockFile(const std::string&, leveldb::FileLock** lock) override {
        *lock = nullptr;
        return Status::OK();
    }
    Status UnlockFile(leveldb::FileLock*) override { return Status::OK(); }
    void Schedule(void (*function)(void*), void* argument) override {
        background_.emplace_back(function, argument);
    }
    void StartThread(void (*function)(void*), void* argument) override { Schedule(function, argument); }
    std::uint64_t NowMicros() override { return 0; }
    void SleepForMicroseconds(int) override {}

    // LevelDB runs without a logger. It needs file sizes only for `reuse_logs` and RepairDB.
    Status NewLogger(const std::string& path, leveldb::Logger**) override { return Status::NotSupported(path); }
    Status GetFileSize(const std::string& path, std::uint64_t*) override { return Status::NotSupported(path); }
    Status GetTestDirectory(std::string*) override { return Status::NotSupported("test directory"); }

private:
    class Handle final : public leveldb::SequentialFile,
                         public leveldb::RandomAccessFile,
                         public leveldb::WritableFile {
    public:
        Handle(LeveldbEnv& env, std::unique_ptr<File> file) : env_{env}, file_{std::move(file)} {}

        Status Read(std::uint64_t offset, std::size_t bytes, leveldb::Slice* result,
                    char* scratch) const override {
            const auto got = read_all(*file_, offset, {reinterpret_cast<std::uint8_t*>(scratch), bytes});
            *result = {scratch, got ? *got : 0};
            return env_.status_of(got);
        }
        Status Read(std::size_t bytes, leveldb::Slice* result, char* scratch) override {
            auto status = Read(at_, bytes, result, scratch);
            at_ += result->size();
            return status;
        }
        Status Skip(std::uint64_t bytes) override {
            at_ += bytes;
            return Status::OK();
        }
        // LevelDB calls Flush() after each log record and table block, which bounds the buffer.
        Status Append(const leveldb::Slice& data) override {
            buffer_.append(data.data(), data.size());
            return Status::OK();
        }
        Status Flush() override {
            if (buffer_.empty()) return Status::OK();
            const auto written = write_all(*file_, at_, byte_view(buffer_));
            if (written) at_ += std::exchange(buffer_, {}).size();
            return env_.status_of(written);
        }
        Status Sync() override {
            if (auto flushed = Flush(); !flushed.ok()) return flushed;
            auto synced = file_->sync();
            // The name of a new file is durable only after its directory has been flushed once.
            const auto& path = file_->path();
            if (synced && !named_) synced = env_.files_.sync_directory(path.substr(0, path.rfind('/')));
            named_ = synced.has_value();
            return env_.status_of(synced);
        }
        Status Close() override { return Flush(); }

    private:
        LeveldbEnv& env_;
        std::unique_ptr<File> file_;
        std::uint64_t at_{0};
        std::string buffer_;
        bool named_{false};
    };

    template <class Interface>
    Status open(const std::string& path, OpenMode mode, Interface** result) {
        auto file = files_.open(path, mode);
        *result = file ? new Handle{*this, std::move(*file)} : nullptr;  // LevelDB deletes it
        return status_of(file);
    }

    template <class T>
    Status status_of(const FileResult<T>& result) {
        if (result) return Status::OK();
        if (result.error().code == ENOENT) return Status::NotFound(to_string(result.error()));
        failure_ = result.error();
        return Status::IOError(to_string(result.error()));
    }

    FileSystem& files_;
    std::deque<std::pair<void (*)(void*), void*>> background_;
    std::optional<FileError> failure_;
};

}  // namespace conductor::storage
