// The roles of `auth.file` (docs/rpc.md#roles). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::auth {

/// `admin` is written `operator`, which is a keyword here.
enum class Role : std::uint8_t { node, batcher, monitor, member, admin };

[[nodiscard]] std::string_view to_text(Role role);
[[nodiscard]] std::optional<Role> role_named(std::string_view name);

/// A set of roles, written `Role::node | Role::monitor`.
class Roles {
public:
    constexpr Roles() = default;
    constexpr Roles(Role role) : bits_{1U << static_cast<unsigned>(role)} {}

    constexpr Roles& operator|=(Roles other) {
        bits_ |= other.bits_;
        return *this;
    }
    [[nodiscard]] constexpr bool empty() const { return bits_ == 0; }
    [[nodiscard]] constexpr bool has(Role role) const { return (bits_ & Roles{role}.bits_) != 0; }
    /// Whether the holder of these roles has one of `needed`. An operator may do everything.
    [[nodiscard]] constexpr bool satisfy(Roles needed) const {
        return has(Role::admin) || (bits_ & needed.bits_) != 0;
    }
    /// For example `node, monitor or operator`.
    [[nodiscard]] std::string text(std::string_view last_separator = " or ") const;
    friend constexpr bool operator==(Roles, Roles) = default;

private:
    unsigned bits_{0};
};

[[nodiscard]] constexpr Roles operator|(Roles left, Roles right) {
    return left |= right;
}
[[nodiscard]] constexpr Roles operator|(Role left, Role right) {
    return Roles{left} | Roles{right};
}

inline constexpr Roles any_role = Role::node | Role::batcher | Role::monitor | Role::member | Role::admin;

}  // namespace conductor::auth
