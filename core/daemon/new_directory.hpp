// Removes the data directory again if a start that created it ends before Raft runs. Helm charts and start
// scripts take an existing directory for "already bootstrapped". Blocking; used before and after the core
// thread's loop.
#pragma once

#include <filesystem>
#include <vector>

namespace conductor::daemon {

class NewDirectory {
public:
    /// Notes which of `directory` and its parents do not exist yet.
    explicit NewDirectory(const std::filesystem::path& directory);

    [[nodiscard]] bool is_new() const { return !missing_.empty(); }
    /// Removes a new directory with its content. The caller holds its lock and has found no Raft state in it.
    void remove_with_content() const;
    /// Removes those new directories that are empty.
    void remove_if_empty() const;

private:
    std::vector<std::filesystem::path> missing_;  ///< innermost first
};

}  // namespace conductor::daemon
