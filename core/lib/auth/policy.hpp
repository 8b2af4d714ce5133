// The credentials of `auth.file`, and `auth.mode` (docs/security.md#credentials). Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/live.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::auth {

enum class Mode : std::uint8_t { off, warn, enforce };
/// `admin` is written `operator`, which is a keyword here.
enum class Role : std::uint8_t { node, batcher, monitor, member, admin };

struct Credential {
    std::string name;  ///< two lines may share it during a rotation
    Role role{};
    std::string token;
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
