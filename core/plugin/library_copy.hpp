// A sealed copy of a library in memory. The loader maps it in place of the operator's file, because `cp` over a
// mapped file changes running code. It needs no writable directory. Any thread; blocks on the disk.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "core/lib/base/result.hpp"
#include "core/plugin/owned_fd.hpp"

namespace conductor::plugin {

struct LibraryCopy {
    std::filesystem::path original;
    OwnedFd fd;
    std::size_t fingerprint{0};  ///< tells versions apart; it is no protection against forgery
    bool uses_origin{false};     ///< it may look for other libraries beside its own file

    /// Valid in this process, while this object lives.
    [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(fd.get()); }
    [[nodiscard]] bool same_as(const LibraryCopy& other) const {
        return original == other.original && fingerprint == other.fingerprint;
    }
    /// Replaces path() in an error by the name that the operator knows.
    [[nodiscard]] ErrorText with_original_name(std::string error) const;
};
using SharedCopy = std::shared_ptr<const LibraryCopy>;

/// The error begins with the path.
[[nodiscard]] Result<SharedCopy, ErrorText> copy_library(const std::filesystem::path& file);
/// For a copy that another process has made.
[[nodiscard]] Result<SharedCopy, ErrorText> adopt_copy(const std::filesystem::path& original, OwnedFd fd);

}  // namespace conductor::plugin
