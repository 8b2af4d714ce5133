#include "core/lib/base/json_scan.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <bitset>
#include <boost/locale/utf.hpp>
#include <cstring>
#include <iterator>

#include "core/lib/base/check.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::json {
namespace {

using text::hex_digit;
using text::is_digit;

bool is_blank(char c) noexcept {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

// Skips ordinary string bytes, eight at a time, because a payload consists almost only of those. Stops at a
// quote, a backslash, a control character or the end.
const char* skip_plain(const char* at, const char* end) noexcept {
    constexpr std::uint64_t ones = 0x0101010101010101;
    constexpr std::uint64_t high = 0x8080808080808080;
    const auto has_zero = [](std::uint64_t v) { return (v - ones) & ~v & high; };
    while (end - at >= 8) {
        std::uint64_t v = 0;
        std::memcpy(&v, at, 8);
        const auto control = (v - ones * 0x20) & ~v & high;
        const auto found = control | has_zero(v ^ (ones * '"')) | has_zero(v ^ (ones * '\\'));
        // The lowest set bit is always a real match. Higher ones can come from a borrow.
        if (found != 0) return at + std::countr_zero(found) / 8;
        at += 8;
    }
    while (at < end && *at != '"' && *at != '\\' && static_cast<unsigned char>(*at) >= 0x20) ++at;
    return at;
}

Kind kind_of(char first) noexcept {
    if (first == '{') return Kind::object;
    if (first == '[') return Kind::array;
    if (first == '"') return Kind::string;
    if (first == 't' || first == 'f') return Kind::boolean;
    return first == 'n' ? Kind::null : Kind::number;
}

// Uses an explicit stack of one bit per level, so that deep nesting cannot overflow the call stack. A function
// that returns false leaves `at_` at the offending byte.
class Scanner {
public:
    explicit Scanner(std::string_view text) noexcept
        : begin_{text.data()}, at_{text.data()}, end_{text.data() + text.size()} {}

    // Each iteration reads an opening bracket or a scalar, and then everything up to the next value.
    Result<RawValue, ScanError> run(std::size_t depth_limit) {
        skip_blanks();
        if (at_ == end_) return error(ScanErrc::empty);
        const char* const first = at_;
        while (true) {
            const bool opens = next_is('{') || next_is('[');
            if (opens) {
                if (depth_ == depth_limit) return error(ScanErrc::depth);
                objects_[depth_++] = *at_++ == '{';
            } else if (!scalar()) {
                return unexpected();
            }
            const bool value_ended = close_containers() || !opens;
            if (depth_ == 0) return RawValue{kind_of(*first), {first, at_}};
            if (value_ended && !take(',')) return unexpected();
            if (in_object() && !key()) return unexpected();
            skip_blanks();
        }
    }

private:
    ScanError error(ScanErrc code) const noexcept { return {code, static_cast<std::size_t>(at_ - begin_)}; }
    ScanError unexpected() const noexcept { return error(at_ == end_ ? ScanErrc::cut_off : ScanErrc::syntax); }
    bool in_object() const noexcept { return objects_[depth_ - 1]; }
    bool next_is(char c) const noexcept { return at_ != end_ && *at_ == c; }
    void skip_blanks() noexcept {
        while (at_ < end_ && is_blank(*at_)) ++at_;
    }
    bool take(char c) noexcept {
        if (!next_is(c)) return false;
        ++at_;
        return true;
    }

    // Returns true if it has read at least one closing bracket.
    bool close_containers() noexcept {
        const auto before = depth_;
        for (; depth_ > 0; --depth_) {
            skip_blanks();
            if (!take(in_object() ? '}' : ']')) break;
        }
        return depth_ < before;
    }

    bool key() noexcept {
        skip_blanks();
        if (!string()) return false;
        skip_blanks();
        return take(':');
    }

    bool scalar() noexcept {
        if (next_is('"')) return string();
        for (const std::string_view literal : {"true", "false", "null"})
            if (next_is(literal.front()))
                return std::ranges::all_of(literal, [this](char c) { return take(c); });
        return number();
    }

    bool digits() noexcept {
        if (at_ == end_ || !is_digit(*at_)) return false;
        while (at_ < end_ && is_digit(*at_)) ++at_;
        return true;
    }
    bool number() noexcept {
        take('-');
        if (!take('0') && !digits()) return false;
        if (take('.') && !digits()) return false;
        if (take('e') || take('E')) {
            if (!take('+')) take('-');
            return digits();
        }
        return true;
    }

    bool string() noexcept {
        if (!take('"')) return false;
        for (;;) {
            at_ = skip_plain(at_, end_);
            if (take('"')) return true;
            if (!take('\\')) return false;
            if (!escape()) return false;
        }
    }
    bool escape() noexcept {
        if (take('u')) {
            for (int i = 0; i < 4; ++i, ++at_) {
                if (at_ == end_ || hex_digit(*at_) < 0) return false;
            }
            return true;
        }
        if (at_ == end_ || std::strchr("\"\\/bfnrt", *at_) == nullptr || *at_ == '\0') return false;
        ++at_;
        return true;
    }

    const char* begin_;
    const char* at_;
    const char* end_;
    std::size_t depth_{0};
    std::bitset<max_depth> objects_;  // for each open container: object (true) or array
};

// The functions below read validated text, so a closing bracket always stops them before the end.
const char* past_blanks(const char* at) noexcept {
    while (is_blank(*at)) ++at;
    return at;
}

const char* past_string(const char* at, const char* end) noexcept {
    ++at;
    for (;;) {
        at = skip_plain(at, end);
        if (*at == '"') return at + 1;
        at += 2;
    }
}

const char* past_value(const char* at, const char* end) noexcept {
    if (*at != '{' && *at != '[' && *at != '"')
        return std::find_if(at, end, [](char c) { return c == ',' || c == ']' || c == '}' || is_blank(c); });
    std::size_t depth = 0;
    do {
        if (*at == '{' || *at == '[') ++depth;
        if (*at == '}' || *at == ']') --depth;
        at = *at == '"' ? past_string(at, end) : at + 1;
    } while (depth > 0);
    return at;
}

RawValue value_at(const char* at, const char* end) noexcept {
    return {kind_of(*at), {at, past_value(at, end)}};
}

constexpr char32_t replacement = 0xFFFD;

bool is_surrogate(char32_t c) noexcept {
    return c >= 0xD800 && c < 0xE000;
}

// Reads a string token code point by code point.
class CodePoints {
public:
    explicit CodePoints(std::string_view raw_string) noexcept
        : at_{raw_string.data() + 1}, end_{raw_string.data() + raw_string.size() - 1} {}

    [[nodiscard]] bool done() const noexcept { return at_ == end_; }

    char32_t next() noexcept {
        if (*at_ == '\\') return escape();
        const auto rune = first_rune({at_, end_});  // as in Go, each invalid byte becomes one U+FFFD
        at_ += rune.size;
        return rune.value;
    }

private:
    char32_t escape() noexcept {
        const char letter = at_[1];
        at_ += 2;
        if (letter == 'u') return utf16();
        const auto control = std::string_view{"bfnrt"}.find(letter);
        return static_cast<unsigned char>(control == std::string_view::npos ? letter : "\b\f\n\r\t"[control]);
    }

    // A high surrogate combines with a following low one. Any other surrogate becomes U+FFFD.
    char32_t utf16() noexcept {
        const char32_t first = four_digits(at_);
        at_ += 4;
        if (!is_surrogate(first)) return first;
        if (first < 0xDC00 && end_ - at_ >= 6 && at_[0] == '\\' && at_[1] == 'u') {
            const char32_t second = four_digits(at_ + 2);
            if (second >= 0xDC00 && second < 0xE000) {
                at_ += 6;
                return 0x10000 + ((first - 0xD800) << 10U) + (second - 0xDC00);
            }
        }
        return replacement;
    }
    static char32_t four_digits(const char* at) noexcept {
        return text::to_integer<std::uint16_t>({at, 4}, 16).value_or(0);
    }

    const char* at_;
    const char* end_;
};

char32_t fold(char32_t c) noexcept {
    if (c >= U'A' && c <= U'Z') return c + (U'a' - U'A');
    if (c == 0x212A) return U'k';
    if (c == 0x017F) return U's';
    return c;
}

}  // namespace

std::string_view kind_name(Kind kind) noexcept {
    constexpr std::array names{"null", "bool", "number", "string", "array", "object"};
    return names[static_cast<std::size_t>(kind)];
}

Result<RawValue, ScanError> first_value(std::string_view text, std::size_t depth) {
    CONDUCTOR_CHECK(depth <= max_depth);
    return Scanner{text}.run(depth);
}

// A cursor points at the opening bracket, at the comma before the next item, or at the closing bracket.
MemberCursor::MemberCursor(const RawValue& object) noexcept
    : at_{object.raw.data()}, end_{at_ + object.raw.size()} {
    CONDUCTOR_CHECK(object.kind == Kind::object);
}

std::optional<Member> MemberCursor::next() noexcept {
    if (*at_ == '}') return std::nullopt;
    const char* const key = past_blanks(at_ + 1);
    if (*key == '}') return at_ = key, std::nullopt;
    const char* const past_key = past_string(key, end_);
    const auto value = value_at(past_blanks(past_blanks(past_key) + 1), end_);
    at_ = past_blanks(value.raw.data() + value.raw.size());
    return Member{{key, static_cast<std::size_t>(past_key - key)}, value};
}

ElementCursor::ElementCursor(const RawValue& array) noexcept
    : at_{array.raw.data()}, end_{at_ + array.raw.size()} {
    CONDUCTOR_CHECK(array.kind == Kind::array);
}

std::optional<RawValue> ElementCursor::next() noexcept {
    if (*at_ == ']') return std::nullopt;
    const char* const first = past_blanks(at_ + 1);
    if (*first == ']') return at_ = first, std::nullopt;
    const auto value = value_at(first, end_);
    at_ = past_blanks(value.raw.data() + value.raw.size());
    return value;
}

std::string unescape(std::string_view raw_string) {
    std::string out;
    out.reserve(raw_string.size());
    for (CodePoints points{raw_string}; !points.done();)
        boost::locale::utf::utf_traits<char>::encode(points.next(), std::back_inserter(out));
    return out;
}

bool key_matches(std::string_view raw_key, std::string_view name) noexcept {
    CodePoints points{raw_key};
    for (const char c : name) {
        if (points.done() || fold(points.next()) != fold(static_cast<char32_t>(c))) return false;
    }
    return points.done();
}

}  // namespace conductor::json
