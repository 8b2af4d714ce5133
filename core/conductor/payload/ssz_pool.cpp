#include "core/conductor/payload/ssz_pool.hpp"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

namespace conductor::payload {

// Shared by the pool and by all buffers in use.
struct SszPool::FreeList {
    explicit FreeList(Limits allowed) : limits{allowed} { idle.reserve(limits.idle_buffers); }

    Buffer take(std::size_t bytes) {
        const std::scoped_lock lock{mutex};
        auto best = idle.end();
        for (auto it = idle.begin(); it != idle.end(); ++it) {
            if (it->capacity >= bytes && (best == idle.end() || it->capacity < best->capacity)) best = it;
        }
        if (best == idle.end()) return {};
        auto buffer = std::move(*best);
        idle.erase(best);
        held -= buffer.capacity;
        return buffer;
    }

    // A buffer that is not kept is freed with the parameter, after the lock is released.
    void put(Buffer buffer) {
        const std::scoped_lock lock{mutex};
        if (idle.size() >= limits.idle_buffers || buffer.capacity > limits.idle_bytes - held) return;
        held += buffer.capacity;
        idle.push_back(std::move(buffer));
    }

    const Limits limits;
    mutable std::mutex mutex;
    std::vector<Buffer> idle;
    std::size_t held{0};
};

SszPool::SszPool() : SszPool(Limits{}) {}
SszPool::SszPool(Limits limits) : free_list_{std::make_shared<FreeList>(limits)} {}

std::shared_ptr<SszPool::Buffer> SszPool::take(std::size_t bytes) {
    auto buffer = free_list_->take(bytes);
    if (!buffer.bytes) {
        // Whole mebibytes, so that blocks of similar size share buffers.
        constexpr std::size_t grain = 1U << 20U;
        buffer.capacity = (bytes + grain - 1) / grain * grain;
        buffer.bytes = std::make_unique_for_overwrite<std::uint8_t[]>(buffer.capacity);
    }
    const auto give_back = [free_list = free_list_](Buffer* lent) {
        free_list->put(std::move(*lent));
        delete lent;
    };
    return {new Buffer{std::move(buffer)}, give_back};
}

std::size_t SszPool::idle_buffers() const {
    const std::scoped_lock lock{free_list_->mutex};
    return free_list_->idle.size();
}

std::size_t SszPool::idle_bytes() const {
    const std::scoped_lock lock{free_list_->mutex};
    return free_list_->held;
}

}  // namespace conductor::payload
