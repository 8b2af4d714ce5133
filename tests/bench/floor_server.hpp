// The floor of a single node's commit: a process that reads the HTTP body, writes half as many bytes to a
// zero-filled file, calls fdatasync, and responds.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>

namespace conductor::bench {

class FloorServer {
public:
    /// Forks the process; its file lies in `directory`.
    explicit FloorServer(const std::filesystem::path& directory);
    ~FloorServer();
    FloorServer(const FloorServer&) = delete;
    FloorServer& operator=(const FloorServer&) = delete;
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

private:
    pid_t pid_{-1};
    std::uint16_t port_{0};
};

}  // namespace conductor::bench
