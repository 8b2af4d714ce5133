// A user of this host with its groups, and how a process of root becomes that user. Blocks on the user
// database.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"

namespace conductor::plugin {

struct Account {
    uid_t uid{0};
    gid_t gid{0};
    std::vector<gid_t> groups{};
    std::string name{};  ///< empty, like `home`, if the user database lacks the uid
    std::string home{};

    /// `user conductord`, or `uid 4711`.
    [[nodiscard]] std::string shown() const;
};

[[nodiscard]] std::optional<Account> account_named(const std::string& name);
[[nodiscard]] Account own_account();
/// Empty if the file is root's or cannot be examined.
[[nodiscard]] std::optional<Account> owner_unless_root(const std::filesystem::path& file);

/// Changes the user and the groups of all threads for good. Does nothing unless the process is root.
/// As the user of an instance, the calling thread then sees no other chain's directories.
[[nodiscard]] Result<void, ErrorText> become(const Account& account);

}  // namespace conductor::plugin
