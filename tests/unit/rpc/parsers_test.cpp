// The parsers and helpers of the HTTP and RPC servers, without sockets.
#include <catch2/catch.hpp>

#include "core/conductor/rpc/jsonrpc_frame.hpp"
#include "core/conductor/rpc/params.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/percent.hpp"
#include "core/lib/http/body_pool.hpp"
#include "core/lib/http/message.hpp"
#include "core/lib/http/request_head.hpp"
#include "core/lib/http/url_path.hpp"

using namespace conductor;
using namespace conductor::rpc;

namespace {

struct Unchunked {
    std::string body;
    std::string rest;
    http::Progress status;
};

// Passes `step` bytes at a time to the parser.
Unchunked unchunk(std::string_view bytes, std::size_t step) {
    http::RequestParser parser;
    (void)parser.take_head("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
    std::string body;
    std::size_t used = 0;
    for (std::size_t received = 0; received < bytes.size() && parser.progress() == http::Progress::more;) {
        received = std::min(received + step, bytes.size());
        auto input = bytes.substr(used, received - used);
        for (auto piece = parser.take_body(input); !piece.empty(); piece = parser.take_body(input))
            body += piece;
        used = received - input.size();
    }
    return {body, std::string{bytes.substr(used)}, parser.progress()};
}

}  // namespace

TEST_CASE("a chunked body is decoded however the input is split", "[rpc][chunked]") {
    const auto step = GENERATE(1U, 2U, 3U, 7U, 1000U);
    const auto out = unchunk("3\r\nabc\r\nA;x=\"y\"\r\n0123456789\r\n0\r\nTrailer: t\r\n\r\nnext", step);
    CHECK(out.status == http::Progress::done);
    CHECK(out.body == "abc0123456789");
    CHECK(out.rest == "next");
    CHECK(unchunk("0\r\n\r\n", step).status == http::Progress::done);
    CHECK(unchunk("0\r\nEndless: " + std::string(5000, 'x'), step).status == http::Progress::malformed);
    std::string trailers;
    for (int i = 0; i < 1000; ++i) trailers += "A: b\r\n";
    CHECK(unchunk("0\r\n" + trailers + "\r\n", step).status == http::Progress::malformed);
}

TEST_CASE("malformed chunk framing is rejected", "[rpc][chunked]") {
    const auto bytes = GENERATE(as<std::string>{}, "\r\n", "g\r\n", "1\nx", "1\r\nxy\r\n", "1\r\nx\n",
                                "11111111111111111\r\n", "1;" + std::string(5000, 'x') + "\r\n");
    INFO(bytes.substr(0, 30));
    CHECK(unchunk(bytes + "0\r\n\r\n", 1000).status == http::Progress::malformed);
}

TEST_CASE("a chunked body with far more framing than data is rejected", "[rpc][chunked]") {
    std::string bytes;
    for (int i = 0; i < 100; ++i) bytes += "1;" + std::string(3000, 'x') + "\r\nx\r\n";
    CHECK(unchunk(bytes, 4096).status == http::Progress::malformed);
}

TEST_CASE("paths are normalized and percent-coded as in Go", "[rpc][paths]") {
    CHECK(http::clean_path("/") == "/");
    CHECK(http::clean_path("//") == "/");
    CHECK(http::clean_path("/a/./b/../c") == "/a/c");
    CHECK(http::clean_path("/a/") == "/a/");
    CHECK(http::clean_path("/../..") == "/");
    CHECK(http::clean_path("") == "/");
    CHECK(text::percent_decode("/%41%2f") == "/A/");
    CHECK_FALSE(text::percent_decode("/%4"));
    CHECK_FALSE(text::percent_decode("/%zz"));
    CHECK(http::percent_encode_unsafe("/a b\x80") == "/a%20b%80");
}

TEST_CASE("a media type is read without its case and its parameters", "[rpc][media_type]") {
    CHECK(http::media_type("Application/JSON") == "application/json");
    CHECK(http::media_type(" application/json ; charset=utf-8;") == "application/json");
    CHECK(http::media_type("a/b; x=\"q;\\\"r\"") == "a/b");
    CHECK(http::media_type("").empty());
}

TEST_CASE("strings are printed as by Go's encoder", "[rpc][json_text]") {
    CHECK(json::quote("a\"\\\n\x01<>&") == R"("a\"\\\n\u0001\u003c\u003e\u0026")");
    CHECK(json::quote("\xff\xc0\x80") == R"("\ufffd\ufffd\ufffd")");
    CHECK(json::quote("\xed\xa0\x80") == R"("\ufffd\ufffd\ufffd")");
    CHECK(json::quote("\xe2\x80\xa8\xe2\x82\xac") == "\"\\u2028\xe2\x82\xac\"");
    CHECK(result_text("\"<\xff\xe2\x80\xa9\"", "1") ==
          "{\"jsonrpc\":\"2.0\",\"id\":\"\\u003c\xff\\u2029\",\"result\":1}");
}

TEST_CASE("dates are those of RFC 7231", "[rpc][http_message]") {
    CHECK(http::http_date(784111777) == "Sun, 06 Nov 1994 08:49:37 GMT");
    CHECK(http::http_date(0) == "Thu, 01 Jan 1970 00:00:00 GMT");
}

TEST_CASE("members of a frame match in any case, and the last one wins", "[rpc][jsonrpc]") {
    const auto frame =
        json::first_value(R"({"JSONRPC":"2.0","id":1,"Method":"a_b","method":null,"ID":2,"params":[1]})");
    REQUIRE(frame.has_value());
    const auto message = read_message(*frame);
    CHECK(message.is_call());
    CHECK(message.id == "2");
    CHECK(message.method == "a_b");
}

TEST_CASE("only a message with version 2.0 counts as a response", "[rpc][jsonrpc]") {
    const auto is_response = [](std::string_view text) {
        return read_message(*json::first_value(text)).is_response();
    };
    CHECK(is_response(R"({"jsonrpc":"2.0","id":1,"result":true})"));
    CHECK(is_response(R"({"jsonrpc":"2.0","id":1,"error":{"code":1}})"));
    CHECK_FALSE(is_response(R"({"id":1,"result":true})"));
    CHECK_FALSE(is_response(R"({"jsonrpc":"1.0","id":1,"error":{"code":1}})"));
}

TEST_CASE("uint64 parameters take the whole range and nothing else", "[rpc][params]") {
    const auto value_of = [](std::string_view text) {
        return decode_params<std::uint64_t>(*json::first_value(text));
    };
    CHECK(std::get<0>(*value_of("[18446744073709551615]")) == 18446744073709551615U);
    CHECK(
        value_of("[18446744073709551616]").error().message ==
        "invalid argument 0: json: cannot unmarshal number 18446744073709551616 into Go value of type uint64");
    CHECK(value_of("[-1]").error().message ==
          "invalid argument 0: json: cannot unmarshal number -1 into Go value of type uint64");
    CHECK(std::get<0>(*value_of("[null]")) == 0);
    CHECK_FALSE(std::get<0>(*decode_params<std::optional<bool>>(std::nullopt)).has_value());
}

TEST_CASE("a head ends at its empty line however the input is split", "[rpc][request_head]") {
    const std::string_view whole{"GET / HTTP/1.1\r\nHost: t\r\n\r\nrest"};
    for (std::size_t seen = 0; seen < 27; ++seen)
        for (std::size_t from = 0; from <= seen; ++from)
            CHECK(http::head_length(whole.substr(0, seen), from) == 0);
    for (std::size_t from = 0; from < 27; ++from) CHECK(http::head_length(whole, from) == 27);
}

TEST_CASE("the Host field may have only the characters of names, addresses and ports", "[rpc][request_head]") {
    const auto head = [](const std::string& host) {
        http::RequestParser parser;
        return http::parse_head(parser, "GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
    };
    for (const auto* const good : {"", "seq-1_a.example:8545", "[fe80::1%25eth0]:1", "a,b"})
        CHECK(head(good).has_value());
    for (const auto* const bad : {"a/b", "a b", "a@b", "\xC3\xA9"}) {
        REQUIRE_FALSE(head(bad).has_value());
        CHECK(head(bad).error().response.starts_with("HTTP/1.1 400 Bad Request: malformed Host header\r\n"));
    }
}

TEST_CASE("the buffer of a body is reused when the Bytes made of it have ended", "[rpc][body_pool]") {
    http::BodyPool pool;
    Bytes kept;
    {
        auto body = pool.take();
        body.buffer().reserve(600);
        body.buffer().append(std::string(500, 'x'));
        kept = body.into_bytes();
    }
    CHECK(as_text(kept.span()) == std::string(500, 'x'));
    const auto* const memory = kept.data();
    kept = {};
    auto again = pool.take();
    CHECK(static_cast<const void*>(again.buffer().data()) == memory);  // its pages are still mapped
    CHECK(again.buffer().size() == 0);
}

TEST_CASE("the pool keeps the buffers of two blocks of 10 MB, and no third", "[rpc][body_pool]") {
    constexpr std::size_t as_json = 20'100'000;
    http::BodyPool pool;
    {
        auto bodies = std::to_array({pool.take(), pool.take(), pool.take()});
        for (auto& body : bodies) body.buffer().reserve(as_json);
    }
    auto again = std::to_array({pool.take(), pool.take(), pool.take()});
    CHECK(again[1].buffer().capacity() == as_json);
    CHECK(again[2].buffer().capacity() == 0);
}

TEST_CASE("a few bytes in a large buffer are copied out of it", "[rpc][body_pool]") {
    http::BodyPool pool;
    auto body = pool.take();
    body.buffer().reserve(1U << 20U);
    body.buffer().append("few");
    const auto bytes = body.into_bytes();
    CHECK(bytes.size() == 3);
    CHECK(body.buffer().capacity() == 1U << 20U);
}
