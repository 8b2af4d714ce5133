// Ranks transfer targets by the state that they report. A member with an unknown state is never listed.
#include <conductor/cpp/leader_transfer.hpp>

#include <algorithm>
#include <tuple>
#include <vector>

namespace {

/// Best first. A stalled member is fit, but its head is old because the chain has stopped. A degraded member
/// lacks its builder.
enum class Fitness : std::uint8_t { healthy, stalled, degraded, unfit };

Fitness fitness_of(const conductor_member& member) {
    switch (member.health) {
        case CONDUCTOR_HEALTHY:
            return Fitness::healthy;
        case CONDUCTOR_STALLED:
            return Fitness::stalled;
        case CONDUCTOR_DEGRADED:
            return Fitness::degraded;
        default:
            return Fitness::unfit;
    }
}

struct Candidate {
    std::uint32_t index;
    bool failed;  ///< a transfer to it failed a short while ago
    Fitness fitness;
    std::uint64_t lag;       ///< blocks; an unknown head comes last
    std::uint32_t distance;  ///< position after the leader in id order, so that ties rotate

    [[nodiscard]] auto key() const { return std::tie(failed, fitness, lag, distance); }
};

}  // namespace

class HealthAware final : public conductor::LeaderTransfer {
public:
    static constexpr conductor::About about{
        "io.conductord.health-aware", "Health-aware", CONDUCTOR_VERSION,
        "Healthy members, the most suitable first; never one of unknown health"};
    static constexpr std::array options{
        conductor::live(conductor::option_integer("max_lag", "320", 0, INT64_MAX,
                                                  "blocks that a member's execution layer may be behind")),
        conductor::live(
            conductor::option_duration("failure_memory", "30s", 0, INT64_MAX,
                                       "a member comes last for this time after a failed transfer"))};

    explicit HealthAware(conductor::Host host)
        : max_lag_{host.natural("max_lag")}, failure_memory_ns_{host.natural("failure_memory")} {}

    void rank(const conductor_call&, const conductor::Transfer& transfer) override {
        std::vector<Candidate> candidates;
        for (std::uint32_t step = 1; step < transfer.size(); ++step) {
            const auto index = (transfer.own() + step) % transfer.size();
            const auto& member = transfer.member(index);
            if (!may_lead(member)) continue;
            const auto lag = lag_of(transfer, member);
            if (lag != unknown_lag && lag > max_lag_) continue;
            candidates.push_back(
                {index, member.failure_age_ns < failure_memory_ns_, fitness_of(member), lag, step});
        }
        std::sort(candidates.begin(), candidates.end(),
                  [](const Candidate& a, const Candidate& b) { return a.key() < b.key(); });
        for (const auto& candidate : candidates) (void)transfer.emit(candidate.index);
    }

private:
    static constexpr std::uint64_t unknown_lag = UINT64_MAX;

    // op-conductor never reports readiness, and reports an override only while it is the leader.
    static bool may_lead(const conductor_member& member) {
        return member.voter != 0 && fitness_of(member) != Fitness::unfit && member.paused == CONDUCTOR_NO &&
               member.overridden != CONDUCTOR_YES && member.ready != CONDUCTOR_NO;
    }

    static std::uint64_t lag_of(const conductor::Transfer& transfer, const conductor_member& member) {
        if (!transfer.head_known() || member.head_known == 0) return unknown_lag;
        return transfer.head_number() > member.head_number ? transfer.head_number() - member.head_number : 0;
    }

    std::uint64_t max_lag_;
    std::uint64_t failure_memory_ns_;
};

CONDUCTOR_EXPORT_LEADER_TRANSFER(HealthAware)
