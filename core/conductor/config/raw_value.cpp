#include "core/conductor/config/raw_value.hpp"

#include <algorithm>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"

namespace conductor::config {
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

struct CleanValue {
    std::string value;
    std::string problem;  ///< empty if there is none
    std::string advice;   ///< the masked value to write instead, in quotes; empty if it is unknown
};

CleanValue clean_value(const Option& option, std::string_view raw) {
    std::string value{raw};
    std::vector<std::string_view> reasons;
    const auto strip = [&](std::string_view rest, std::string_view reason) {
        if (rest != value) reasons.push_back(reason);
        value = std::string{rest};
    };
    strip(text::trim(value, "\r"), "a carriage return (Windows line ending)");
    if (option.type == Type::list) {  // YAML spreads a list over several lines
        std::ranges::replace(value, '\n', ' ');
        value = std::string{text::trim(value)};
    }
    strip(text::trim(value), "whitespace at its start or end");
    std::ranges::replace(value, '\t', value.find('#') == std::string::npos ? '\t' : ' ');  // before a comment
    strip(text::trim(without_unprintable(value)), "a control or invisible character");
    strip(without_comment(value), "a trailing comment");
    strip(without_quotes(value), "quotes");

    const auto subject = ": the value " + go_quote(masked_value(option, raw)) + " contains ";
    if (has_placeholder(value)) return {value, subject + "a placeholder that was not replaced", {}};
    if (reasons.empty()) return {value, {}, {}};
    return {value, subject + text::join(reasons, " and "), go_quote(masked_value(option, value))};
}

}  // namespace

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

std::string masked_value(const Option& option, std::string_view value) {
    const bool one_url = (option.name.ends_with(".rpc") || option.name.ends_with("url")) &&
                         (option.type != Type::list || value.find("://") == std::string_view::npos);
    return one_url ? masked_url(value) : masked_urls(value);
}

std::string quoted_value(std::string_view value) {
    const bool url = value.find_first_of("@?") != std::string_view::npos ||
                     value.find('/', value.find_first_of(".:")) != std::string_view::npos;
    return go_quote(url ? masked_url(value) : std::string{value});
}

std::string check_raw_value(const Option& option, const std::string& origin, std::string_view raw,
                            std::vector<std::string>& problems) {
    const auto [value, problem, advice] = clean_value(option, raw);
    const auto fix = advice.empty() ? "" : "; write " + origin + "=" + advice.substr(1, advice.size() - 2);
    if (!problem.empty()) problems.push_back(origin + problem + fix);
    return option.type == Type::text || option.type == Type::list ? value : masked_urls(value);
}

std::string file_value_problem(const Option& option, const std::string& origin, std::string_view raw) {
    const auto [value, problem, advice] = clean_value(option, raw);
    return problem.empty() ? "" : origin + problem + (advice.empty() ? "" : "; write " + advice);
}

}  // namespace conductor::config
