#include "core/lib/http/media_type.hpp"

#include <algorithm>
#include <map>

#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace {

bool is_token_char(char c) {
    static constexpr std::string_view separators{"()<>@,;:\\\"/[]?="};
    return c > 0x20 && c < 0x7f && separators.find(c) == std::string_view::npos;
}

// Consumes `mark` and the whitespace around it.
bool take_mark(std::string_view& text, char mark) {
    text = text::trim(text);
    if (!text.starts_with(mark)) return false;
    text = text::trim(text.substr(1));
    return true;
}

std::string take_token(std::string_view& text) {
    const std::string_view token{text.begin(), std::ranges::find_if_not(text, is_token_char)};
    text.remove_prefix(token.size());
    return text::lower(token);
}

bool skip_quoted(std::string_view& text) {
    text.remove_prefix(1);
    while (!text.empty() && text.front() != '"') {
        if (text.front() == '\r' || text.front() == '\n') return false;
        if (text.front() == '\\' && text.size() > 1) text.remove_prefix(1);
        text.remove_prefix(1);
    }
    if (text.empty()) return false;
    text.remove_prefix(1);
    return true;
}

// Consumes `name=value`. Returns false if it is malformed, or repeats a name with another value.
bool skip_parameter(std::string_view& text, std::map<std::string, std::string_view>& seen) {
    const auto name = take_token(text);
    if (name.empty() || !take_mark(text, '=')) return false;
    auto value = text;
    const bool quoted = text.starts_with('"');
    if (quoted ? !skip_quoted(text) : take_token(text).empty()) return false;
    value = value.substr(0, value.size() - text.size());
    if (quoted) value = value.substr(1, value.size() - 2);
    return seen.emplace(name, value).first->second == value;
}

}  // namespace

std::optional<std::string> media_type(std::string_view content_type) {
    auto rest = text::trim(content_type);
    auto type = take_token(rest);
    if (type.empty()) return std::nullopt;
    if (rest.starts_with('/')) {
        rest.remove_prefix(1);
        const auto subtype = take_token(rest);
        if (subtype.empty()) return std::nullopt;
        type.append("/").append(subtype);
    }
    std::map<std::string, std::string_view> seen;
    while (take_mark(rest, ';') && !rest.empty()) {  // a trailing semicolon is allowed
        if (!skip_parameter(rest, seen)) return std::nullopt;
    }
    return rest.empty() ? std::optional{type} : std::nullopt;
}

}  // namespace conductor::http
