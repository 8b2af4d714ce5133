// Reserves ports for the processes of a test.
#pragma once

#include <cstdint>

namespace conductor::test {

/// A reserved TCP port on loopback. While this object lives, neither another test nor the system uses it. A
/// server can listen on it repeatedly with SO_REUSEADDR.
class HeldPort {
public:
    /// Throws if no port is free.
    HeldPort();
    ~HeldPort();
    HeldPort(HeldPort&& other) noexcept;
    HeldPort& operator=(HeldPort&&) = delete;
    [[nodiscard]] std::uint16_t number() const noexcept { return number_; }

private:
    int holder_{-1};
    std::uint16_t number_{0};
};

/// A port that stays reserved until this process exits. One thread.
[[nodiscard]] std::uint16_t free_port();

}  // namespace conductor::test
