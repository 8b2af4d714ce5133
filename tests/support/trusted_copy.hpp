// Copies of test libraries that `plugins.trust = "user"` accepts. The daemon refuses a library below a
// directory that a group can write, as in a checkout that was cloned with umask 002. One thread.
#pragma once

#include <filesystem>

namespace conductor::test {

/// A temporary directory with the `.so` files of `directory`, which only this user can write. The first call
/// makes it, and it is removed when the program exits.
[[nodiscard]] const std::filesystem::path& trusted_copy(const std::filesystem::path& directory);

}  // namespace conductor::test
