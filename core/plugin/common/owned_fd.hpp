// Owns a file descriptor, and closes it in the end.
#pragma once

#include <unistd.h>

#include <utility>

namespace conductor::plugin {

class OwnedFd {
public:
    OwnedFd() = default;
    explicit OwnedFd(int fd) noexcept : fd_{fd} {}
    OwnedFd(OwnedFd&& other) noexcept : fd_{std::exchange(other.fd_, -1)} {}
    OwnedFd& operator=(OwnedFd&& other) noexcept {
        std::swap(fd_, other.fd_);
        return *this;
    }
    ~OwnedFd() {
        if (fd_ >= 0) ::close(fd_);
    }

    /// -1 if it owns none.
    [[nodiscard]] int get() const noexcept { return fd_; }

private:
    int fd_{-1};
};

}  // namespace conductor::plugin
