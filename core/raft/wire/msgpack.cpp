#include "core/raft/wire/msgpack.hpp"

#include <limits>

#include "core/lib/base/check.hpp"

namespace conductor::wire::msgpack {

namespace {

std::uint64_t big_endian(ByteSpan bytes, std::size_t at, std::size_t count) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < count; ++i) value = value << 8U | bytes[at + i];
    return value;
}

std::uint64_t sign_extend(std::uint64_t value, std::size_t bytes) {
    if (bytes == 0 || bytes >= 8) return value;
    const auto unused = 64U - 8U * static_cast<unsigned>(bytes);
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(value << unused) >> unused);
}

// A marker that is followed by a number or a length.
struct Shape {
    Kind kind{Kind::invalid};
    std::size_t bytes{0};  // of the number or length
    bool is_signed{false};
};

// Within a family each marker doubles the width of the one before it.
Shape shape_of(std::uint8_t marker) {
    const auto width = [marker](unsigned first) { return std::size_t{1} << (marker - first); };
    if (marker >= 0xc4 && marker <= 0xc6) return {Kind::raw, width(0xc4)};  // bin
    if (marker >= 0xc7 && marker <= 0xc9) return {Kind::ext, width(0xc7)};
    if (marker >= 0xcc && marker <= 0xcf) return {Kind::number, width(0xcc)};
    if (marker >= 0xd0 && marker <= 0xd3) return {Kind::number, width(0xd0), true};
    if (marker >= 0xd9 && marker <= 0xdb) return {Kind::raw, width(0xd9)};  // str
    if (marker == 0xdc || marker == 0xdd) return {Kind::array, 2 * width(0xdc)};
    if (marker == 0xde || marker == 0xdf) return {Kind::map, 2 * width(0xde)};
    return {};
}

Head small(Kind kind, std::uint64_t value) {
    return {.kind = kind, .value = value, .size = 1};
}

std::optional<Head> small_head(std::uint8_t marker) {
    if (marker <= 0x7f) return small(Kind::number, marker);
    if (marker <= 0x8f) return small(Kind::map, marker & 0x0fU);
    if (marker <= 0x9f) return small(Kind::array, marker & 0x0fU);
    if (marker <= 0xbf) return small(Kind::raw, marker & 0x1fU);
    if (marker == 0xc0) return small(Kind::nil, 0);
    if (marker == 0xc1) return small(Kind::invalid, 0);
    if (marker == 0xc2 || marker == 0xc3) return small(Kind::boolean, marker & 1U);
    if (marker == 0xca) return small(Kind::real, 4);
    if (marker == 0xcb) return small(Kind::real, 8);
    if (marker < 0xe0) return std::nullopt;
    return Head{.kind = Kind::number, .negative = true, .value = sign_extend(marker, 1), .size = 1};
}

// The raw bytes after an object's head, not counting nested objects.
std::uint64_t body_of(const Head& head) {
    const auto has_body = head.kind == Kind::raw || head.kind == Kind::ext || head.kind == Kind::real;
    return has_body ? head.value : 0;
}

std::uint64_t children_of(const Head& head) {
    if (head.kind == Kind::array) return head.value;
    return head.kind == Kind::map ? 2 * head.value : 0;
}

std::string_view name_of(Kind kind) {
    switch (kind) {
        case Kind::nil:
            return "nil";
        case Kind::boolean:
            return "a boolean";
        case Kind::number:
            return "a number";
        case Kind::real:
            return "a float";
        case Kind::raw:
            return "a string";
        case Kind::ext:
            return "an extension";
        case Kind::array:
            return "an array";
        case Kind::map:
            return "a map";
        case Kind::invalid:
            break;
    }
    return "no msgpack";
}

std::string wrong_kind(std::string_view expected, Kind found) {
    return "expected " + std::string{expected} + ", found " + std::string{name_of(found)};
}

}  // namespace

