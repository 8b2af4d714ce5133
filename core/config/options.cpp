#include "core/config/options.hpp"

#include <algorithm>
#include <vector>

namespace conductor::config {

std::span<const Option> options() noexcept {
    static const auto table = [] {
        std::vector<Option> out{go_options().begin(), go_options().end()};
        out.insert(out.end(), conductord_options().begin(), conductord_options().end());
        std::ranges::sort(out, {}, &Option::name);
        return out;
    }();
    return table;
}

const Option* find_option(std::string_view name) noexcept {
    const auto found = std::ranges::lower_bound(options(), name, {}, &Option::name);
    return found != options().end() && found->name == name ? &*found : nullptr;
}

std::string variable_of(const Option& option) {
    if (!option.has_variable) return {};
    std::string out = "OP_CONDUCTOR_";
    for (const char c : option.name) {
        const bool lower = c >= 'a' && c <= 'z';
        out += c == '.' || c == '-' ? '_' : lower ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return out;
}

std::string file_key_of(const Option& option) {
    if (!option.in_file) return {};
    if (option.name == "network") return "network.profile";
    if (option.name == "paused") return "paused.at-start";
    return std::string{option.name};
}

}  // namespace conductor::config
