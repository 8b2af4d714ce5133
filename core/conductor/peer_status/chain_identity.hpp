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

}  // namespace conductor::peer_status
