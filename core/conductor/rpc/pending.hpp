// Passes one value from a callback on any thread to a waiting coroutine. If the coroutine was cancelled, a
// later value is dropped.
#pragma once

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <optional>
#include <utility>

namespace conductor::rpc {

template <class T>
class Pending {
public:
    /// `executor` is a strand or one thread, and the one that wait() runs on.
    explicit Pending(const boost::asio::any_io_executor& executor)
        : shared_{std::make_shared<Shared>(executor)} {}

    /// Any thread. Only the first value is kept.
    void give(T answer) const {
        auto arrive = [shared = shared_, answer = std::move(answer)]() mutable {
            if (shared->answer) return;
            shared->answer.emplace(std::move(answer));
            shared->arrived.cancel();
        };
        boost::asio::post(shared_->arrived.get_executor(), std::move(arrive));
    }

    /// Returns nothing if the wait is cancelled. The caller must set a timeout.
    boost::asio::awaitable<std::optional<T>> wait() const {
        const auto shared = shared_;
        if (!shared->answer)
            (void)co_await shared->arrived.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
        co_return std::move(shared->answer);
    }

private:
    struct Shared {
        explicit Shared(const boost::asio::any_io_executor& executor)
            : arrived{executor, boost::asio::steady_timer::time_point::max()} {}
        boost::asio::steady_timer arrived;
        std::optional<T> answer;
    };
    std::shared_ptr<Shared> shared_;
};

}  // namespace conductor::rpc
