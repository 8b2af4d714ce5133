// The files that keep an override, a pause or a start by hand across restarts. Each is a small text file next
// to the Raft log. Its name tells the setting; its lines tell since when, until when and by which caller. The
// setting is in force if the file exists, even if its lines are unreadable.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/conductor/control/orders.hpp"
#include "core/lib/raft/storage/file.hpp"

namespace conductor::daemon {

using OverrideRecord = control::OrderRecord;

[[nodiscard]] std::string to_text(const OverrideRecord& record);
[[nodiscard]] OverrideRecord parse_record(std::string_view text);

/// Writes atomically. The file is durable when this returns success.
[[nodiscard]] storage::FileResult<void> write_setting(storage::FileSystem& files, const std::string& directory,
                                                      const std::string& name, const std::string& text);
/// Empty if the file or the directory does not exist. The text is empty if the file cannot be read.
[[nodiscard]] std::optional<std::string> find_setting(storage::FileSystem& files, const std::string& directory,
                                                      const std::string& name);

/// Writes and removes these files in the background, and logs failures. For each file only the newest content
/// waits for the disk. The thread shares ownership, so the process can exit while a write hangs. Any thread.
class OverrideWriter : public std::enable_shared_from_this<OverrideWriter> {
public:
    OverrideWriter(storage::FileSystem& files, std::string directory)
        : files_{files}, directory_{std::move(directory)} {}

    /// Without a `text` it removes the file.
    void store(const std::string& name, std::optional<std::string> text);
    /// True once every store() has been written, has failed, or was replaced by a later one.
    [[nodiscard]] bool idle() const;

private:
    void write_pending();
    void write(const std::string& name, const std::optional<std::string>& text);

    storage::FileSystem& files_;
    const std::string directory_;
    mutable std::mutex mutex_;  // guards the members below; never held during a disk call
    std::map<std::string, std::optional<std::string>> pending_;
    bool writing_{false};
};

}  // namespace conductor::daemon
