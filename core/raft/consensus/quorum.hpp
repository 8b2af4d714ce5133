// Majorities of voters. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace conductor::consensus {

/// The size of a quorum. It is 1 for no voters, so an empty configuration elects no leader.
[[nodiscard]] constexpr std::size_t majority(std::size_t voters) noexcept {
    return voters / 2 + 1;
}

/// The greatest value that a majority of the voters has reached; T{} for no voters.
template <class T>
[[nodiscard]] T reached_by_majority(std::vector<T> values) {
    if (values.empty()) return T{};
    const auto middle = values.begin() + static_cast<std::ptrdiff_t>((values.size() - 1) / 2);
    std::nth_element(values.begin(), middle, values.end());
    return *middle;
}

}  // namespace conductor::consensus
