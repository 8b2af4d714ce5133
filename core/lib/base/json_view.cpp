#include "core/lib/base/json_view.hpp"

#include "core/lib/base/text.hpp"

namespace conductor::json {

View View::parse(std::string_view text) {
    const auto value = first_value(text);
    return value && value->raw.size() == text::trim(text).size() ? View{*value} : View{};
}

View View::operator[](std::string_view key) const noexcept {
    View found;
    if (!is_object()) return found;
    for (MemberCursor cursor{value_}; const auto member = cursor.next();) {
        if (key_matches(member->key, key)) found = View{member->value};
    }
    return found;
}

std::vector<View> View::elements() const {
    std::vector<View> all;
    if (!is_array()) return all;
    for (ElementCursor cursor{value_}; const auto element = cursor.next();) all.emplace_back(*element);
    return all;
}

std::vector<std::pair<std::string, View>> View::members() const {
    std::vector<std::pair<std::string, View>> all;
    if (!is_object()) return all;
    for (MemberCursor cursor{value_}; const auto member = cursor.next();)
        all.emplace_back(unescape(member->key), View{member->value});
    return all;
}

std::optional<std::string> View::string() const {
    if (value_.kind != Kind::string) return std::nullopt;
    return unescape(value_.raw);
}

std::optional<bool> View::boolean() const noexcept {
    if (value_.kind != Kind::boolean) return std::nullopt;
    return value_.raw == "true";
}

std::optional<std::uint64_t> View::u64() const {
    if (const auto quantity = string(); quantity && quantity->starts_with("0x"))
        return text::to_integer<std::uint64_t>(std::string_view{*quantity}.substr(2), 16);
    return text::to_integer<std::uint64_t>(value_.raw);
}

std::optional<std::int64_t> View::i64() const noexcept {
    return text::to_integer<std::int64_t>(value_.raw);
}

}  // namespace conductor::json
