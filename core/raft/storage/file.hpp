// The interface for all file operations of the store, including LevelDB's. Tests and the simulator implement it
// with disks in memory. Durability is as in POSIX: data after sync(), a name after sync_directory().
//
// A FileSystem is thread-safe; a File is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::storage {

using ByteSpace = std::span<std::uint8_t>;

/// A failed file operation: errno, name of the system call, and path.
struct FileError {
    // Not an aggregate, or Result<std::size_t, FileError> could convert a number to an error.
    FileError() = default;
    FileError(int code_, std::string operation_, std::string path_)
        : code{code_}, operation{std::move(operation_)}, path{std::move(path_)} {}
    int code{0};
    std::string operation;
    std::string path;
};

template <class T>
using FileResult = Result<T, FileError>;

enum class OpenMode : std::uint8_t {
    read,
    read_direct,  ///< bypasses the page cache if possible; see `direct_alignment`
    update,       ///< reads and writes; the file must exist
    create,       ///< as update, but creates a missing file with mode 0640
    create_new,   ///< as create; an existing file is emptied first
};

/// Offset, length and buffer address of a `read_direct` read must be multiples of this.
inline constexpr std::size_t direct_alignment = 4096;

class File {
public:
    virtual ~File() = default;

    /// Both may transfer fewer bytes than requested; read() returns 0 at the end of the file.
    [[nodiscard]] virtual FileResult<std::size_t> read(std::uint64_t offset, ByteSpace into) = 0;
    [[nodiscard]] virtual FileResult<std::size_t> write(std::uint64_t offset,
                                                        std::span<const ByteSpan> pieces) = 0;
    [[nodiscard]] virtual FileResult<void> sync() = 0;  ///< fdatasync
    /// Advises the kernel to drop this flushed range from the page cache. The content does not change.
    virtual void evict(std::uint64_t /*offset*/, std::uint64_t /*bytes*/) {}
    /// Reserves space and extends the file, so that later writes to the range cannot fail on a full disk.
    [[nodiscard]] virtual FileResult<void> allocate(std::uint64_t offset, std::uint64_t bytes) = 0;
    [[nodiscard]] virtual FileResult<void> truncate(std::uint64_t bytes) = 0;
    [[nodiscard]] virtual FileResult<std::uint64_t> size() = 0;
    /// Takes an exclusive lock until this File is destroyed. Fails with EWOULDBLOCK if the file is locked.
    [[nodiscard]] virtual FileResult<void> lock() = 0;
    /// The same with flock(2), which op-conductor uses. Neither kind of lock sees the other.
    [[nodiscard]] virtual FileResult<void> bsd_lock() { return lock(); }

    [[nodiscard]] virtual const std::string& path() const = 0;
};

class FileSystem {
public:
    virtual ~FileSystem() = default;

    [[nodiscard]] virtual FileResult<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
    [[nodiscard]] virtual FileResult<void> rename(const std::string& from, const std::string& to) = 0;
    [[nodiscard]] virtual FileResult<void> unlink(const std::string& path) = 0;
    /// The names in a directory, sorted, without "." and "..".
    [[nodiscard]] virtual FileResult<std::vector<std::string>> list(const std::string& directory) = 0;
    /// Like `mkdir -p`, with mode 0750. If the directory exists, other users lose their rights to it.
    [[nodiscard]] virtual FileResult<void> make_directory(const std::string& directory) = 0;
    [[nodiscard]] virtual FileResult<void> remove_directory(const std::string& directory) = 0;
    [[nodiscard]] virtual FileResult<void> sync_directory(const std::string& directory) = 0;
    /// Bytes that this user may still write.
    [[nodiscard]] virtual FileResult<std::uint64_t> free_bytes(const std::string& directory) = 0;
    /// The process id for the lock file.
    [[nodiscard]] virtual std::uint64_t owner() const = 0;
    /// An unpredictable number. The simulator derives it from its seed.
    [[nodiscard]] virtual std::uint32_t entropy() = 0;
};

/// Writes all pieces consecutively, usually with one system call.
[[nodiscard]] FileResult<void> write_all(File& file, std::uint64_t offset, std::span<const ByteSpan> pieces);
[[nodiscard]] FileResult<void> write_all(File& file, std::uint64_t offset, ByteSpan piece);
/// Reads until `into` is full or the file ends. Returns the number of bytes read.
[[nodiscard]] FileResult<std::size_t> read_all(File& file, std::uint64_t offset, ByteSpace into);

/// `open /data/vote: Permission denied`
[[nodiscard]] std::string to_string(const FileError& error);

}  // namespace conductor::storage
