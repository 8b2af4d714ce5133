#include "core/config/resolved.hpp"

#include <array>

#include "core/lib/base/check.hpp"

namespace conductor::config {

std::string_view source_name(Source source) noexcept {
    constexpr std::array<std::string_view, 5> names{"default", "profile", "file", "variable", "flag"};
    return names[static_cast<std::size_t>(source)];
}

Resolved::Resolved(bool compat_go) {
    for (const auto& option : options()) {
        const auto written =
            compat_go ? option.go_default.value_or(option.default_value) : option.default_value;
        const auto parsed = parse_value(option, written);
        CONDUCTOR_CHECK(parsed.has_value() || written.empty());  // a choice may have no default
        items_[option.name] = {&option, parsed ? *parsed : Value{}, Source::default_value,
                               std::string{option.name}};
    }
}

const Assignment& Resolved::item(std::string_view name) const {
    CONDUCTOR_CHECK(items_.contains(name));
    return items_.at(name);
}

void Resolved::set(const Assignment& assignment) {
    const auto& option = *assignment.option;
    const auto name = option.alias_of.empty() ? option.name : option.alias_of;
    if (assignment.source == Source::profile) profile_[name] = assignment.value;
    auto& current = items_[name];
    if (assignment.source >= current.source) current = assignment;
}

const Value* Resolved::overridden_profile(std::string_view name) const {
    const auto found = profile_.find(name);
    return found == profile_.end() || found->second == value(name) ? nullptr : &found->second;
}

void Resolved::set(std::string_view name, std::string_view written) {
    const auto* option = item(name).option;
    const auto parsed = parse_value(*option, written);
    CONDUCTOR_CHECK(parsed.has_value());
    set({option, *parsed, Source::flag, std::string{name}});
}

}  // namespace conductor::config
