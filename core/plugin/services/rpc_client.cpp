#include "core/plugin/services/rpc_client.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/lib/base/json_rpc.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

constexpr int http_ok = 200;
constexpr std::size_t quoted_body = 256;  // bytes of a bad response: enough to recognise a proxy's error page

std::string error_object(std::string_view message, int http) {
    return json::Object{}.add("code", 0).add("message", sanitize_text(message)).add("http", http).text();
}

RpcReply failed(const HttpError& error) {
    return {static_cast<conductor_status>(error.kind), error_object(error.text, 0)};
}

/// Empty if the response has neither `error` nor `result`.
std::optional<RpcReply> reply_of(const json::RpcResponse& response) {
    if (!response.error.is_null()) return RpcReply{CONDUCTOR_REMOTE_ERROR, std::string{response.error.raw()}};
    if (response.result.exists()) return RpcReply{CONDUCTOR_OK, std::string{response.result.raw()}};
    return std::nullopt;
}

RpcReply bad_response(const std::string& problem, const std::string& body, int http = http_ok) {
    return {CONDUCTOR_REMOTE_ERROR, error_object(problem + ": " + body.substr(0, quoted_body), http)};
}

}  // namespace

SteadyTime exchange_deadline(SteadyTime deadline, SteadyTime now) {
    if (deadline == SteadyTime::max() || deadline <= now) return deadline;
    using std::chrono::nanoseconds;
    const auto margin = std::min<nanoseconds>(std::chrono::milliseconds{50}, (deadline - now) / 10);
    return deadline - margin;
}

RpcReply RpcClient::exchange(HttpCall target, std::string_view body) {
    target.body = body;
    auto reply = http_.post(target);
    if (!reply) return failed(reply.error());
    if (reply->status < 200 || reply->status > 299)
        return bad_response("HTTP status " + std::to_string(reply->status), reply->body, reply->status);
    return {CONDUCTOR_OK, std::move(reply->body)};
}

// The id is not compared. op-conductor does not compare it over HTTP, so a node's proxy that works there must
// work here.
RpcReply RpcClient::json(HttpCall target, std::string_view method, std::string_view params) {
    auto reply = exchange(target, json::rpc_request(next_id_++, method, params));
    if (reply.status < 0) return reply;
    if (auto read = reply_of(json::RpcResponse{json::View::parse(reply.text)})) return std::move(*read);
    return bad_response("the response is not JSON-RPC", reply.text);
}

// Responses may come in any order or be missing. Those with an unknown or repeated id are ignored.
RpcReply RpcClient::batch(HttpCall target, std::span<const conductor_ask> asks, const TakeAnswer& take) {
    if (asks.empty() || asks.size() > CONDUCTOR_RPC_BATCH_MOST)
        return {CONDUCTOR_REFUSED, error_object("a batch holds 1 to 100 calls", 0)};
    const auto first = next_id_.fetch_add(asks.size());
    json::Array body;
    for (std::size_t i = 0; i < asks.size(); ++i)
        body.raw(json::rpc_request(first + i, as_view(asks[i].method), as_view(asks[i].params)));
    auto reply = exchange(target, body.text());
    if (reply.status < 0) return reply;

    const auto responses = json::View::parse(reply.text);
    if (const auto error = reply_of(json::RpcResponse{responses}); error && error->status < 0) return *error;
    if (!responses.is_array()) return bad_response("the response is not a batch", reply.text);
    std::vector<bool> answered(asks.size());
    for (const auto& frame : responses.elements()) {
        const json::RpcResponse response{frame};
        const auto id = response.id.u64().value_or(0);
        const auto answer = reply_of(response);
        if (!answer || id < first || id - first >= asks.size() || answered[id - first]) continue;
        answered[id - first] = true;
        take(id - first, answer->status, answer->text);
    }
    return {CONDUCTOR_OK, {}};
}

RpcReply RpcClient::fetch(HttpCall target, std::string_view path, std::optional<std::string_view> json,
                          std::int32_t& http_status) {
    target.path = path;
    target.json_rpc = false;
    target.body = json.value_or("");
    auto reply = json ? http_.post(target) : http_.get(target);
    if (!reply) return failed(reply.error());
    http_status = reply->status;
    server_free_at = SteadyTime::clock::now() + reply->retry_after;
    return {CONDUCTOR_OK, std::move(reply->body)};
}

}  // namespace conductor::plugin
