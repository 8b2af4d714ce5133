#include "core/lib/http/body_pool.hpp"

#include <mutex>
#include <utility>
#include <vector>

namespace conductor::http {

// A buffer returns on any thread, hence the mutex; it is held for pointer moves.
struct Body::Shared {
    std::mutex mutex;
    std::vector<std::unique_ptr<JsonBuffer>> unused;
    std::size_t unused_bytes{0};

    void give_back(std::unique_ptr<JsonBuffer> buffer) {
        const std::lock_guard lock{mutex};
        if (buffer->capacity() == 0 || unused.size() >= BodyPool::kept_buffers) return;
        if (unused_bytes + buffer->capacity() > BodyPool::kept_bytes) return;
        unused_bytes += buffer->capacity();
        unused.push_back(std::move(buffer));
    }
};

Body::Body() : buffer_{std::make_unique<JsonBuffer>()} {}

Body::Body(std::shared_ptr<Shared> shared, std::unique_ptr<JsonBuffer> buffer) noexcept
    : shared_{std::move(shared)}, buffer_{std::move(buffer)} {}

Body::Body(Body&&) noexcept = default;

Body::~Body() {
    if (shared_ && buffer_) shared_->give_back(std::move(buffer_));
}

Bytes Body::into_bytes() {
    if (buffer_->size() < buffer_->capacity() / 2) {
        auto copy = Bytes::copy_of(buffer_->text());
        buffer_->clear();
        return copy;
    }
    auto back = [shared = shared_](JsonBuffer* used) {
        std::unique_ptr<JsonBuffer> buffer{used};
        if (shared) shared->give_back(std::move(buffer));
    };
    std::shared_ptr<JsonBuffer> owner{std::exchange(buffer_, std::make_unique<JsonBuffer>()).release(), back};
    const auto view = byte_view(owner->text());
    return {std::move(owner), view};
}

BodyPool::BodyPool() : shared_{std::make_shared<Body::Shared>()} {}

Body BodyPool::take() {
    const std::lock_guard lock{shared_->mutex};
    if (shared_->unused.empty()) return {shared_, std::make_unique<JsonBuffer>()};
    auto buffer = std::move(shared_->unused.back());
    shared_->unused.pop_back();
    shared_->unused_bytes -= buffer->capacity();
    buffer->clear();
    return {shared_, std::move(buffer)};
}

}  // namespace conductor::http
