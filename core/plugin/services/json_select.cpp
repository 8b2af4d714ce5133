#include "core/plugin/services/json_select.hpp"

#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

constexpr std::size_t depth_limit = 64;  // deeper than any response of a node

/// The keys and indices of an RFC 6901 pointer; empty optional if the pointer is malformed.
std::optional<std::vector<std::string>> parse_pointer(std::string_view pointer) {
    std::vector<std::string> path;
    if (!pointer.empty() && pointer[0] != '/') return std::nullopt;
    for (std::size_t i = 0; i < pointer.size(); ++i) {
        const char c = pointer[i];
        if (c == '/') {
            path.emplace_back();
        } else if (c != '~') {
            path.back().push_back(c);
        } else {
            ++i;
            if (i == pointer.size() || (pointer[i] != '0' && pointer[i] != '1')) return std::nullopt;
            path.back().push_back(pointer[i] == '0' ? '~' : '/');
        }
    }
    return path;
}

// Long strings are hex data without escapes, and can be copied as they are.
std::string string_content(std::string_view raw) {
    if (raw.find('\\') != std::string_view::npos) return json::unescape(raw);
    return std::string{raw.substr(1, raw.size() - 2)};
}

std::optional<json::RawValue> child_of(const json::RawValue& parent, const std::string& step) {
    std::optional<json::RawValue> found;
    if (parent.kind == json::Kind::object) {
        for (json::MemberCursor cursor{parent}; const auto member = cursor.next();)
            if (string_content(member->key) == step) found = member->value;
    } else if (parent.kind == json::Kind::array) {
        std::size_t index = 0;
        for (json::ElementCursor cursor{parent}; const auto element = cursor.next(); ++index)
            if (std::to_string(index) == step) return element;
    }
    return found;
}

/// Sets each numeric field of `out` that can represent the number.
void fit_number(conductor_json& out, std::string_view decimal) {
    const auto natural = text::to_integer<std::uint64_t>(decimal);
    const auto integer = text::to_integer<std::int64_t>(decimal);
    out.as_uint64 = natural.value_or(0);
    out.as_int64 = integer.value_or(0);
    if (natural) out.fits |= CONDUCTOR_FITS_UINT64;
    if (integer) out.fits |= CONDUCTOR_FITS_INT64;
    if (std::from_chars(decimal.data(), decimal.data() + decimal.size(), out.as_real).ec == std::errc{})
        out.fits |= CONDUCTOR_FITS_REAL;
}

// `0x` with 1 to 64 digits is an Ethereum quantity and also counts as a number.
void fit_quantity(conductor_json& out, std::string_view content) {
    if (content.size() > 66 || (!content.starts_with("0x") && !content.starts_with("0X"))) return;
    const auto digits = content.substr(2);
    if (digits.empty() || digits.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) return;
    if (digits.size() <= 16)
        return fit_number(out, std::to_string(text::to_integer<std::uint64_t>(digits, 16).value_or(0)));
    std::from_chars(digits.data(), digits.data() + digits.size(), out.as_real, std::chars_format::hex);
    out.fits |= CONDUCTOR_FITS_REAL;
}

conductor_status describe_string(const std::string& content, conductor_json& out) {
    out.kind = CONDUCTOR_JSON_STRING;
    out.length = content.size();
    fit_quantity(out, content);
    return write_to(out.text, content) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED;
}

conductor_status describe_value(const json::RawValue& value, conductor_json& out) {
    out.raw = as_slice(value.raw);
    switch (value.kind) {
        case json::Kind::string:
            return describe_string(string_content(value.raw), out);
        case json::Kind::null:
            out.kind = CONDUCTOR_JSON_NULL;
            break;
        case json::Kind::boolean:
            out.kind = CONDUCTOR_JSON_BOOL;
            out.boolean = value.raw == "true" ? 1 : 0;
            break;
        case json::Kind::number:
            out.kind = CONDUCTOR_JSON_NUMBER;
            fit_number(out, value.raw);
            break;
        case json::Kind::array:
            out.kind = CONDUCTOR_JSON_ARRAY;
            for (json::ElementCursor cursor{value}; cursor.next();) ++out.length;
            break;
        case json::Kind::object:
            out.kind = CONDUCTOR_JSON_OBJECT;
            for (json::MemberCursor cursor{value}; cursor.next();) ++out.length;
    }
    return CONDUCTOR_OK;
}

}  // namespace

conductor_status json_select(conductor_text json, conductor_text pointer, conductor_json* out) noexcept try {
    if (!CONDUCTOR_HAS(conductor_json, out, text)) return CONDUCTOR_INTERNAL;  // shorter than in ABI 0.1
    conductor_json missing{};
    missing.size = out->size;
    missing.text = out->text;
    static_assert(offsetof(conductor_json, text) + sizeof missing.text == sizeof missing, "check out->size");
    *out = missing;

    const auto path = parse_pointer(as_view(pointer));
    if (!path) return CONDUCTOR_BAD_CONFIG;
    const auto root = json::first_value(as_view(json), depth_limit);
    if (!root || root->raw.size() != text::trim(as_view(json)).size()) return CONDUCTOR_REMOTE_ERROR;
    std::optional value{*root};
    for (const auto& step : *path)
        if (value) value = child_of(*value, step);
    return value ? describe_value(*value, *out) : CONDUCTOR_OK;
} catch (...) {
    return CONDUCTOR_INTERNAL;
}

}  // namespace conductor::plugin
