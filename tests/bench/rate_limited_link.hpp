// Rate-limited links between members on one machine. A forked proxy forwards each member's traffic; all
// connections to a member share the rate.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace conductor::bench {

class RateLimitedLink {
public:
    /// Forwards to `target` (host:port on loopback), at most `bytes_per_second` in each direction.
    RateLimitedLink(const std::string& target, double bytes_per_second);
    ~RateLimitedLink();
    RateLimitedLink(const RateLimitedLink&) = delete;
    RateLimitedLink& operator=(const RateLimitedLink&) = delete;
    [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

private:
    pid_t pid_{-1};
    std::uint16_t port_{0};
};

}  // namespace conductor::bench
