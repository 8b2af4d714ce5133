// The msgpack dialect of hashicorp/raft. The writer uses the old raw family; the reader accepts every form. The
// reader allocates nothing for a declared length, and limits nesting to 1024. Pure; one owner at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::wire::msgpack {

inline constexpr std::size_t max_depth = 1024;

class Writer {
public:
    void map(std::size_t pairs);
    void array(std::size_t elements);
    void nil() { put(0xc0); }
    void boolean(bool value) { put(value ? 0xc3 : 0xc2); }
    void unsigned_number(std::uint64_t value);
    /// Beyond a fixint Go writes signed fields in the signed family, positive ones too.
    void signed_number(std::int64_t value);
    void raw(ByteSpan bytes);
    void raw(std::string_view text) { raw(byte_view(text)); }
    /// The beginning of raw(); the bytes themselves follow from elsewhere.
    void raw_header(std::size_t bytes);
    /// An object that is encoded already.
    void verbatim(ByteSpan object) { bytes_.insert(bytes_.end(), object.begin(), object.end()); }

    [[nodiscard]] std::size_t size() const noexcept { return bytes_.size(); }
    [[nodiscard]] Bytes take() { return Bytes::adopt(std::exchange(bytes_, {})); }

private:
    void put(std::uint8_t byte) { bytes_.push_back(byte); }
    void put_number(std::uint8_t marker, std::uint64_t value, std::size_t bytes);

    std::vector<std::uint8_t> bytes_;
};

/// The type of an object, as its first byte gives it.
enum class Kind : std::uint8_t { nil, boolean, number, real, raw, ext, array, map, invalid };
struct Head {
    Kind kind{Kind::invalid};
    bool negative{false};  ///< number: `value` is two's complement
    std::int8_t ext_type{0};
    std::uint64_t value{0};  ///< boolean, number; bytes of raw, ext and real; elements; pairs
    std::size_t size{0};     ///< of the head itself
};
/// Nothing while the head is incomplete.
[[nodiscard]] std::optional<Head> read_head(ByteSpan bytes);

/// Finds the end of one object in bytes that arrive piece by piece; looks at every head once, skips over
/// every string, and holds a few bytes per level of nesting.
class Extent {
public:
    /// `received` begins with the object and is never shorter than in the call before. Returns the object's
    /// length, or nothing if more bytes are needed.
    [[nodiscard]] Result<std::optional<std::size_t>, ErrorText> find(ByteSpan received);

private:
    std::uint64_t at_{0};
    std::vector<std::uint64_t> open_;  ///< objects still missing, per level
    bool begun_{false};
};

/// Reads consecutive objects. After the first failure all reads return zero and loops end. The decoded values
/// may take three times the input size in memory; no real message needs more.
class Reader {
public:
    explicit Reader(Bytes source) noexcept : source_{std::move(source)}, budget_{spare + 3 * source_.size()} {}

    [[nodiscard]] bool ok() const noexcept { return !failure_; }
    [[nodiscard]] ErrorText failure() const { return failure_.value_or(ErrorText{}); }
    void fail(std::string why);
    /// Accounts for an allocation, and fails if the budget is used up. Check ok() before allocating.
    void charge(std::size_t bytes);
    [[nodiscard]] bool at_end() const noexcept { return at_ == source_.size(); }

    /// nil is zero, false, or empty everywhere, as in Go.
    [[nodiscard]] std::uint64_t unsigned_number();
    [[nodiscard]] std::int64_t signed_number();
    [[nodiscard]] bool boolean();
    /// A slice of the source without a copy, except for an array of small numbers, which Go takes for bytes.
    /// nil has a null data(), an empty string has not.
    [[nodiscard]] Bytes bytes();
    [[nodiscard]] std::string text() { return std::string{as_text(bytes().span())}; }
    /// Elements that follow; 0 for nil, which also sets `nil`.
    [[nodiscard]] std::size_t array(bool* nil = nullptr);
    /// The encoded bytes of the next object.
    [[nodiscard]] Bytes object();
    void skip() { static_cast<void>(object()); }
    [[nodiscard]] std::optional<Head> peek() const;

    /// Reads an array with `read_element(*this)`, within the memory budget.
    template <class T>
    [[nodiscard]] std::vector<T> list(T (*read_element)(Reader&), bool* nil = nullptr) {
        std::vector<T> elements;
        const auto count = array(nil);
        charge(count * sizeof(T));
        if (ok()) elements.reserve(count);
        for (std::size_t i = 0; i < count && ok(); ++i) elements.push_back(read_element(*this));
        return elements;
    }

    /// Reads a struct: a map, or an array of values in the order of `declared` if that is not empty.
    /// `on_field(key)` reads the value and returns true, or returns false to skip it.
    template <class OnField>
    void fields(std::span<const std::string_view> declared, OnField on_field) {
        const auto found = peek();
        const auto bare = !declared.empty() && found && found->kind == Kind::array;
        const auto count = bare ? array() : head(Kind::map, "a map").value;
        for (std::uint64_t i = 0; i < count && ok(); ++i) {
            const auto name = bare ? (i < declared.size() ? declared[i] : "") : key();
            if (ok() && !on_field(name)) skip();
        }
    }

private:
    static constexpr std::size_t spare = 64 << 10;

    [[nodiscard]] std::string_view key();
    [[nodiscard]] Head head(std::string_view expected);
    /// Fails unless the next object has this kind or is nil. Returns nil after a failure.
    [[nodiscard]] Head head(Kind kind, std::string_view expected);
    [[nodiscard]] Bytes take(std::uint64_t count);
    [[nodiscard]] bool wants_bytes(std::uint64_t count);

    Bytes source_;
    std::size_t at_{0};
    std::size_t budget_;
    std::optional<ErrorText> failure_;
};

}  // namespace conductor::wire::msgpack
