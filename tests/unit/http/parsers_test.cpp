// The parsers of the HTTP client: URLs, HTTP responses and JSON-RPC responses.
#include <catch2/catch.hpp>

#include "core/lib/http/answer.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/http/url.hpp"

using conductor::http::read_rpc_answer;
using conductor::http::read_url;
using RpcKind = conductor::http::RpcFailure::Kind;
using conductor::http::Progress;
using conductor::http::ResponseReader;

namespace {

constexpr std::string_view chunked =
    "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    "3;x=y\r\nabc\r\n2\r\nde\r\n0\r\nTrailer: t\r\n\r\n";

Progress read_all(ResponseReader& reader, std::string_view text, std::size_t step) {
    auto progress = Progress::more;
    while (!text.empty() && progress == Progress::more) {
        progress = reader.take(text.substr(0, step));
        text.remove_prefix(std::min(step, text.size()));
    }
    return progress;
}

}  // namespace

TEST_CASE("a response is parsed the same however its bytes are split", "[runtime][http]") {
    const std::size_t step = GENERATE(1U, 2U, 7U, 4096U);
    ResponseReader reader{100};
    CHECK(read_all(reader, chunked, step) == Progress::done);
    CHECK(reader.answer().status == 200);
    CHECK(reader.answer().body == "abcde");
    CHECK(reader.reusable());

    ResponseReader sized{100};
    CHECK(read_all(sized, "HTTP/1.1 500\r\nContent-Length: 4\r\n\r\nbody", step) == Progress::done);
    CHECK(sized.answer().status == 500);
    CHECK(sized.answer().body == "body");
    CHECK(sized.reusable());
}

TEST_CASE("a body without length ends with its connection", "[runtime][http]") {
    ResponseReader reader{100};
    CHECK(reader.take("HTTP/1.0 200 OK\n\nall of it") == Progress::more);
    CHECK(reader.peer_closed() == Progress::done);
    CHECK(reader.answer().body == "all of it");
    CHECK_FALSE(reader.reusable());
}

TEST_CASE("a connection is not reused if the server closes it or sends extra bytes", "[runtime][http]") {
    const std::string_view text =
        GENERATE(as<std::string_view>{}, "HTTP/1.1 200 OK\r\nConnection: Close\r\nContent-Length: 0\r\n\r\n",
                 "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n",
                 "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
                 "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\nHTTP/1.1 200 OK\r\n");
    ResponseReader reader{100};
    CHECK(reader.take(text) == Progress::done);
    CHECK_FALSE(reader.reusable());
}

