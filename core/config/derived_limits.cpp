#include "core/config/derived_limits.hpp"

#include "core/config/options.hpp"
#include "core/lib/base/go_duration.hpp"

namespace conductor::config {

std::optional<Duration> block_time_of(std::string_view seconds) {
    const auto time = parse_go_duration(std::string{seconds} + "s");
    if (!time || *time <= Duration::zero() || *time > std::chrono::days{1}) return std::nullopt;
    return *time;
}

bool is_known_fork(const std::string& name) {
    return name == "regolith" || find_option("override." + name) != nullptr;
}

void derive_limits(ProfileContent& profile) {
    using namespace std::chrono_literals;
    const auto fact = profile.facts.find("block_time_s");
    const auto block_time = fact == profile.facts.end() ? std::nullopt : block_time_of(fact->second);
    if (!block_time) return;
    // The unsafe interval must be longer than a failover, because all members become unhealthy together when it
    // expires. A failover is no shorter on a fast chain. If several blocks share a timestamp, the head also
    // looks older than it is. Such a chain therefore gets the limit of 2 s blocks, which its rollup.json may
    // still name.
    const Duration counted = *block_time < 1s ? 2s : *block_time;
    const auto unsafe_interval = std::chrono::ceil<std::chrono::seconds>(4 * counted + 4s);
    const Profile limits{{"healthcheck.interval", "1"},
                         {"healthcheck.unsafe-interval", std::to_string(unsafe_interval.count())},
                         {"healthcheck.min-peer-count", "1"}};
    for (const auto& [option, value] : limits)
        if (profile.policy.try_emplace(option, value).second)
            profile.derived_from[option] = "the block time " + go_duration(*block_time);
}

}  // namespace conductor::config