std::optional<Head> read_head(ByteSpan bytes) {
    if (bytes.empty()) return std::nullopt;
    const auto marker = bytes.front();
    if (const auto head = small_head(marker)) return head;

    if (marker >= 0xd4 && marker <= 0xd8) {
        if (bytes.size() < 2) return std::nullopt;
        auto head = small(Kind::ext, std::uint64_t{1} << (marker - 0xd4U));
        head.ext_type = static_cast<std::int8_t>(bytes[1]);
        head.size = 2;
        return head;
    }

    const auto shape = shape_of(marker);
    const auto type_bytes = shape.kind == Kind::ext ? std::size_t{1} : std::size_t{0};
    if (bytes.size() < 1 + shape.bytes + type_bytes) return std::nullopt;
    auto head = small(shape.kind, big_endian(bytes, 1, shape.bytes));
    head.size = 1 + shape.bytes + type_bytes;
    if (shape.is_signed) {
        head.value = sign_extend(head.value, shape.bytes);
        head.negative = static_cast<std::int64_t>(head.value) < 0;
    }
    if (type_bytes != 0) head.ext_type = static_cast<std::int8_t>(bytes[1 + shape.bytes]);
    return head;
}

// ---- Writer

void Writer::put_number(std::uint8_t marker, std::uint64_t value, std::size_t bytes) {
    put(marker);
    for (auto left = bytes; left > 0; --left)
        put(static_cast<std::uint8_t>(value >> (8U * (left - 1)) & 0xffU));
}

void Writer::map(std::size_t pairs) {
    CONDUCTOR_CHECK(pairs <= 15);  // Go's structs have 12 fields at most
    put(static_cast<std::uint8_t>(0x80U | pairs));
}

void Writer::array(std::size_t elements) {
    CONDUCTOR_CHECK(elements <= std::numeric_limits<std::uint32_t>::max());
    if (elements <= 15) return put(static_cast<std::uint8_t>(0x90U | elements));
    if (elements <= 0xffff) return put_number(0xdc, elements, 2);
    put_number(0xdd, elements, 4);
}

void Writer::unsigned_number(std::uint64_t value) {
    if (value <= 0x7f) return put(static_cast<std::uint8_t>(value));
    if (value <= 0xff) return put_number(0xcc, value, 1);
    if (value <= 0xffff) return put_number(0xcd, value, 2);
    if (value <= 0xffffffff) return put_number(0xce, value, 4);
    put_number(0xcf, value, 8);
}

void Writer::signed_number(std::int64_t value) {
    const auto bits = static_cast<std::uint64_t>(value);
    const auto fits = [value](auto narrow) {
        using Narrow = decltype(narrow);
        return value >= std::numeric_limits<Narrow>::min() && value <= std::numeric_limits<Narrow>::max();
    };
    if (value >= -32 && value <= 127) return put(static_cast<std::uint8_t>(bits & 0xffU));
    if (value < 0 && fits(std::int8_t{})) return put_number(0xd0, bits, 1);
    if (fits(std::int16_t{})) return put_number(0xd1, bits, 2);
    if (fits(std::int32_t{})) return put_number(0xd2, bits, 4);
    put_number(0xd3, bits, 8);
}

void Writer::raw_header(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= std::numeric_limits<std::uint32_t>::max());
    if (bytes <= 31) return put(static_cast<std::uint8_t>(0xa0U | bytes));
    if (bytes <= 0xffff) return put_number(0xda, bytes, 2);
    put_number(0xdb, bytes, 4);
}

void Writer::raw(ByteSpan bytes) {
    raw_header(bytes.size());
    verbatim(bytes);
}

// ---- Extent

Result<std::optional<std::size_t>, ErrorText> Extent::find(ByteSpan received) {
    const auto more = std::optional<std::size_t>{};
    if (!begun_) {
        begun_ = true;
        open_.push_back(1);
    }
    while (!open_.empty()) {
        if (open_.back() == 0) {
            open_.pop_back();
            continue;
        }
        if (at_ >= received.size()) return more;
        const auto head = read_head(received.subspan(at_));
        if (!head) return more;
        if (head->kind == Kind::invalid) return ErrorText{"byte c1 is not valid msgpack"};
        at_ += head->size + body_of(*head);
        --open_.back();
        if (const auto children = children_of(*head); children != 0) {
            if (open_.size() > max_depth) return ErrorText{"nested deeper than 1024"};
            open_.push_back(children);
        }
    }
    if (at_ > received.size()) return more;
    return std::optional<std::size_t>{static_cast<std::size_t>(at_)};
}

