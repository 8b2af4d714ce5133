#include "core/lib/base/stray_syntax.hpp"

#include <algorithm>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

namespace conductor {
namespace {

std::string without_unprintable(std::string_view value) {
    std::string out;
    while (!value.empty()) {
        const auto rune = first_rune(value);
        if (is_printable(rune.value))
            out += value.substr(0, rune.size);
        else if (is_space(rune.value))
            out += ' ';
        value.remove_prefix(rune.size);
    }
    return out;
}

// A `#` inside a word belongs to a URL or a password. systemd turns `"a" # b` into `a# b`.
std::string_view without_comment(std::string_view value) {
    if (value.starts_with('#')) return {};
    return text::trim(
        value.substr(0, std::min({value.find(" #"), value.find("# "), value.find(" // "), value.find(" ; ")})));
}

std::string_view without_quotes(std::string_view value) {
    for (const std::string_view quote : {"\"", "'", "`", "\u201c", "\u201d", "\u2018", "\u2019"}) {
        if (value.starts_with(quote)) value.remove_prefix(quote.size());
        if (value.ends_with(quote)) value.remove_suffix(quote.size());
    }
    return value;
}

}  // namespace

BareValue without_stray_syntax(std::string_view raw, bool list) {
    std::string value{raw};
    std::vector<std::string_view> reasons;
    const auto strip = [&](std::string_view rest, std::string_view reason) {
        if (rest != value) reasons.push_back(reason);
        value = std::string{rest};
    };
    strip(text::trim(value, "\r"), "a carriage return (Windows line ending)");
    if (list) {  // YAML spreads a list over several lines
        std::ranges::replace(value, '\n', ' ');
        value = std::string{text::trim(value)};
    }
    strip(text::trim(value), "whitespace at its start or end");
    std::ranges::replace(value, '\t', value.find('#') == std::string::npos ? '\t' : ' ');  // before a comment
    strip(text::trim(without_unprintable(value)), "a control or invisible character");
    strip(without_comment(value), "a trailing comment");
    strip(without_quotes(value), "quotes");
    return {value, reasons};
}

bool has_placeholder(std::string_view value) {
    std::string rest;
    for (const auto item : split_before_urls(value)) {
        const auto url = parse_url(item);
        rest += url.fault == UrlFault::no_scheme ? std::string{item}
                                                 : text::concat(url.scheme, url.place, url.path);
    }
    const auto dollar = rest.find('$');
    const char next = dollar == std::string::npos ? ' ' : rest[dollar + 1];
    return next == '{' || next == '(' || (next >= 'A' && next <= 'Z') || rest.find("{{") != std::string::npos ||
           rest.find('>', rest.find('<')) != std::string::npos;
}

}  // namespace conductor
