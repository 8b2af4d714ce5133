// Parses arbitrary bytes as an HTTP request and as a response. The end of the head and the chunked body must
// not depend on how the input is split.
#include <algorithm>
#include <string>

#include "core/lib/base/check.hpp"
#include "core/lib/http/answer.hpp"
#include "core/lib/http/cors.hpp"
#include "core/lib/http/message.hpp"
#include "core/lib/http/request_head.hpp"
#include "core/lib/http/url_path.hpp"

using namespace conductor;

namespace {

struct Body {
    std::string bytes;
    http::Progress status;
    friend bool operator==(const Body&, const Body&) = default;
};

Body unchunked(std::string_view bytes, std::size_t step) {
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
    return {body, parser.progress()};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string bytes{data, data + size};
    (void)http::ResponseReader{1000}.take("HTTP/1.1 200 " + bytes);
    const auto length = http::head_length(bytes, 0);
    CONDUCTOR_CHECK(length <= bytes.size());
    for (std::size_t seen : {size / 3, size / 2})
        if (http::head_length(std::string_view{bytes}.substr(0, seen), 0) == 0)
            CONDUCTOR_CHECK(http::head_length(bytes, seen) == length);
    if (length == 0) return 0;
    http::RequestParser parser;
    const auto head = http::parse_head(parser, std::string_view{bytes}.substr(0, length));
    if (!head) {
        CONDUCTOR_CHECK(head.error().response.starts_with("HTTP/1.1 "));
        return 0;
    }
    CONDUCTOR_CHECK(head->star || head->path.starts_with('/') || !head->path.empty());
    const auto clean = http::clean_path(head->escaped_path);
    CONDUCTOR_CHECK(http::clean_path(clean) == clean);
    CONDUCTOR_CHECK(http::percent_encode_unsafe(clean).find('\n') == std::string::npos);
    (void)http::media_type(head->content_type.value_or(""));
    (void)http::preflight_answer(*head);
    const auto rest = std::string_view{bytes}.substr(length);
    CONDUCTOR_CHECK(unchunked(rest, 1) == unchunked(rest, rest.size() + 1));
    return 0;
}
