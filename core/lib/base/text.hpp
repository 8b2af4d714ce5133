// Small helpers for ASCII text. None depends on the locale. Returned views point into the argument.
// Pure; any thread.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conductor::text {

[[nodiscard]] constexpr bool is_digit(char c) noexcept {
    return c >= '0' && c <= '9';
}

[[nodiscard]] constexpr bool is_letter(char c) noexcept {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// The value of a hexadecimal digit, or -1.
[[nodiscard]] constexpr int hex_digit(char c) noexcept {
    if (is_digit(c)) return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    if (c >= 'A' && c <= 'F') return c - 'A' + 10;
    return -1;
}

[[nodiscard]] std::string lower(std::string_view text);
[[nodiscard]] std::string_view trim(std::string_view text, std::string_view characters = " \t\r\n") noexcept;
/// Keeps empty parts: "a,,b" has three parts. An empty text has none.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, char separator);

/// Breaks the text at white space. Only a line of one word is longer than `width`. An empty text has one line.
[[nodiscard]] std::vector<std::string> wrapped_lines(std::string_view text, std::size_t width);

template <class... Parts>
[[nodiscard]] std::string concat(const Parts&... parts) {
    std::string out;
    (out.append(parts), ...);
    return out;
}

template <class Strings>
[[nodiscard]] std::string join(const Strings& parts, std::string_view separator = ", ") {
    std::string out;
    std::string_view before;
    for (const auto& part : parts) {
        out.append(before).append(part);
        before = separator;
    }
    return out;
}

/// Empty unless the whole text is a number that fits into T. Accepts no `+`, `0x` or whitespace.
template <class T>
[[nodiscard]] std::optional<T> to_integer(std::string_view text, int base = 10) noexcept {
    T value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return value;
}

}  // namespace conductor::text
