// Reads values from a JSON text without a check at every step. A missing member yields an absent view, and an
// absent view or a value of another type yields an empty optional or list. A view points into the text, which
// must outlive it. Each lookup scans its object again. Pure; any thread.
//
//     json::View::parse(body)["unsafe_l2"]["number"].u64()
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/base/json_scan.hpp"

namespace conductor::json {

class View {
public:
    View() = default;
    /// `value` comes from first_value() or a cursor.
    explicit View(RawValue value) noexcept : value_{value} {}
    /// Absent unless `text` is exactly one JSON value, with optional whitespace around it.
    [[nodiscard]] static View parse(std::string_view text);

    [[nodiscard]] bool exists() const noexcept { return !value_.raw.empty(); }
    /// True for `null` and for an absent view.
    [[nodiscard]] bool is_null() const noexcept { return value_.kind == Kind::null; }
    [[nodiscard]] bool is_object() const noexcept { return value_.kind == Kind::object; }
    [[nodiscard]] bool is_array() const noexcept { return value_.kind == Kind::array; }
    /// The JSON text of the value; empty if the view is absent.
    [[nodiscard]] std::string_view raw() const noexcept { return value_.raw; }

    /// As in Go, the key (ASCII) matches in any letter case, and the last duplicate wins.
    [[nodiscard]] View operator[](std::string_view key) const noexcept;
    [[nodiscard]] std::vector<View> elements() const;
    [[nodiscard]] std::vector<std::pair<std::string, View>> members() const;

    [[nodiscard]] std::optional<std::string> string() const;
    [[nodiscard]] std::optional<bool> boolean() const noexcept;
    /// An integer, or an Ethereum quantity such as "0x1f".
    [[nodiscard]] std::optional<std::uint64_t> u64() const;
    [[nodiscard]] std::optional<std::int64_t> i64() const noexcept;

private:
    RawValue value_;
};

}  // namespace conductor::json
