#include "core/lib/base/json_buffer.hpp"

#include <algorithm>
#include <cstring>

#include "core/lib/base/check.hpp"

namespace conductor {

JsonBuffer::JsonBuffer(std::string_view text) {
    append(text);
}

void JsonBuffer::reserve(std::size_t bytes) {
    if (bytes <= capacity_) return;
    auto larger = std::make_unique_for_overwrite<char[]>(bytes + slack);
    if (size_ > 0) std::memcpy(larger.get(), memory_.get(), size_);
    memory_ = std::move(larger);
    capacity_ = bytes;
    end_text();
}

std::span<char> JsonBuffer::free_space() noexcept {
    if (!memory_) return {};
    return {memory_.get() + size_, capacity_ - size_};
}

void JsonBuffer::grew(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= capacity_ - size_);
    size_ += bytes;
    if (memory_) end_text();
}

void JsonBuffer::append(std::string_view text) {
    if (text.empty()) return;
    if (text.size() > capacity_ - size_) reserve(std::max(size_ + text.size(), 2 * capacity_));
    std::memcpy(memory_.get() + size_, text.data(), text.size());
    grew(text.size());
}

void JsonBuffer::clear() noexcept {
    size_ = 0;
    if (memory_) end_text();
}

std::string_view JsonBuffer::text() const noexcept {
    return memory_ ? std::string_view{memory_.get(), size_} : std::string_view{};
}

// The scanners read past the end. Their result must not depend on the remains of an earlier, longer text.
void JsonBuffer::end_text() noexcept {
    std::memset(memory_.get() + size_, 0, slack);
}

}  // namespace conductor
