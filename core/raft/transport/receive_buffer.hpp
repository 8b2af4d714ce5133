// The receive buffer of one connection. It grows with the received bytes, never with an announced length. A
// large message takes over the buffer's memory without a copy. One owner at a time.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <span>

#include "core/lib/base/bytes.hpp"

namespace conductor::transport {

class ReceiveBuffer {
public:
    /// Enough for any message without a payload. An idle connection holds no more than this.
    static constexpr std::size_t first_capacity = 16 << 10;

    /// Space for at least one byte. A full buffer doubles, or grows at once to the size of the last large
    /// message, so that blocks are not copied while they arrive. One step adds at most 16 MiB.
    [[nodiscard]] std::span<std::uint8_t> room();
    /// Bytes that room() would add to capacity().
    [[nodiscard]] std::size_t growth() const noexcept;
    void grew(std::size_t bytes);
    /// The same space as room(), as a stream takes it.
    [[nodiscard]] std::span<char> room_as_text();

    [[nodiscard]] ByteSpan span() const noexcept { return {memory_.get(), size_}; }
    [[nodiscard]] std::size_t size() const noexcept { return size_; }
    [[nodiscard]] std::size_t capacity() const noexcept { return capacity_; }

    /// The first `bytes`, which leave the buffer. Small ones are copied, so that a short entry that lives long
    /// does not hold a large buffer.
    [[nodiscard]] Bytes take(std::size_t bytes);
    void drop(std::size_t bytes);

private:
    void reallocate(std::size_t capacity);

    struct Free {
        void operator()(std::uint8_t* memory) const noexcept { std::free(memory); }
    };
    std::unique_ptr<std::uint8_t[], Free> memory_;  // of malloc, which can grow without a copy
    std::size_t size_{0};
    std::size_t capacity_{0};
    std::size_t large_{0};  // room for the last message that did not fit into the first capacity
};

}  // namespace conductor::transport
