#include "core/lib/base/go_text.hpp"

#include <algorithm>
#include <array>
#include <boost/locale/utf.hpp>
#include <charconv>
#include <cmath>
#include <utility>

namespace conductor {
namespace {

// The escape letters of the consecutive characters \a to \r.
constexpr std::string_view control_letters = "abtnvfr";

// Inclusive ranges above ASCII: controls, format characters, separators, surrogates and private use.
constexpr std::array<std::pair<std::uint32_t, std::uint32_t>, 24> unprintable{{
    {0x80, 0xA0},       {0xAD, 0xAD},       {0x600, 0x605},     {0x61C, 0x61C},      {0x6DD, 0x6DD},
    {0x70F, 0x70F},     {0x890, 0x891},     {0x8E2, 0x8E2},     {0x1680, 0x1680},    {0x180E, 0x180E},
    {0x2000, 0x200F},   {0x2028, 0x202F},   {0x205F, 0x206F},   {0x3000, 0x3000},    {0xD800, 0xF8FF},
    {0xFEFF, 0xFEFF},   {0xFFF0, 0xFFFB},   {0xFFFE, 0xFFFF},   {0x110BD, 0x110BD},  {0x110CD, 0x110CD},
    {0x13430, 0x1343F}, {0x1BCA0, 0x1BCA3}, {0x1D173, 0x1D17A}, {0xE0000, 0x10FFFF},
}};

void hex_digits(std::string& out, std::uint32_t value, int count) {
    for (int shift = (count - 1) * 4; shift >= 0; shift -= 4)
        out += "0123456789abcdef"[(value >> shift) & 0xFU];
}

void escape(std::string& out, std::uint32_t rune) {
    if (rune >= '\a' && rune <= '\r') {
        out += '\\';
        out += control_letters[rune - '\a'];
    } else if (rune < ' ' || rune == 0x7F) {
        out += "\\x";
        hex_digits(out, rune, 2);
    } else if (rune < 0x10000) {
        out += "\\u";
        hex_digits(out, rune, 4);
    } else {
        out += "\\U";
        hex_digits(out, rune, 8);
    }
}

bool is_html(std::uint32_t rune) noexcept {
    return rune == '<' || rune == '>' || rune == '&';
}

// The character after the backslash, or 0 if the rune has no short escape.
char short_form(std::uint32_t rune, JsonDialect dialect) noexcept {
    if (rune == '"' || rune == '\\') return static_cast<char>(rune);
    const bool encoder_only = dialect == JsonDialect::encoder && (rune == '\b' || rune == '\f');
    return rune == '\n' || rune == '\r' || rune == '\t' || encoder_only ? control_letters[rune - '\a'] : '\0';
}

}  // namespace

Rune first_rune(std::string_view text) noexcept {
    namespace utf = boost::locale::utf;
    auto end = text.begin();
    const auto value = utf::utf_traits<char>::decode(end, text.end());
    if (value == utf::illegal || value == utf::incomplete) return {};
    return {value, static_cast<std::size_t>(end - text.begin()), true};
}

bool is_printable(std::uint32_t rune) noexcept {
    if (rune < 0x7F) return rune >= ' ';
    if (rune == 0x7F) return false;
    return std::ranges::none_of(
        unprintable, [rune](const auto& range) { return rune >= range.first && rune <= range.second; });
}

bool is_space(std::uint32_t rune) noexcept {
    if (rune == ' ' || (rune >= '\t' && rune <= '\r') || rune == 0x85 || rune == 0xA0) return true;
    return rune == 0x1680 || (rune >= 0x2000 && rune <= 0x200A) || rune == 0x2028 || rune == 0x2029 ||
           rune == 0x202F || rune == 0x205F || rune == 0x3000;
}

void go_quote(std::string& out, std::string_view text) {
    out += '"';
    while (!text.empty()) {
        const auto rune = first_rune(text);
        if (!rune.valid) {
            out += "\\x";
            hex_digits(out, static_cast<unsigned char>(text.front()), 2);
        } else if (rune.value == '"' || rune.value == '\\') {
            out += '\\';
            out += static_cast<char>(rune.value);
        } else if (is_printable(rune.value)) {
            out += text.substr(0, rune.size);
        } else {
            escape(out, rune.value);
        }
        text.remove_prefix(rune.size);
    }
    out += '"';
}

std::string go_quote(std::string_view text) {
    std::string out;
    out.reserve(text.size() + 2);
    go_quote(out, text);
    return out;
}

std::string go_float(double number, int lowest, int too_large) {
    if (std::isnan(number)) return "NaN";
    if (std::isinf(number)) return number < 0 ? "-Inf" : "+Inf";
    const auto written = [number](std::chars_format format) {
        std::array<char, 400> digits{};  // the longest fixed form of a double has 326 characters
        return std::string(digits.data(), std::to_chars(digits.begin(), digits.end(), number, format).ptr);
    };
    const auto scientific = written(std::chars_format::scientific);
    const auto exponent = std::stoi(scientific.substr(scientific.find('e') + 1));
    return exponent < lowest || exponent >= too_large ? scientific : written(std::chars_format::fixed);
}

void json_quote(std::string& out, std::string_view text, JsonDialect dialect) {
    out += '"';
    while (!text.empty()) {
        const auto rune = first_rune(text);
        const auto letter = rune.valid ? short_form(rune.value, dialect) : '\0';
        if (!rune.valid) {
            out += "\\ufffd";
        } else if (letter != '\0') {
            out += '\\';
            out += letter;
        } else if (rune.value < ' ' || rune.value == 0x2028 || rune.value == 0x2029 ||
                   (dialect == JsonDialect::encoder && is_html(rune.value))) {
            out += "\\u";
            hex_digits(out, rune.value, 4);
        } else {
            out += text.substr(0, rune.size);
        }
        text.remove_prefix(rune.size);
    }
    out += '"';
}

}  // namespace conductor
