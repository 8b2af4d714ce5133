// The credentials of `auth.file`, and `auth.mode` (docs/security.md#credentials). Pure.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/auth/role.hpp"
#include "core/lib/base/live.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::auth {

enum class Mode : std::uint8_t { off, warn, enforce };

using Digest = std::array<std::uint8_t, 32>;
/// SHA-256. Tokens are compared by their digests, so that the time shows neither their bytes nor their length.
[[nodiscard]] Digest digest_of(std::string_view token);

inline constexpr std::size_t shortest_token = 16;
inline constexpr std::size_t longest_token = 512;
inline constexpr std::size_t longest_name = 64;
inline constexpr std::size_t most_credentials = 1024;

struct Credential {
    std::string name;  ///< two lines may share it during a rotation
    Role role{};
    std::string token;
    Digest digest{};  ///< of `token`; read_credentials() sets it
};

/// Each error begins with `PATH:LINE: `, and none shows a token.
[[nodiscard]] Result<std::vector<Credential>, std::vector<std::string>> read_credentials(
    std::string_view text, const std::string& path);
/// The token of the first line with this role; empty if there is none.
[[nodiscard]] std::string first_token(const std::vector<Credential>& credentials, Role role);

struct Policy {
    Mode mode{Mode::off};
    std::vector<Credential> credentials{};
};

/// Null counts as `off`.
using LivePolicy = std::shared_ptr<const Live<Policy>>;

}  // namespace conductor::auth
