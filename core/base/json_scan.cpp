#include "core/base/json_scan.hpp"

#include <array>
#include <bit>
#include <bitset>
#include <boost/locale/utf.hpp>
#include <cstring>
#include <iterator>

#include "core/base/check.hpp"
#include "core/base/go_text.hpp"
#include "core/base/text.hpp"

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

// Uses an explicit stack of one bit per level, so that deep nesting cannot overflow the call stack.
class Scanner {
public:
    Scanner(std::string_view text, std::size_t depth) noexcept
        : begin_{text.data()}, at_{text.data()}, end_{text.data() + text.size()}, limit_{depth} {}

    Result<RawValue, ScanError> run() {
        skip_blanks();
        if (at_ == end_) return error(ScanErrc::empty);
        const char* const first = at_;
        const Kind kind = kind_of(*at_);
        State state = State::value;
        while (state != State::done) {
            if (!step(state)) return error(code_);
        }
        return RawValue{kind, {first, static_cast<std::size_t>(at_ - first)}};
    }

    static Kind kind_of(char c) noexcept {
        switch (c) {
            case '{':
                return Kind::object;
            case '[':
                return Kind::array;
            case '"':
                return Kind::string;
            case 't':
            case 'f':
                return Kind::boolean;
            case 'n':
                return Kind::null;
            default:
                return Kind::number;
        }
    }

private:
    enum class State : std::uint8_t { value, first_element, first_key, key, after_value, done };

    ScanError error(ScanErrc code) const noexcept { return {code, static_cast<std::size_t>(at_ - begin_)}; }
    bool fail(ScanErrc code) noexcept {
        code_ = code;
        return false;
    }
    bool unexpected() noexcept { return fail(at_ == end_ ? ScanErrc::cut_off : ScanErrc::syntax); }
    void skip_blanks() noexcept {
        while (at_ < end_ && is_blank(*at_)) ++at_;
    }
    bool take(char c) noexcept {
        if (at_ == end_ || *at_ != c) return false;
        ++at_;
        return true;
    }

    bool step(State& state) noexcept {
        skip_blanks();
        switch (state) {
            case State::first_element:
                if (take(']')) return pop(state);
                state = State::value;
                return true;
            case State::value:
                return value(state);
            case State::first_key:
                if (take('}')) return pop(state);
                state = State::key;
                return true;
            case State::key:
                if (!string()) return false;
                skip_blanks();
                if (!take(':')) return unexpected();
                state = State::value;
                return true;
            case State::after_value:
                return after_value(state);
            case State::done:
                break;
        }
        return true;
    }

    bool value(State& state) noexcept {
        if (at_ == end_) return unexpected();
        state = depth_ == 0 ? State::done : State::after_value;
        switch (*at_) {
            case '{':
                return push(state, true);
            case '[':
                return push(state, false);
            case '"':
                return string();
            case 't':
                return literal("true");
            case 'f':
                return literal("false");
            case 'n':
                return literal("null");
            default:
                return number();
        }
    }

    bool after_value(State& state) noexcept {
        const bool object = objects_[depth_ - 1];
        if (take(',')) {
            state = object ? State::key : State::value;
            return true;
        }
        return take(object ? '}' : ']') ? pop(state) : unexpected();
    }

    bool push(State& state, bool object) noexcept {
        if (depth_ == limit_) return fail(ScanErrc::depth);
        ++at_;
        objects_[depth_++] = object;
        state = object ? State::first_key : State::first_element;
        return true;
    }
    bool pop(State& state) noexcept {
        --depth_;
        state = depth_ == 0 ? State::done : State::after_value;
        return true;
    }

    bool literal(std::string_view word) noexcept {
        for (const char c : word) {
            if (!take(c)) return unexpected();
        }
        return true;
    }

    bool digits() noexcept {
        if (at_ == end_ || !is_digit(*at_)) return unexpected();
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
        if (!take('"')) return unexpected();
        for (;;) {
            at_ = skip_plain(at_, end_);
            if (take('"')) return true;
            if (!take('\\')) return unexpected();
            if (!escape()) return false;
        }
    }
    bool escape() noexcept {
        if (take('u')) {
            for (int i = 0; i < 4; ++i, ++at_) {
                if (at_ == end_ || hex_digit(*at_) < 0) return unexpected();
            }
            return true;
        }
        if (at_ == end_ || std::strchr("\"\\/bfnrt", *at_) == nullptr || *at_ == '\0') return unexpected();
        ++at_;
        return true;
    }

    const char* begin_;
    const char* at_;
    const char* end_;
    std::size_t limit_;
    std::size_t depth_{0};
    ScanErrc code_{ScanErrc::syntax};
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

const char* past_container(const char* at, const char* end) noexcept {
    std::size_t depth = 0;
    for (;;) {
        switch (*at) {
            case '"':
                at = past_string(at, end);
                continue;
            case '{':
            case '[':
                ++depth;
                break;
            case '}':
            case ']':
                if (--depth == 0) return at + 1;
                break;
            default:
                break;
        }
        ++at;
    }
}

RawValue value_at(const char* at, const char* end) noexcept {
    const Kind kind = Scanner::kind_of(*at);
    const char* past = at;
    switch (kind) {
        case Kind::object:
        case Kind::array:
            past = past_container(at, end);
            break;
        case Kind::string:
            past = past_string(at, end);
            break;
        default:
            while (*past != ',' && *past != ']' && *past != '}' && !is_blank(*past)) ++past;
    }
    return {kind, {at, static_cast<std::size_t>(past - at)}};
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
    return Scanner{text, depth}.run();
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
