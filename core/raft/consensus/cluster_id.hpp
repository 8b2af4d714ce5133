// The id of a cluster, and the identity that a data directory stores (docs/design/identity.md). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/ordinal.hpp"

namespace conductor::consensus {

struct ClusterId {
    std::uint64_t number{0};  ///< random; 0: no id yet
    /// The term in which `recover` created the cluster; 0 if it was founded. The members that were left behind
    /// are in lower terms, so every member that knows the id can recognise them.
    Term recovered_in{};

    /// An id for any `random`, also for 0.
    [[nodiscard]] static constexpr ClusterId from(std::uint64_t random, Term recovered_in = {}) noexcept {
        return {random == 0 ? 1 : random, recovered_in};
    }
    [[nodiscard]] constexpr bool empty() const noexcept { return number == 0; }
    friend bool operator==(const ClusterId&, const ClusterId&) = default;
};

/// 16 hexadecimal digits, after a recovery followed by `-` and its term. Empty for no id.
[[nodiscard]] std::string to_text(const ClusterId& id);
/// The reverse of to_text(); no value for any other text.
[[nodiscard]] std::optional<ClusterId> read_cluster_id(std::string_view written);

struct Identity {
    ServerId member{};
    ClusterId cluster{};
    std::vector<ServerId> former{};  ///< the members that `recover` left behind; only on the survivor
    friend bool operator==(const Identity&, const Identity&) = default;
};

/// Why member `self` must not use a directory with this identity; no value if it may. A copy of another
/// member's directory would give that member's vote and acknowledgements a second time, and lacks its own.
[[nodiscard]] std::optional<std::string> wrong_member(const Identity& stored, const ServerId& self);

}  // namespace conductor::consensus
