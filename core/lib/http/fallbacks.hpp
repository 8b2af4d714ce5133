// The servers with which a member's handshake has failed, and the time to try it again. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/http/member_access.hpp"

namespace conductor::http {

class Fallbacks {
public:
    static constexpr Duration first_pause = std::chrono::seconds{2};
    static constexpr Duration longest_pause = std::chrono::seconds{60};
    static constexpr std::size_t max_servers = 256;
    using Credentials = std::shared_ptr<const OwnCredentials>;

    /// Whether a call should skip the handshake. New credentials end the pause, because they may be the repair.
    [[nodiscard]] bool pauses(const std::string& server, const Credentials& own, Instant now) const {
        const auto found = servers_.find(server);
        return found != servers_.end() && found->second.own.lock() == own && now < found->second.until;
    }

    /// Returns true if the cause is worth a log line: at first, and then every ten minutes.
    bool failed(const std::string& server, const Credentials& own, Instant now) {
        if (pauses(server, own, now)) return false;  // several calls have failed together
        if (servers_.size() >= max_servers && !servers_.contains(server)) servers_.erase(servers_.begin());
        auto& entry = servers_[server];
        if (entry.own.lock() != own) entry = {.own = own, .report_at = now};
        entry.pause = std::clamp(2 * entry.pause, first_pause, longest_pause);
        entry.until = now + entry.pause;
        if (now < entry.report_at) return false;
        entry.report_at = now + std::chrono::minutes{10};
        return true;
    }

    void succeeded(const std::string& server) { servers_.erase(server); }

private:
    struct Entry {
        std::weak_ptr<const OwnCredentials> own{};
        Duration pause{};
        Instant until{};
        Instant report_at{};
    };
    std::map<std::string, Entry> servers_;
};

}  // namespace conductor::http
