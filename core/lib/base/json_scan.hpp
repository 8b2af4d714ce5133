// A JSON scanner that accepts the same texts as Go's encoding/json and builds no values. first_value() checks
// the syntax of one value and returns its bytes; cursors then iterate over it. Escapes stay as written. Invalid
// UTF-8 is accepted; control characters in strings and a depth above 10,000 are not. Only unescape() copies or
// allocates. json_view.hpp is a simpler interface on top. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"

namespace conductor::json {

enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

/// The name in Go's error messages: `cannot unmarshal number into …`.
[[nodiscard]] std::string_view kind_name(Kind kind) noexcept;

/// The source text of a value, including its quotes or brackets, without surrounding whitespace.
struct RawValue {
    Kind kind{Kind::null};
    std::string_view raw;
    friend bool operator==(const RawValue&, const RawValue&) = default;
};

enum class ScanErrc : std::uint8_t {
    empty,    ///< only whitespace
    cut_off,  ///< ends inside the value; more text could have completed it
    syntax,   ///< no continuation could make this JSON
    depth,    ///< nested deeper than allowed
};

struct ScanError {
    ScanErrc code{ScanErrc::syntax};
    std::size_t offset{0};  ///< of the offending byte, or the length of the text
    friend bool operator==(const ScanError&, const ScanError&) = default;
};

constexpr std::size_t max_depth = 10'000;  ///< as in Go; `[]` has depth 1

/// Returns the first complete value and ignores the text after it. Takes one pass and a constant stack.
[[nodiscard]] Result<RawValue, ScanError> first_value(std::string_view text, std::size_t depth = max_depth);

struct Member {
    std::string_view key;  ///< including quotes and escapes
    RawValue value;
};

/// Iterates in order over the members of an object that first_value() accepted, including duplicates.
class MemberCursor {
public:
    explicit MemberCursor(const RawValue& object) noexcept;
    [[nodiscard]] std::optional<Member> next() noexcept;

private:
    const char* at_;
    const char* end_;
};

/// Iterates over the elements of an array that first_value() accepted.
class ElementCursor {
public:
    explicit ElementCursor(const RawValue& array) noexcept;
    [[nodiscard]] std::optional<RawValue> next() noexcept;

private:
    const char* at_;
    const char* end_;
};

/// Decodes a string token to UTF-8. Lone surrogates and invalid bytes become U+FFFD, as in Go.
[[nodiscard]] std::string unescape(std::string_view raw_string);

/// Whether Go would store the member `raw_key` in the field `name` (ASCII): equal once unescaped, or equal
/// under simple case folding, where U+212A is a `k` and U+017F an `s`.
[[nodiscard]] bool key_matches(std::string_view raw_key, std::string_view name) noexcept;

}  // namespace conductor::json
