// A file system for a dry run. It reads the real files and keeps every change in memory, so the caller sees
// what crash recovery would find, and no byte on disk changes. Locks are real. Not thread-safe.
#pragma once

#include <map>

#include "core/raft/storage/file.hpp"

namespace conductor::storage {

class TrialFiles final : public FileSystem {
public:
    explicit TrialFiles(FileSystem& real) : real_{real} {}

    FileResult<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
    /// Only for a file.
    FileResult<void> rename(const std::string& from, const std::string& to) override;
    FileResult<void> unlink(const std::string& path) override;
    FileResult<std::vector<std::string>> list(const std::string& directory) override;
    FileResult<void> make_directory(const std::string& directory) override;
    FileResult<void> remove_directory(const std::string& directory) override;
    FileResult<void> sync_directory(const std::string& /*directory*/) override { return {}; }
    FileResult<std::uint64_t> free_bytes(const std::string& directory) override {
        return real_.free_bytes(directory);
    }
    [[nodiscard]] std::uint64_t owner() const override { return real_.owner(); }
    std::uint32_t entropy() override { return real_.entropy(); }

private:
    struct Node;
    class Handle;

    /// The file with this name, as the changes have left it.
    FileResult<std::shared_ptr<Node>> find(const std::string& path);

    FileSystem& real_;
    std::map<std::string, std::shared_ptr<Node>> changed_;  // by path; null: removed
};

}  // namespace conductor::storage
