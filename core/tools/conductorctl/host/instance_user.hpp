// The user of an instance of conductord@.service (docs/design/conductorctl.md#the-user-of-an-instance).
// Every function needs root, blocks, and throws a CommandError after a failure.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/config/packaged_chain.hpp"

namespace conductor::conductorctl {

class InstanceUser {
public:
    explicit InstanceUser(config::PackagedChain chain);

    /// Also that of its group.
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] std::vector<std::filesystem::path> drop_ins() const;

    // These three return whether they have changed anything.

    bool create() const;
    /// Gives it what the user or the group `conductord` has in these directories, and what the instance's user
    /// had there on an earlier host. `from_any_owner`: the user is new, so any account may have its old number.
    bool take(const std::vector<std::filesystem::path>& directories, bool from_any_owner) const;
    /// The service runs as this user from its next start on.
    bool write_drop_ins() const;

    /// Undoes take() and write_drop_ins().
    void give_back(const std::vector<std::filesystem::path>& directories) const;
    /// The account stays under a neutral name, so that no later user inherits its files.
    void retire() const;

private:
    config::PackagedChain chain_;
    std::string name_;
};

}  // namespace conductor::conductorctl
