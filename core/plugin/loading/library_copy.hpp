// The content of a library, held open. A third-party library is a sealed copy in memory, because `cp` over a
// mapped file changes running code. That needs no writable directory. Any thread; blocks on the disk.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "core/lib/base/result.hpp"
#include "core/plugin/common/owned_fd.hpp"

namespace conductor::plugin {

struct LibraryCopy {
    std::filesystem::path original;
    OwnedFd fd;
    std::size_t fingerprint{0};  ///< tells versions apart; it is no protection against forgery
    std::string not_copied{};    ///< why the system has refused a copy, so that `fd` is the file itself

    /// Valid in this process, while this object lives.
    [[nodiscard]] std::string path() const;
    [[nodiscard]] bool same_as(const LibraryCopy& other) const {
        return original == other.original && fingerprint == other.fingerprint;
    }
    /// Whether `original` leads to the very file that `fd` has open.
    [[nodiscard]] bool is_the_file() const;
    /// Whether `original` has the content of `fd`.
    [[nodiscard]] bool equals_the_file() const;
    /// Replaces path() in an error by the name that the operator knows.
    [[nodiscard]] ErrorText with_original_name(std::string error) const;
};
using SharedCopy = std::shared_ptr<const LibraryCopy>;

/// Makes no copy: for the bundled libraries, which a package replaces by a rename. The error begins with the
/// path.
[[nodiscard]] Result<SharedCopy, ErrorText> open_library(const std::filesystem::path& file);
/// As open_library() if the system forbids files in memory.
[[nodiscard]] Result<SharedCopy, ErrorText> copy_library(const std::filesystem::path& file);

}  // namespace conductor::plugin
