#include "core/lib/auth/role.hpp"

#include <array>
#include <vector>

#include "core/lib/base/text.hpp"

namespace conductor::auth {

namespace {

constexpr std::array all_roles{Role::node, Role::batcher, Role::monitor, Role::member, Role::admin};

}  // namespace

std::string_view to_text(Role role) {
    constexpr std::array<std::string_view, all_roles.size()> names{"node", "batcher", "monitor", "member",
                                                                   "operator"};
    return names.at(static_cast<std::size_t>(role));
}

std::optional<Role> role_named(std::string_view name) {
    for (const auto role : all_roles)
        if (to_text(role) == name) return role;
    return std::nullopt;
}

std::string Roles::text(std::string_view last_separator) const {
    std::vector<std::string_view> names;
    for (const auto role : all_roles)
        if (has(role)) names.push_back(to_text(role));
    if (names.size() < 2) return text::join(names);
    const auto last = names.back();
    names.pop_back();
    return text::concat(text::join(names), last_separator, last);
}

}  // namespace conductor::auth
