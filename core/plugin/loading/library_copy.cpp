#include "core/plugin/loading/library_copy.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include <system_error>

namespace conductor::plugin {
namespace {

ErrorText file_error(const std::filesystem::path& file, const char* what) {
    return {file.string() + ": " + what + ": " + std::generic_category().message(errno)};
}

OwnedFd open_to_read(const std::filesystem::path& file) {
    return OwnedFd{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
}

// In pieces, because a mapping of the whole file would count as memory of this process.
std::size_t fingerprint_of(const OwnedFd& file) {
    std::string piece(std::size_t{64} << 10U, '\0');
    std::size_t sum = 0;
    ssize_t size = 0;
    for (off_t at = 0; (size = ::pread(file.get(), piece.data(), piece.size(), at)) > 0; at += size)
        sum = sum * 31 + std::hash<std::string_view>{}({piece.data(), static_cast<std::size_t>(size)});
    return sum;
}

SharedCopy hold(const std::filesystem::path& file, OwnedFd fd, std::string not_copied = {}) {
    const auto fingerprint = fingerprint_of(fd);
    return std::make_shared<const LibraryCopy>(
        LibraryCopy{file, std::move(fd), fingerprint, std::move(not_copied)});
}

}  // namespace

// A debugger opens the paths that the loader has used. With `self` in them it would read its own descriptors,
// and hang. The link has the number by which this /proc knows the process, also in another namespace.
std::string LibraryCopy::path() const {
    std::error_code ignored;
    return ("/proc" / std::filesystem::read_symlink("/proc/self", ignored) / "fd" / std::to_string(fd.get()))
        .string();
}

bool LibraryCopy::is_the_file() const {
    struct stat held{};
    struct stat named{};
    return ::fstat(fd.get(), &held) == 0 && ::stat(original.c_str(), &named) == 0 &&
           held.st_dev == named.st_dev && held.st_ino == named.st_ino;
}

bool LibraryCopy::equals_the_file() const {
    return fingerprint_of(fd) == fingerprint_of(open_to_read(original));
}

ErrorText LibraryCopy::with_original_name(std::string error) const {
    const auto own = path();
    if (const auto at = error.find(own); at != std::string::npos)
        error.replace(at, own.size(), original.string());
    return {std::move(error)};
}

Result<SharedCopy, ErrorText> open_library(const std::filesystem::path& file) {
    auto fd = open_to_read(file);
    if (fd.get() < 0) return file_error(file, "cannot be opened");
    return hold(file, std::move(fd));
}

Result<SharedCopy, ErrorText> copy_library(const std::filesystem::path& file) {
    constexpr std::size_t longest_name = 200;
    constexpr std::size_t piece = std::size_t{16} << 20U;
    constexpr const char* failed = "cannot be copied into memory";
    auto from = open_to_read(file);
    if (from.get() < 0) return file_error(file, failed);
    OwnedFd to{::memfd_create(file.filename().string().substr(0, longest_name).c_str(),
                              MFD_CLOEXEC | MFD_ALLOW_SEALING)};
    if (const int error = errno; to.get() < 0 && (error == EPERM || error == EACCES || error == ENOSYS))
        return hold(file, std::move(from), "memfd_create: " + std::generic_category().message(error));
    if (to.get() < 0) return file_error(file, failed);
    while (const auto copied = ::sendfile(to.get(), from.get(), nullptr, piece))
        if (copied < 0 && errno != EINTR) return file_error(file, failed);
    if (::fcntl(to.get(), F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SHRINK | F_SEAL_GROW) != 0)
        return file_error(file, failed);
    return hold(file, std::move(to));
}

}  // namespace conductor::plugin
