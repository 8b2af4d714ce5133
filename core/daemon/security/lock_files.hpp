// Reads and checks the files that `tls.*` and `auth.*` name
// (docs/design/process.md#tls-and-token-authentication). The start, a reload, a renewal and `--check-config`
// share these rules. Blocks on the disk; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/resolved.hpp"
#include "core/lib/auth/policy.hpp"
#include "core/lib/base/result.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::daemon {

/// Of each option's value, and of the file that it names. They show what has changed.
using LockDigests = std::map<std::string, auth::Digest>;

struct LockFiles {
    tls::Policy tls{};
    auth::Policy auth{};
    config::Resolved values{};
    LockDigests digests{};
    std::vector<std::string> warnings{};
};

/// Each problem begins with an option as the user wrote it. While a mode is `off`, the problems of its files
/// are only warnings, so that `off` remains a way out.
[[nodiscard]] Result<LockFiles, std::vector<std::string>> read_lock_files(const config::Resolved& values);

[[nodiscard]] LockDigests read_lock_digests(const config::Resolved& values);

void log_warnings(const LockFiles& files);

/// True for the options that read_lock_files() reads. A reload applies them.
[[nodiscard]] bool is_lock_option(std::string_view name);

}  // namespace conductor::daemon
