// The files that keep an override, a pause or a start by hand across restarts. Each is a small text file next
// to the Raft log. Its name tells the setting; its lines tell since when, until when and by which caller. The
// setting is in force if the file exists, even if its lines are unreadable.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/lib/raft/storage/file.hpp"

namespace conductor::daemon {

struct OverrideRecord {
    using Wall = std::chrono::sys_time<std::chrono::milliseconds>;

    std::optional<Wall> since;  ///< empty if it is unreadable
    std::optional<Wall> until;  ///< empty if it does not expire
    std::string by;             ///< the caller as `host:port`; empty if unknown
    friend bool operator==(const OverrideRecord&, const OverrideRecord&) = default;
};

[[nodiscard]] std::string to_text(const OverrideRecord& record);
[[nodiscard]] OverrideRecord parse_record(std::string_view text);

/// Writes atomically. The file is durable when this returns success.
[[nodiscard]] storage::FileResult<void> write_record(storage::FileSystem& files, const std::string& directory,
                                                     const std::string& name, const OverrideRecord& record);
/// Empty if the file or the directory does not exist.
[[nodiscard]] std::optional<OverrideRecord> find_record(storage::FileSystem& files,
                                                        const std::string& directory, const std::string& name);

/// Writes and removes these files in the background, and logs failures. For each file only the newest content
/// waits for the disk. The thread shares ownership, so the process can exit while a write hangs. Any thread.
class OverrideWriter : public std::enable_shared_from_this<OverrideWriter> {
public:
    OverrideWriter(storage::FileSystem& files, std::string directory)
        : files_{files}, directory_{std::move(directory)} {}

    /// An empty `record` removes the file.
    void store(const std::string& name, std::optional<OverrideRecord> record);
    /// True once every store() has been written, has failed, or was replaced by a later one.
    [[nodiscard]] bool idle() const;

private:
    void write_pending();
    void write(const std::string& name, const std::optional<OverrideRecord>& record);

    storage::FileSystem& files_;
    const std::string directory_;
    mutable std::mutex mutex_;  // guards the members below; never held during a disk call
    std::map<std::string, std::optional<OverrideRecord>> pending_;
    bool writing_{false};
};

}  // namespace conductor::daemon