// ---- Reader

void Reader::fail(std::string why) {
    if (!failure_) failure_ = ErrorText{std::move(why)};
}

void Reader::charge(std::size_t bytes) {
    if (bytes > budget_) return fail("asks for more memory than its bytes allow");
    budget_ -= bytes;
}

std::optional<Head> Reader::peek() const {
    return ok() ? read_head(source_.span().subspan(at_)) : std::nullopt;
}

Head Reader::head(std::string_view expected) {
    const auto found = peek();
    if (!found) {
        fail("message ends where " + std::string{expected} + " should be");
        return small(Kind::nil, 0);
    }
    at_ += found->size;
    return *found;
}

Head Reader::head(Kind kind, std::string_view expected) {
    const auto found = head(expected);
    if (found.kind == kind || found.kind == Kind::nil) return found;
    fail(wrong_kind(expected, found.kind));
    return small(Kind::nil, 0);
}

Bytes Reader::take(std::uint64_t count) {
    if (!ok() || !wants_bytes(count)) return {};
    const auto size = static_cast<std::size_t>(count);
    return source_.slice(std::exchange(at_, at_ + size), size);
}

bool Reader::wants_bytes(std::uint64_t count) {
    if (count <= source_.size() - at_) return true;
    fail("length reaches beyond the message");
    return false;
}

std::uint64_t Reader::unsigned_number() {
    const auto found = head(Kind::number, "an unsigned number");
    if (!found.negative) return found.value;
    fail("negative number where an unsigned one is expected");
    return 0;
}

std::int64_t Reader::signed_number() {
    const auto found = head(Kind::number, "a number");
    const auto value = static_cast<std::int64_t>(found.value);
    if (found.negative == (value < 0)) return value;
    fail("number too large for a signed one");
    return 0;
}

bool Reader::boolean() {
    const auto found = head("a boolean");
    if (found.kind == Kind::nil) return false;
    // Go also accepts the fixints 0 and 1.
    const auto digit = found.kind == Kind::number && found.size == 1 && found.value <= 1;
    const auto fits = found.kind == Kind::boolean || digit;
    if (!fits) fail("expected a boolean");
    return fits && found.value == 1;
}

Bytes Reader::bytes() {
    const auto found = head("a string");
    if (found.kind == Kind::nil || !ok()) return {};
    if (found.kind == Kind::raw) return take(found.value);
    if (found.kind != Kind::array) fail(wrong_kind("a string", found.kind));
    if (!ok() || !wants_bytes(found.value)) return {};
    if (found.value == 0) return source_.slice(at_, 0);  // empty, and not nil
    std::vector<std::uint8_t> collected;
    collected.reserve(static_cast<std::size_t>(found.value));
    for (std::uint64_t i = 0; i < found.value && ok(); ++i) {
        const auto value = unsigned_number();
        if (value > 0xff) fail("number above 255 among bytes");
        collected.push_back(static_cast<std::uint8_t>(value & 0xffU));
    }
    return ok() ? Bytes::adopt(std::move(collected)) : Bytes{};
}

std::size_t Reader::array(bool* nil) {
    const auto found = head(Kind::array, "an array");
    if (nil != nullptr) *nil = found.kind == Kind::nil;
    // Every element takes at least one byte, so a declared length above the remaining bytes is invalid.
    if (!wants_bytes(found.value)) return 0;
    return static_cast<std::size_t>(found.value);
}

std::string_view Reader::key() {
    const auto found = head("a key");
    if (found.kind != Kind::raw) fail(wrong_kind("a key", found.kind));
    if (found.value == 0) fail("empty key");
    return as_text(take(found.value).span());  // a view into source_
}

Bytes Reader::object() {
    if (!ok()) return {};
    Extent extent;
    const auto end = extent.find(source_.span().subspan(at_));
    if (end && *end) return take(**end);
    fail(end ? "message ends inside an object" : end.error().text);
    return {};
}

}  // namespace conductor::wire::msgpack
