// Writes compact JSON with the escapes of Go's encoding/json. Members keep the order in which they are added.
// Pure; any thread.
//
//     json::Object{}.add("id", id).add("peers", json::Array{}.add("a").add("b")).text()
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>

namespace conductor::json {

/// `text` as a JSON string, with quotes. Invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string quote(std::string_view text);

/// The JSON text of a string, bool, integer, nullptr, Object or Array, or of an optional or range of these.
/// An empty optional becomes `null`.
template <class T>
[[nodiscard]] std::string encode(const T& value);

class Object {
public:
    template <class T>
    Object& add(std::string_view key, const T& value) {
        return raw(key, json::encode(value));
    }
    /// Adds a value that is already JSON. The value is not checked.
    Object& raw(std::string_view key, std::string_view value);
    [[nodiscard]] std::string text() const { return '{' + members_ + '}'; }

private:
    std::string members_;
};

class Array {
public:
    template <class T>
    Array& add(const T& value) {
        return raw(json::encode(value));
    }
    /// Adds a value that is already JSON. The value is not checked.
    Array& raw(std::string_view value);
    [[nodiscard]] std::string text() const { return '[' + elements_ + ']'; }

private:
    std::string elements_;
};

template <class T>
std::string encode([[maybe_unused]] const T& value) {
    if constexpr (std::same_as<T, std::nullptr_t>) {
        return "null";
    } else if constexpr (std::same_as<T, bool>) {
        return value ? "true" : "false";
    } else if constexpr (std::integral<T>) {
        return std::to_string(value);
    } else if constexpr (std::convertible_to<const T&, std::string_view>) {
        return json::quote(value);
    } else if constexpr (std::same_as<T, Object> || std::same_as<T, Array>) {
        return value.text();
    } else if constexpr (std::ranges::range<T>) {
        Array array;
        for (const auto& element : value) array.add(element);
        return array.text();
    } else {
        return value.has_value() ? json::encode(*value) : "null";
    }
}

}  // namespace conductor::json
