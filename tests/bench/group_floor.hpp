// The floor of a cluster's commit: the cost without protocol, parsing or checks. There is one process for each
// member. The first reads the HTTP body and sends half of it, the size of the SSZ, to the others over loopback.
// Each writes that half to a zero-filled file and calls fdatasync. The response is sent when a majority is
// done.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <vector>

namespace conductor::bench {

class ClusterFloor {
public:
    /// Forks the processes; their files lie in `directory`.
    ClusterFloor(std::size_t members, const std::filesystem::path& directory);
    ~ClusterFloor();
    ClusterFloor(const ClusterFloor&) = delete;
    ClusterFloor& operator=(const ClusterFloor&) = delete;
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

private:
    std::vector<pid_t> pids_;
    std::uint16_t port_{0};
};

}  // namespace conductor::bench
