#include "core/plugin/library_copy.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>

#include <system_error>

namespace conductor::plugin {
namespace {

ErrorText copy_error(const std::filesystem::path& file) {
    return {file.string() + ": cannot be copied into memory: " + std::generic_category().message(errno)};
}

}  // namespace

ErrorText LibraryCopy::with_original_name(std::string error) const {
    if (const auto at = error.find(path()); at != std::string::npos)
        error.replace(at, path().size(), original.string());
    return {std::move(error)};
}

Result<SharedCopy, ErrorText> copy_library(const std::filesystem::path& file) {
    constexpr std::size_t longest_name = 200;
    constexpr std::size_t piece = std::size_t{16} << 20U;
    const OwnedFd from{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
    if (from.get() < 0) return copy_error(file);
    OwnedFd to{::memfd_create(file.filename().string().substr(0, longest_name).c_str(),
                              MFD_CLOEXEC | MFD_ALLOW_SEALING)};
    if (to.get() < 0) return copy_error(file);
    while (const auto copied = ::sendfile(to.get(), from.get(), nullptr, piece))
        if (copied < 0 && errno != EINTR) return copy_error(file);
    if (::fcntl(to.get(), F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SHRINK | F_SEAL_GROW) != 0)
        return copy_error(file);
    return adopt_copy(file, std::move(to));
}

Result<SharedCopy, ErrorText> adopt_copy(const std::filesystem::path& original, OwnedFd fd) {
    const auto size = static_cast<std::size_t>(::lseek(fd.get(), 0, SEEK_END));
    auto* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd.get(), 0);
    if (mapped == MAP_FAILED) return copy_error(original);
    const std::string_view bytes{static_cast<const char*>(mapped), size};
    const bool uses_origin = bytes.find("$ORIGIN") != bytes.npos || bytes.find("${ORIGIN}") != bytes.npos;
    LibraryCopy copy{original, std::move(fd), std::hash<std::string_view>{}(bytes), uses_origin};
    ::munmap(mapped, size);
    return std::make_shared<const LibraryCopy>(std::move(copy));
}

}  // namespace conductor::plugin
