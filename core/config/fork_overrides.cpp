#include "core/config/fork_overrides.hpp"

#include "core/config/go_values.hpp"
#include "core/config/options.hpp"

namespace conductor::config {
namespace {

constexpr std::string_view override_prefix = "override.";

}  // namespace

bool is_fork_override(std::string_view option) {
    return option.starts_with(override_prefix) && option.size() > override_prefix.size() &&
           option.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_", override_prefix.size()) ==
               std::string_view::npos;
}

std::string add_fork_override(ForkOverrides& into, std::string_view option, const std::string& written) {
    static constexpr Option fork_time{"", Type::count, "0", ""};
    std::string name{option.substr(override_prefix.size())};
    std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
    const auto time = parse_value(fork_time, written);
    if (!time && !parse_bool(written)) return "expected a time in unix seconds, or true or false";
    into[name] = time ? std::optional{std::get<std::uint64_t>(*time)} : std::nullopt;
    return {};
}

}  // namespace conductor::config
