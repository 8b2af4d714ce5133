// A member's saved state as small files next to the Raft log. A background thread writes them and logs
// failures. For each file only the newest content waits for the disk. Any thread.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "core/conductor/member/ports.hpp"
#include "core/raft/storage/file.hpp"

namespace conductor::daemon {

/// Writes atomically. The file is durable when this returns success.
[[nodiscard]] storage::FileResult<void> write_setting(storage::FileSystem& files, const std::string& directory,
                                                      const std::string& name, const std::string& text);

class StateFiles final : public member::SavedState {
public:
    /// `files` must live as long as a write may hang.
    StateFiles(storage::FileSystem& files, std::string directory);
    /// Waits for the disk for at most a second.
    ~StateFiles() override;
    StateFiles(const StateFiles&) = delete;
    StateFiles& operator=(const StateFiles&) = delete;

    [[nodiscard]] std::optional<std::string> read(const std::string& name) override;
    void store(const std::string& name, std::optional<std::string> text) override;
    [[nodiscard]] bool idle() const override;
    [[nodiscard]] bool lacks(const std::string& name) const override;

private:
    struct Writer;
    std::shared_ptr<Writer> writer_;  // shared with its thread, so the process can exit while a write hangs
};

}  // namespace conductor::daemon
