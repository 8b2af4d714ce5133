#include "core/raft/transport/receive_buffer.hpp"

#include <algorithm>
#include <cstring>
#include <new>

#include "core/lib/base/check.hpp"

namespace conductor::transport {

namespace {

// Keeps the reserved memory close to the bytes that have arrived.
constexpr std::size_t largest_growth = 16 << 20;

// One thread reads all connections in turn, and the kernel maps each new page inside the read. With reads of
// megabytes, a few bulk senders would delay the leader's appends until the leader steps down.
constexpr std::size_t largest_read = 256 << 10;

}  // namespace

std::size_t ReceiveBuffer::growth() const noexcept {
    if (size_ < capacity_) return 0;
    if (capacity_ == 0) return first_capacity;
    return std::min(largest_growth, std::max(capacity_, large_ > capacity_ ? large_ - capacity_ : 0));
}

// realloc() remaps large blocks instead of copying them, so a message of 100 MB does not delay heartbeats.
void ReceiveBuffer::reallocate(std::size_t capacity) {
    auto* const memory = static_cast<std::uint8_t*>(std::realloc(memory_.get(), capacity));
    if (memory == nullptr) throw std::bad_alloc{};
    static_cast<void>(memory_.release());
    memory_.reset(memory);
    capacity_ = capacity;
}

std::span<std::uint8_t> ReceiveBuffer::room() {
    if (const auto more = growth(); more != 0) reallocate(capacity_ + more);
    return {memory_.get() + size_, std::min(capacity_ - size_, largest_read)};
}

std::span<char> ReceiveBuffer::room_as_text() {
    const auto space = room();
    return {reinterpret_cast<char*>(space.data()), space.size()};
}

void ReceiveBuffer::grew(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= capacity_ - size_);
    size_ += bytes;
}

Bytes ReceiveBuffer::take(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= size_);
    if (bytes > first_capacity) large_ = bytes + bytes / 8;  // headroom for a slightly larger block
    if (bytes < capacity_ / 2) {
        auto message = Bytes::copy_of(span().first(bytes));
        drop(bytes);
        if (size_ == 0 && capacity_ > first_capacity) {
            memory_ = nullptr;
            capacity_ = 0;
        }
        return message;
    }
    const std::shared_ptr<std::uint8_t[]> handed_over{std::move(memory_)};
    const auto left = size_ - bytes;
    size_ = 0;
    capacity_ = 0;
    memory_ = nullptr;
    if (left != 0) {
        reallocate(std::max(first_capacity, left));
        std::memcpy(memory_.get(), handed_over.get() + bytes, left);
        size_ = left;
    }
    return {handed_over, ByteSpan{handed_over.get(), bytes}};
}

void ReceiveBuffer::drop(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= size_);
    size_ -= bytes;
    if (size_ != 0) std::memmove(memory_.get(), memory_.get() + bytes, size_);
}

}  // namespace conductor::transport
