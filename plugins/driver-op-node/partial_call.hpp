#pragma once

#include <conductor/cpp/host.hpp>

#include <algorithm>
#include <chrono>

namespace admin {

/// A call with one of `parts` equal parts of the time that `whole` has left, and at most `longest`. A request
/// that hangs then leaves time for what follows it.
class PartialCall : public conductor_call {
public:
    PartialCall(const conductor::Host& host, const conductor_call& whole, std::uint64_t parts,
                std::chrono::nanoseconds longest = std::chrono::nanoseconds::max())
        : conductor_call{whole}, host_{host}, whole_{whole} {
        const auto now = std::min(host.monotonic_ns(), deadline_ns);
        size = sizeof(conductor_call);
        deadline_ns = now + std::min((deadline_ns - now) / parts, static_cast<std::uint64_t>(longest.count()));
        cancelled = [](const conductor_call* call) -> std::int32_t {
            const auto& part = *static_cast<const PartialCall*>(call);
            return part.host_.monotonic_ns() >= part.deadline_ns ? 1 : part.whole_.cancelled(&part.whole_);
        };
    }

private:
    const conductor::Host& host_;
    const conductor_call& whole_;
};

}  // namespace admin
