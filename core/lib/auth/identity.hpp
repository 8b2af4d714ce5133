// Finds out who has sent a request, from its Authorization field and its certificate
// (docs/design/rpc.md#roles). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/auth/policy.hpp"

namespace conductor::auth {

/// A bearer token, or the password of Basic, or its user if the password is empty. Nothing for any other value.
[[nodiscard]] std::optional<std::string> token_of(std::string_view authorization);

/// What a request shows.
struct Proof {
    std::string_view authorization{};
    std::optional<std::string_view> certificate{};  ///< the name in a verified certificate
    bool member{false};                             ///< it is a member's certificate
};

struct Identity {
    std::string name{};  ///< printable ASCII of at most `longest_name` bytes; empty without a role
    Roles roles{};
    std::string fault{};  ///< why a role is missing, for the caller; never shows a token
};

/// The caller has the roles of its token and of its certificate. The time does not depend on whether, or
/// where, a token matches.
[[nodiscard]] Identity identify(const std::vector<Credential>& credentials, const Proof& proof);

/// The sentence that tells a caller why it may not use `what`, such as a method.
[[nodiscard]] std::string refusal_text(const Identity& caller, std::string_view what, Roles needed);

}  // namespace conductor::auth
