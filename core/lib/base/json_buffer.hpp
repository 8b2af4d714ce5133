// The only buffer that may be passed to RapidJSON. The text is followed by 64 zero bytes, because the SSE4.2
// scanner reads 16 bytes past the end and the AVX2 hex kernel 32. The memory is kept between uses, because page
// faults cost more than transcoding. Not thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

namespace conductor {

class JsonBuffer {
public:
    static constexpr std::size_t slack = 64;

    JsonBuffer() = default;
    /// Holds a copy of `text`.
    explicit JsonBuffer(std::string_view text);

    /// Makes room for `bytes` of text in total and keeps the contents.
    void reserve(std::size_t bytes);
    /// The unused capacity. Write into it, then call grew().
    [[nodiscard]] std::span<char> free_space() noexcept;
    /// Adds the first `bytes` of free_space() to the text.
    void grew(std::size_t bytes);
    void append(std::string_view text);
    void clear() noexcept;

    /// The text, followed by the zero bytes. It is mutable for in-situ parsing.
    [[nodiscard]] char* data() noexcept { return memory_ ? memory_.get() : empty_; }
    [[nodiscard]] std::size_t size() const noexcept { return size_; }
    [[nodiscard]] std::size_t capacity() const noexcept { return capacity_; }
    [[nodiscard]] std::string_view text() const noexcept;

private:
    void end_text() noexcept;

    std::unique_ptr<char[]> memory_;
    std::size_t size_{0};
    std::size_t capacity_{0};
    char empty_[slack]{};
};

}  // namespace conductor
