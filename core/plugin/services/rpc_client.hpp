// The JSON-RPC 2.0 client of one plugin instance. Each call returns a status and the JSON text of either
// `result` or an error object. It blocks the calling thread, at most until the deadline of `target`. Any
// thread.
#pragma once

#include <conductor/draft/rpc_batch.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/plugin/services/ports.hpp"

namespace conductor::plugin {

/// Enough for a block with 240,000 transaction hashes.
inline constexpr std::size_t rpc_answer_bound = std::size_t{16} << 20U;
/// A block with full transactions can be six times as large in JSON as in binary form.
inline constexpr std::size_t driver_answer_bound = std::size_t{128} << 20U;

struct RpcReply {
    conductor_status status{CONDUCTOR_OK};
    std::string text;  ///< of `result`, or the error object
};

class RpcClient {
public:
    explicit RpcClient(PluginHttp& http) : http_{http} {}

    /// If `params` is empty or `[]`, the request has no `params`.
    RpcReply json(HttpCall target, std::string_view method, std::string_view params);
    /// Sends `asks` as one batch. `take` gets each response with the index of its request. OK means that the
    /// node returned a batch, which may be incomplete.
    using TakeAnswer = std::function<void(std::size_t index, conductor_status, std::string_view text)>;
    RpcReply batch(HttpCall target, std::span<const conductor_ask> asks, const TakeAnswer& take);
    /// A POST if there is `json`, and else a GET. OK for any HTTP status. Else `text` is an error object.
    RpcReply fetch(HttpCall target, std::string_view path, std::optional<std::string_view> json,
                   std::int32_t& http_status);

    /// The time of the last response to fetch(), plus the pause that it has asked for with `Retry-After`.
    std::atomic<SteadyTime> server_free_at{};

private:
    /// The body of a 2xx response, or an error object.
    RpcReply exchange(HttpCall target, std::string_view body);

    PluginHttp& http_;
    std::atomic<std::uint64_t> next_id_{1};
};

/// The deadline of an HTTP request. It is earlier than `deadline` by a tenth of the remaining time, at most 50
/// ms, so that the plugin can still return in time.
[[nodiscard]] SteadyTime exchange_deadline(SteadyTime deadline, SteadyTime now);

}  // namespace conductor::plugin
