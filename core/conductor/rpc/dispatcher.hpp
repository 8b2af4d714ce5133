// Runs the JSON-RPC calls of one request through the method table and builds the response body. Handles
// batches, notifications and the deadline (docs/design/rpc.md#json-rpc). Any network thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "core/conductor/rpc/methods.hpp"
#include "core/conductor/rpc/observer.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/http/handler.hpp"
#include "core/lib/http/memory_budget.hpp"

namespace conductor::rpc {

inline constexpr std::string_view commit_method{"conductor_commitUnsafePayload"};

struct BatchLimits {
    std::size_t items{10'000};
    std::size_t answer_bytes{http::largest_answer};
    std::size_t params_bytes{SIZE_MAX};  ///< of each call that is not a commit
};

struct RpcResponse {
    std::string body;
    /// An error of the server rather than of a method. As in Go, it has no final newline and is not compressed.
    bool from_transport{false};
    bool committed{false};  ///< the call was a commit, and it was accepted

    void end_line() {
        if (!body.empty() && !from_transport) body += '\n';
    }
};

class Dispatcher {
public:
    /// `methods` and `observer` outlive the dispatcher.
    Dispatcher(const MethodTable& methods, RpcObserver& observer, BatchLimits limits);

    /// The text that `frame` points into must outlive the call. Returns by `caller.answer_by`. The answer to
    /// a batch is charged to `memory` while it grows.
    boost::asio::awaitable<RpcResponse> dispatch(json::RawValue frame, Caller caller,
                                                 http::Resources* memory = nullptr) const;
    /// Reports a finished call to the observer and returns its response object. `answer` fails if the deadline
    /// passed.
    [[nodiscard]] RpcResponse respond(CallRecord record, const Result<Answer>& answer, Instant started) const;

private:
    boost::asio::awaitable<RpcResponse> handle(const Message& message, const Caller& caller) const;
    boost::asio::awaitable<Result<Answer>> call(const Message& message, const Caller& caller,
                                                CallRecord& record) const;
    boost::asio::awaitable<RpcResponse> batch(json::RawValue frame, Caller caller,
                                              http::Resources* memory) const;

    const MethodTable& methods_;
    RpcObserver& observer_;
    BatchLimits limits_;
};

/// An error response with the id `null`, for example for a body that is not JSON or did not arrive.
[[nodiscard]] RpcResponse transport_error(int error_code, std::string message);

}  // namespace conductor::rpc
