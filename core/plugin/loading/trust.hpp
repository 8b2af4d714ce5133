// Checks by owner and mode that no untrusted user could have written a library. Each error names the path, the
// violated rule and the remedy. Any thread; blocks on the disk.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"

namespace conductor::plugin {

enum class Trust : std::uint8_t {
    root,  ///< the file and every directory above it belong to root and only root may write there
    user,  ///< also accepts the daemon's user and sticky directories; for development and tests
};

/// For a third-party library. Also checks every symbolic link on its path and the directories above each link.
[[nodiscard]] Result<void, ErrorText> check_trust(const std::filesystem::path& file, Trust trust);

/// For a bundled library: only users who can replace `executable` may be able to replace the library.
/// Directories above their common prefix are not checked.
[[nodiscard]] Result<void, ErrorText> check_bundled(const std::filesystem::path& file,
                                                    const std::filesystem::path& executable);

/// `sha256`: 64 hex digits, either case.
[[nodiscard]] Result<void, ErrorText> check_sha256(const std::filesystem::path& file, std::string_view sha256);

}  // namespace conductor::plugin
