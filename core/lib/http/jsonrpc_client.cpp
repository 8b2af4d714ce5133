#include "core/lib/http/jsonrpc_client.hpp"

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_rpc.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/url_secrets.hpp"

namespace conductor::http {

namespace {

constexpr std::size_t quoted_body = 256;  // enough to recognise a proxy's page

RpcFailure no_answer(std::string_view problem, std::string_view body) {
    RpcFailure failure;
    failure.kind = RpcFailure::Kind::no_answer;
    failure.message = std::string{problem} + ": " + go_quote(body.substr(0, quoted_body));
    return failure;
}

RpcFailure remote(const json::View& error) {
    RpcFailure failure;
    failure.kind = RpcFailure::Kind::remote;
    failure.code = error["code"].i64().value_or(0);
    failure.message = error["message"].string().value_or("");
    if (const auto data = error["data"]; !data.is_null()) failure.data = data.raw();
    if (failure.message.empty()) failure.message = "json-rpc error " + std::to_string(failure.code);  // as Go
    return failure;
}

// A refusal says what is missing, as text or as a JSON-RPC error.
std::string stated_reason(const Answer& answer) {
    std::string reason{text::trim(answer.body)};
    if (answer.status == 401 || answer.status == 403) {
        if (const auto value = json::first_value(answer.body); value && value->kind == json::Kind::object)
            reason = json::View{*value}["error"]["message"].string().value_or(reason);
        if (reason.empty())
            reason = answer.status == 401 ? "the server needs a credential" : "the server denies access";
    }
    return reason.substr(0, quoted_body);
}

}  // namespace

Result<std::string, RpcFailure> read_rpc_answer(std::string_view body, std::uint64_t id) {
    const auto value = json::first_value(body);
    if (!value || value->kind != json::Kind::object) return no_answer("the response is not JSON-RPC", body);
    const json::RpcResponse response{json::View{*value}};
    if (response.error.is_object()) return remote(response.error);  // its id may be null
    if (!response.error.is_null()) return no_answer("the error in the response is not an object", body);
    if (response.id.raw() != std::to_string(id))
        return no_answer("the response has the id of another call", body);
    if (!response.result.exists()) return no_answer("the response has neither result nor error", body);
    return std::string{response.result.raw()};
}

boost::asio::awaitable<Result<std::string, RpcFailure>> JsonRpcClient::call(RpcCall call) {
    const auto id = next_id_++;
    Call request{call.url, json::rpc_request(id, call.method, call.params)};
    static_cast<CallOptions&>(request) = static_cast<const CallOptions&>(call);

    auto answer = co_await http_.exchange(std::move(request));
    RpcFailure failure;
    if (!answer) {
        failure.cause = answer.error().code;
        failure.message = answer.error().text;
        failure.accepted = answer.error().accepted;
        if (failure.cause == Errc::bad_response) failure.message = without_secrets(failure.message, call.url);
        co_return failure;
    }
    if (answer->status < 200 || answer->status > 299) {
        failure.kind = RpcFailure::Kind::status;
        failure.code = answer->status;
        answer->body = without_secrets(std::move(answer->body), call.url);
        const auto reason = stated_reason(*answer);
        failure.message = "HTTP status " + std::to_string(answer->status) + ": " + reason;
        if (answer->status == 403 && reason == "invalid host specified")
            failure.message += " (add " + call.url.host + " to op-geth's --http.vhosts or --authrpc.vhosts)";
        co_return failure;
    }
    auto result = read_rpc_answer(answer->body, id);
    if (!result) result = read_rpc_answer(without_secrets(answer->body, call.url), id);
    co_return result;
}

}  // namespace conductor::http
