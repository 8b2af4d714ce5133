// Parses JSON-RPC 2.0 requests and writes responses as go-ethereum's server does (docs/design/rpc.md#json-rpc).
// Parsed values point into the request body; only method names are copied. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::rpc {

/// An `error` member. `data` is JSON text, only from upstream errors.
struct RpcError {
    int code{0};
    std::string message;
    std::string data;
    bool call_lost{false};  ///< a proxied call got no response; not sent to the client
    friend bool operator==(const RpcError&, const RpcError&) = default;
};

namespace code {
constexpr int parse_error = -32700;
constexpr int invalid_request = -32600;
constexpr int method_not_found = -32601;
constexpr int invalid_params = -32602;
constexpr int internal = -32603;
constexpr int denied = -32001;
constexpr int timeout = -32002;
constexpr int too_large = -32003;
constexpr int application = -32000;
}  // namespace code

/// One request, valid or not.
struct Message {
    static constexpr std::size_t max_id = 4096;  ///< a response repeats the id, up to six times as long
    bool version_ok{false};
    std::optional<std::string_view> id;  ///< as written; `null` is an id
    std::string method;
    std::optional<json::RawValue> params;
    bool has_outcome{false};  ///< a `result` or an `error`

    [[nodiscard]] bool has_valid_id() const noexcept {
        return id && id->size() <= max_id && !id->starts_with('{') && !id->starts_with('[');
    }
    [[nodiscard]] std::string_view response_id() const noexcept { return has_valid_id() ? *id : "null"; }
    [[nodiscard]] bool is_call() const noexcept { return version_ok && has_valid_id() && !method.empty(); }
    [[nodiscard]] bool is_notification() const noexcept { return version_ok && !id && !method.empty(); }
    [[nodiscard]] bool is_response() const noexcept {
        return version_ok && has_valid_id() && method.empty() && !params && has_outcome;
    }
};

/// Never fails. A value that is not an object yields a message without an id.
[[nodiscard]] Message read_message(const json::RawValue& value);

/// A response object without a final newline. `id` is the request's id as written, or `null`.
[[nodiscard]] std::string result_text(std::string_view id, std::string_view result);
[[nodiscard]] std::string error_text(std::string_view id, const RpcError& error);
/// Returns a `result` for result_text() that adds the member `warning` to the response. Clients ignore unknown
/// members, so the result itself stays compatible.
[[nodiscard]] std::string with_warning(std::string_view result, std::string_view warning);

}  // namespace conductor::rpc