TEST_CASE("a malformed response is rejected with the reason", "[runtime][http]") {
    const auto [text, why] = GENERATE(table<std::string, std::string>({
        {"SSH-2.0-x\r\n", "malformed HTTP response \"SSH-2.0-x\""},
        {"HTTP/2.0 200 OK\r\n", "malformed HTTP response"},
        {"HTTP/1.1 +20 OK\r\n\r\n", "malformed HTTP response"},
        {"HTTP/1.1 200 OK\r\nno colon\r\n\r\n", "bad field"},
        {"HTTP/1.1 200 OK\r\nContent-Length : 1\r\n\r\n", "bad field"},
        {"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", "bad Content-Length"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n", "multiple Content-Length"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n", "unsupported transfer encoding"},
        {"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n", "unsupported content encoding"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n", "malformed chunked encoding"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0", "malformed chunked encoding"},
        {"HTTP/1.1 101 Switching\r\n\r\n", "unexpected HTTP status"},
        {std::string(65'537, 'a'), "header too long"},
    }));
    ResponseReader reader{100};
    INFO(text.substr(0, 80));
    CHECK(reader.take(text) == Progress::malformed);
    CHECK(reader.error().find(why) != std::string::npos);
}

TEST_CASE("the size limit of a head applies to all its lines together", "[runtime][http]") {
    ResponseReader reader{100};
    auto progress = reader.take("HTTP/1.1 200 OK\r\n");
    for (int line = 0; line < 100 && progress == Progress::more; ++line)
        progress = reader.take("X: " + std::string(1000, 'x') + "\r\n");
    CHECK(progress == Progress::malformed);
}

TEST_CASE("a body beyond its limit is refused as soon as it is known", "[runtime][http]") {
    const std::string_view text =
        GENERATE(as<std::string_view>{}, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n",
                 "HTTP/1.1 200 OK\r\nContent-Length: 18446744073709551615\r\n\r\n",
                 "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n",
                 "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\n",
                 "HTTP/1.1 200 OK\r\n\r\nabcde");
    ResponseReader reader{4};
    CHECK(reader.take(text) == Progress::too_large);

    ResponseReader fits{4};
    CHECK(fits.take("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nabcd") == Progress::done);
}

TEST_CASE("a URL gives its host, port and target", "[runtime][http]") {
    const auto url = read_url("http://node-1:8545/rpc/v1?key=a#part");
    REQUIRE(url.has_value());
    CHECK(url->host == "node-1");
    CHECK(url->port == 8545);
    CHECK(url->target == "/rpc/v1?key=a");
    CHECK(url->place() == "node-1:8545");
}

TEST_CASE("a URL without port and path means port 80 and the root", "[runtime][http]") {
    const auto url = read_url("http://node");
    REQUIRE(url.has_value());
    CHECK(url->place() == "node:80");
    CHECK(url->target == "/");
    CHECK(read_url("http://node?x=1")->target == "/?x=1");
    CHECK(read_url("HTTP://node")->place() == "node:80");
    CHECK(read_tls_url("Https://node")->place() == "node:443");
}

TEST_CASE("an IPv6 host is stored without brackets and with its zone decoded", "[runtime][http]") {
    const auto url = read_url("http://[::1]:8545");
    REQUIRE(url.has_value());
    CHECK(url->host == "::1");
    CHECK(url->place() == "[::1]:8545");
    CHECK(read_url("http://[fe80::1%25eth0]")->host == "fe80::1%eth0");
    CHECK(read_url("http://[fe80::1%eth0]")->host == "fe80::1%eth0");
    CHECK(read_url("http://[fe80::1%25]")->host == "fe80::1%25");
}

TEST_CASE("user and password of a URL become the Authorization field", "[runtime][http]") {
    const auto [text, header] = GENERATE(table<std::string, std::string>({
        {"http://Aladdin:open%20sesame@node:1", "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="},  // RFC 7617 §2
        {"http://a@node:1", "Basic YTo="},
        {"http://a:b@c@node:1", "Basic YTpiQGM="},
        {"http://ab:c:d@node:1", "Basic YWI6Yzpk"},
        {"http://node:1/a%40b", ""},
        {"http://user:pa/ss@node:1", "Basic dXNlcjpwYS9zcw=="},
        {"http://user:pa#ss@node:1", "Basic dXNlcjpwYSNzcw=="},
        {"http://user:p\xc3\xa4ss@node:1", "Basic dXNlcjpww6Rzcw=="},
    }));
    const auto url = read_url(text);
    INFO(text);
    REQUIRE(url.has_value());
    CHECK(url->authorization == header);
    CHECK(url->place() == "node:1");
}

TEST_CASE("an invalid URL is rejected with the reason and without its password", "[runtime][http]") {
    const auto [text, why] = GENERATE(table<std::string, std::string>({
        {"https://node", "https is not supported"},
        {"ws://node", "must begin with http://"},
        {"node:8545", "must begin with http://"},
        {"http://", "host is missing"},
        {"http://:8545", "host is missing"},
        {"http://node:0", "port must be"},
        {"http://node:65536", "port must be"},
        {"http://node:80x", "port must be"},
        {"http://[::1", "without `]`"},
        {"http://[::1]x", "followed by a port"},
        {"http://node/a b", "space"},
        {"http://node/a\r\nHost: x", "control character"},
        {"http://user:secret%@node", "invalid %-escape"},
        {"http://user:secret%1g@node", "invalid %-escape"},
        {"http://user:123/secret@node:8545", "unclear where the host begins"},
        {"http://user:p@secret/x@node:8545", "unclear where the host begins"},
        {"http://node:1/?key=a@secret", "unclear where the host begins"},
        {"http://user:secret@node/\xc3\xa4", "outside ASCII"},
        {"http://user:secret@", "host is missing"},
    }));
    const auto url = read_url(text);
    INFO(text);
    REQUIRE_FALSE(url.has_value());
    CHECK(url.error().text.find(why) != std::string::npos);
    CHECK(url.error().text.find("secret") == std::string::npos);
}

TEST_CASE("a result is returned unchanged", "[runtime][jsonrpc]") {
    const auto [body, result] = GENERATE(table<std::string, std::string>({
        {R"({"jsonrpc":"2.0","id":7,"result":{"a": 1.0}})", R"({"a": 1.0})"},
        {R"({"jsonrpc":"2.0","id":7,"result":null})", "null"},
        {R"({"id":7,"error":null,"result":[]})", "[]"},
    }));
    const auto got = read_rpc_answer(body, 7);
    REQUIRE(got.has_value());
    CHECK(*got == result);
}

TEST_CASE("an error object keeps its code, message and data", "[runtime][jsonrpc]") {
    const auto got = read_rpc_answer(
        R"({"jsonrpc":"2.0","id":null,"error":{"code":-32000,"message":"a \"b\"","data":[1, 2]}})", 7);
    REQUIRE_FALSE(got.has_value());
    CHECK(got.error().kind == RpcKind::remote);
    CHECK(got.error().code == -32000);
    CHECK(got.error().message == "a \"b\"");
    CHECK(got.error().data == "[1, 2]");
    CHECK(read_rpc_answer(R"({"id":7,"error":{"code":503}})", 7).error().message == "json-rpc error 503");
}

TEST_CASE("a body that is not a response to the call is rejected", "[runtime][jsonrpc]") {
    const auto [body, why] = GENERATE(table<std::string, std::string>({
        {"", "not JSON-RPC"},
        {"<html>", "not JSON-RPC"},
        {"[]", "not JSON-RPC"},
        {R"({"jsonrpc":"2.0","id":7)", "not JSON-RPC"},
        {R"({"jsonrpc":"2.0","id":8,"result":1})", "another call"},
        {R"({"jsonrpc":"2.0","id":"7","result":1})", "another call"},
        {R"({"jsonrpc":"2.0","result":1})", "another call"},
        {R"({"jsonrpc":"2.0","id":7})", "neither result nor error"},
        {R"({"jsonrpc":"2.0","id":7,"error":"x","result":1})", "not an object"},
    }));
    INFO(body);
    const auto got = read_rpc_answer(body, 7);
    REQUIRE_FALSE(got.has_value());
    CHECK(got.error().kind == RpcKind::no_answer);
    CHECK(got.error().message.find(why) != std::string::npos);
}
