// op-conductor's optional strategy: all voters in order of id, starting after the leader, regardless of health.
// All members must use it, because different strategies work against each other.
#include <conductor/cpp/leader_transfer.hpp>

class RoundRobin final : public conductor::LeaderTransfer {
public:
    static constexpr conductor::About about{"io.conductord.round-robin", "Round-robin", CONDUCTOR_VERSION,
                                            "Each other voter once, by id, starting after the leader"};

    explicit RoundRobin(conductor::Host) {}

    void rank(const conductor_call&, const conductor::Transfer& transfer) override {
        if (transfer.member(transfer.own()).voter == 0)
            throw conductor::Failure(CONDUCTOR_REFUSED, "current server not found in voter list");
        // The host sorts the members by id.
        for (std::uint32_t step = 1; step < transfer.size(); ++step) {
            const auto at = (transfer.own() + step) % transfer.size();
            if (transfer.member(at).voter != 0) (void)transfer.emit(at);
        }
    }
};

CONDUCTOR_EXPORT_LEADER_TRANSFER(RoundRobin)
