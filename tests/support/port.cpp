#include "tests/support/port.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <random>
#include <stdexcept>
#include <utility>
#include <vector>

namespace conductor::test {

// The holder binds without SO_REUSEADDR and never listens, so a second holder finds the port taken. The range
// lies below the system's ephemeral ports.
HeldPort::HeldPort() : holder_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    constexpr int lowest = 10'000;
    constexpr int highest = 32'000;
    thread_local std::mt19937 draw{std::random_device{}()};
    std::uniform_int_distribution<int> any{lowest, highest};
    for (int attempt = 0; attempt < 1000; ++attempt) {
        number_ = static_cast<std::uint16_t>(any(draw));
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(number_);
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        if (::bind(holder_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) continue;
        const int on = 1;
        ::setsockopt(holder_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
        return;
    }
    ::close(holder_);
    throw std::runtime_error("no free port");
}

HeldPort::~HeldPort() {
    if (holder_ >= 0) ::close(holder_);
}

HeldPort::HeldPort(HeldPort&& other) noexcept
    : holder_{std::exchange(other.holder_, -1)}, number_{other.number_} {}

std::uint16_t free_port() {
    static std::vector<HeldPort> held;
    return held.emplace_back().number();
}

}  // namespace conductor::test
