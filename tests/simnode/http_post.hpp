// An HTTP POST with a timeout and the error texts of Go's client. Each call has its own connection, so a peer's
// restart does not fail the next call. Runs on the caller's single-threaded executor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::simnode {

struct Endpoint {
    std::string url;  ///< as it was given, for messages
    boost::asio::ip::tcp::endpoint address;
    std::string target{"/"};
    std::string authorization;  ///< from the URL's user and password, as Go sends them
};
/// `http://[user:password@]127.0.0.1:8547/path`: a literal address or `localhost`, because names would have to
/// be resolved.
[[nodiscard]] Result<Endpoint, ErrorText> parse_endpoint(const std::string& url);

struct HttpReply {
    int status{0};
    std::string body;
};
enum class BodyKind : std::uint8_t { json, bytes };
boost::asio::awaitable<Result<HttpReply, ErrorText>> http_post(Endpoint to, std::string body, Duration limit,
                                                               BodyKind kind = BodyKind::json);

/// The JSON text of a response. A plain string would be ambiguous in a Result with ErrorText.
struct JsonText {
    std::string text;
};

/// A JSON-RPC call as go-ethereum's client writes it. `params` is the text of an array, or empty.
struct RpcCall {
    RpcCall(std::uint64_t number, std::string name, std::string array)
        : id{number}, method{std::move(name)}, params{std::move(array)} {}
    std::uint64_t id{1};
    std::string method;
    std::string params;
};

/// The `result` as JSON text. The error is the server's message or the transport error.
boost::asio::awaitable<Result<JsonText, ErrorText>> rpc_post(Endpoint to, RpcCall call, Duration limit);

}  // namespace conductor::simnode
