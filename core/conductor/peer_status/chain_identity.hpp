// What tells one chain from another. Fork times and the block time change with upgrades, so they are no part
// of it. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <string>

namespace conductor::peer_status {

/// An empty text is unknown, and neither agrees with another nor differs from it.
struct ChainIdentity {
    std::string chain_id{};
    std::string l1_chain_id{};
    std::string block_zero{};  ///< its hash, with 0x and in lower case

    [[nodiscard]] bool differs_from(const ChainIdentity& other) const {
        return std::ranges::any_of(facts, [&](auto fact) {
            return !(this->*fact).empty() && !(other.*fact).empty() && this->*fact != other.*fact;
        });
    }
    [[nodiscard]] bool agrees_with(const ChainIdentity& other) const {
        return !differs_from(other) && std::ranges::any_of(facts, [&](auto fact) {
            return !(this->*fact).empty() && this->*fact == other.*fact;
        });
    }
    [[nodiscard]] bool known() const { return agrees_with(*this); }
    void fields(auto& f) { f("chainId", chain_id)("l1ChainId", l1_chain_id)("blockZero", block_zero); }
    friend bool operator==(const ChainIdentity&, const ChainIdentity&) = default;

private:
    static constexpr std::array facts{&ChainIdentity::chain_id, &ChainIdentity::l1_chain_id,
                                      &ChainIdentity::block_zero};
};

/// Whether `own` is another chain than that of most nodes. `others` has one entry for each other node of the
/// cluster. In a tie the chain of `profile` is right.
///
/// A wrong `true` takes a sound sequencer out of service. So the nodes whose chain is unknown count for `own`,
/// and a profile alone decides nothing: a private chain may have borrowed the name of a network.
[[nodiscard]] bool is_outvoted(const ChainIdentity& own, const ChainIdentity& profile, const auto& others) {
    const auto on = [&](const ChainIdentity& chain) {
        return std::ranges::count_if(others, [&](const ChainIdentity& one) { return one.agrees_with(chain); });
    };
    const auto not_against =
        1 + std::ranges::count_if(others, [&](const ChainIdentity& one) { return !one.differs_from(own); });
    return std::ranges::any_of(others, [&](const ChainIdentity& rival) {
        if (!rival.differs_from(own)) return false;
        const bool profile_decides = rival.agrees_with(profile) && own.differs_from(profile);
        return profile_decides ? on(rival) > on(own) : on(rival) > not_against;
    });
}

}  // namespace conductor::peer_status
