// A connection's share of the server's memory and side threads: it waits for them, and gives way to others
// (docs/design/load.md#memory).
#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/lib/http/connection.hpp"
#include "core/lib/http/side_thread.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::http {

namespace asio = boost::asio;

namespace {

constexpr std::size_t free_request_bytes = std::size_t{16} << 10U;
constexpr Duration shortest_pause = std::chrono::milliseconds{2};
constexpr Duration longest_pause = std::chrono::milliseconds{200};

}  // namespace

// Each of two side threads can keep one body of the largest size, and a third one must still fit.
Port::Port(HttpHandler& request_handler, ServerObserver& server_observer, HttpServerOptions server_options)
    : handler{request_handler},
      observer{server_observer},
      options{std::move(server_options)},
      heads{std::make_shared<MemoryBudget>(options.head_total, free_request_bytes)},
      bodies{std::make_shared<MemoryBudget>(3 * options.largest_body, free_request_bytes)},
      lane_bodies{std::make_shared<MemoryBudget>(2 * options.largest_body, free_request_bytes)},
      answers{options.answers ? options.answers : make_answer_budget()} {}

std::function<void()> HttpConnection::give_way(const char* buffers) {
    return [this, buffers] {
        evicted_ = true;
        asio::post(executor_, [weak = weak_from_this(), buffers] {
            const auto self = weak.lock();
            if (!self || !self->stream_.socket().is_open()) return;
            self->log_no_room(buffers);
            self->pause_.cancel();
            boost::system::error_code ignored;
            self->stream_.socket().cancel(ignored);
        });
    };
}

void HttpConnection::log_no_room(const char* buffers) {
    port_.memory_lines.warn(
        "too many requests in progress, one was ended",
        {{"server", options_.name}, {"full", buffers}, {"conn", peer_}, {"event", "request_shed"}});
}

// A client that is refused at once sends its request again, which costs more than to let it wait.
asio::awaitable<bool> HttpConnection::back_off(Instant began) {
    const auto waited = now() - began;
    if (waited >= options_.room_timeout || evicted_) co_return false;
    pause_.expires_after(std::clamp(waited / 2, shortest_pause, longest_pause));
    co_await pause_.async_wait(asio::as_tuple(asio::use_awaitable));
    co_return !evicted_;
}

asio::awaitable<bool> HttpConnection::wait_for_memory(MemoryClaim& claim, std::size_t bytes,
                                                      std::size_t wanted) {
    const auto began = now();
    while (!claim.resize(bytes, wanted, now())) {
        if (co_await back_off(began)) continue;
        if (!evicted_) log_no_room(&claim == &head_memory_ ? "heads" : "bodies");
        co_return false;
    }
    co_return true;
}

bool HttpConnection::begin_work() {
    working_ = head_memory_.pin() && body_memory_.pin() && answer_memory_.pin();
    return working_;
}

void HttpConnection::end_work() {
    working_ = false;
    const auto time = now();
    for (auto* claim : {&head_memory_, &body_memory_, &answer_memory_}) claim->unpin(time);
}

bool HttpConnection::hold_answer(std::size_t bytes) {
    return !evicted_ && answer_memory_.resize(bytes, bytes, now());
}

asio::awaitable<bool> HttpConnection::run_aside(SideThread& thread, std::size_t bytes,
                                                asio::awaitable<void> work) {
    const auto began = now();
    while (!co_await thread.try_run(bytes, work)) {
        end_work();  // a request that only waits must not keep memory from a commit
        do {
            if (co_await back_off(began)) continue;
            if (!evicted_) log_no_room("threads");
            co_return false;
        } while (!thread.has_room(bytes));
        if (!begin_work()) co_return false;
    }
    co_return true;
}

}  // namespace conductor::http
