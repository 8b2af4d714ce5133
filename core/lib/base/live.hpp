// A value that a reload replaces while other threads use it. A reader keeps the version that it got. Any
// thread.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

namespace conductor {

template <class T>
class Live {
public:
    explicit Live(T value = {}) : current_{std::make_shared<const T>(std::move(value))} {}

    /// Never null. The pointer changes with every set().
    [[nodiscard]] std::shared_ptr<const T> get() const {
        const std::lock_guard lock{mutex_};
        return current_;
    }

    void set(T value) {
        auto next = std::make_shared<const T>(std::move(value));
        const std::lock_guard lock{mutex_};
        current_.swap(next);
    }

private:
    mutable std::mutex mutex_;
    std::shared_ptr<const T> current_;
};

}  // namespace conductor
