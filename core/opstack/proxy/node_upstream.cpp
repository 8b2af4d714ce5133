#include "core/opstack/proxy/node_upstream.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/go_text.hpp"
#include "core/lib/http/side_thread.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

RpcError error_of(const http::RpcFailure& failure, const http::Endpoint& node) {
    using Kind = http::RpcFailure::Kind;
    if (failure.kind == Kind::remote)
        return {std::in_range<int>(failure.code) ? static_cast<int>(failure.code) : code::application,
                failure.message, failure.data};
    if (failure.kind == Kind::transport)  // the format of Go's url.Error
        return {code::application, "Post " + go_quote(node.shown()) + ": " + failure.message, {}, true};
    return application_error(failure.message);
}

// Counts a coroutine, also if it is cancelled.
class Counted {
public:
    explicit Counted(std::size_t& count) : count_{++count} {}
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
    ~Counted() { --count_; }

private:
    std::size_t& count_;
};

}  // namespace

// The claim lasts until the caller's thread has the answer.
asio::awaitable<Answer> NodeUpstream::ask(Backend backend, std::string method, std::string params) {
    const auto request_bytes = 4 * params.size();  // the client copies them three times
    http::MemoryClaim memory{answers_};
    bool no_room = false;
    http::RpcCall call{backend == Backend::execution ? nodes_.execution : nodes_.consensus, std::move(method),
                       std::move(params)};
    call.limit = limit;
    call.answer_limit = answer_limit_;
    call.may_hold = [&](std::size_t answer_bytes) {
        const auto bytes = request_bytes + 2 * answer_bytes;
        no_room = !memory.resize(bytes, bytes, now());
        return !no_room;
    };
    // A retry could send a second transaction. The other methods only read, or are idempotent.
    call.repeat = call.method.starts_with("eth_send") ? http::Repeat::never : http::Repeat::once;
    Answer answer{std::string{}};
    if (call.may_hold(0)) co_await http::run_on(executor_, exchange(std::move(call), answer));
    if (no_room) co_return RpcError{code::too_large, "response too large", {}};
    co_return answer;
}

asio::awaitable<void> NodeUpstream::exchange(http::RpcCall call, Answer& answer) {
    const auto began = now();
    while (under_way_ >= max_connections_) {
        if (waiting_ >= max_waiting || now() - began >= limit) {
            answer = application_error("too many proxied calls in progress");
            co_return;
        }
        const Counted waiting{waiting_};
        co_await pause_for(std::clamp<Duration>((now() - began) / 2, std::chrono::milliseconds{2},
                                                std::chrono::milliseconds{200}));
    }
    const Counted under_way{under_way_};
    const http::Endpoint node{call.url, call.trust};
    auto result = co_await client_.call(std::move(call));
    if (result) {
        answer = std::move(*result);
    } else {
        answer = error_of(result.error(), node);
    }
}

}  // namespace conductor::rpc
