// The frames of a JSON-RPC 2.0 client. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::json {

/// As Go's client, it leaves out `params` that are empty or `[]`.
[[nodiscard]] inline std::string rpc_request(std::uint64_t id, std::string_view method,
                                             std::string_view params) {
    Object request;
    request.add("jsonrpc", "2.0").add("id", id).add("method", method);
    if (!params.empty() && params != "[]") request.raw("params", params);
    return request.text();
}

struct RpcResponse {
    /// Takes one pass, because the result can be a whole block. As in Go, a key may have any case.
    explicit RpcResponse(const View& frame) {
        for (const auto& [key, member] : frame.members()) {
            const auto name = text::lower(key);
            if (name == "id") id = member;
            if (name == "result") result = member;
            if (name == "error") error = member;
        }
    }

    View id, result, error;
};

}  // namespace conductor::json
