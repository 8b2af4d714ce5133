// Where the bytes of one connection arrive. Grows with what came, never with what was announced, and hands a
// large message over without copying it: the message keeps the memory, the buffer goes on with new one.
// One owner at a time.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <span>

#include "core/base/bytes.hpp"

namespace conductor::transport {

class ReceiveBuffer {
public:
    /// Room for at least one byte; twice as much as before whenever it is full, or at once as much as the last
    /// large message of this connection took, so that blocks are not copied while they come.
    [[nodiscard]] std::span<std::uint8_t> room();
    /// Bytes that room() would add to capacity().
    [[nodiscard]] std::size_t growth() const noexcept;
    void grew(std::size_t bytes);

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
