#include "core/lib/http/request_head.hpp"

#include <algorithm>

#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace {

// By default the body repeats the status.
HeadRefusal refusal(const std::string& status, const std::string& body = {}) {
    return {"HTTP/1.1 " + status + "\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" +
            (body.empty() ? status : body)};
}

// Like Go, the server checks only the characters of the Host field, not its structure.
bool is_host_character(char c) {
    return text::is_digit(c) || text::is_letter(c) ||
           std::string_view{"!$%&()*+,-.:;=[]'_~"}.find(c) != std::string_view::npos;
}

// True if the request line ends in an unsupported version such as `HTTP/2.0`.
bool names_other_version(std::string_view block) {
    const auto line = block.substr(0, block.find("\r\n"));
    const auto version = line.substr(line.rfind(' ') + 1);
    return line.find('\n') == std::string_view::npos && version.size() == 8 && version.starts_with("HTTP/") &&
           !version.starts_with("HTTP/1.");
}

// Accepts `/a?b`, `http://host/a?b` and `*`. A `#` is an ordinary character in a request target.
bool take_target(RequestHead& head, std::string_view target) {
    if (target == "*") {
        head.star = true;
        return true;
    }
    if (!target.starts_with('/')) {
        const auto scheme = target.find("://");
        if (scheme == std::string_view::npos) return false;
        const auto authority_end = target.find_first_of("/?", scheme + 3);
        target = authority_end == std::string_view::npos ? std::string_view{} : target.substr(authority_end);
    }
    const auto question = target.find('?');
    head.escaped_path = target.substr(0, question);
    if (question != std::string_view::npos) head.query = target.substr(question + 1);
    auto path = text::percent_decode(head.escaped_path);
    if (!path) return false;
    head.path = std::move(*path);
    if (head.path.empty()) head.path = "/";
    if (head.escaped_path.empty()) head.escaped_path = "/";
    return true;
}

}  // namespace

HeadRefusal bad_request(std::string_view why) {
    return refusal(why.empty() ? "400 Bad Request" : "400 Bad Request: " + std::string{why});
}

HeadRefusal head_too_large() {
    return refusal("431 Request Header Fields Too Large");
}

Result<RequestHead, HeadRefusal> parse_head(RequestParser& parser, std::string_view block) {
    auto parsed = parser.take_head(block);
    if (!parsed && names_other_version(block))
        return refusal("505 HTTP Version Not Supported: unsupported protocol version");
    RequestHead head;
    if (!parsed || !take_target(head, parsed->target)) return bad_request();
    head.method = std::move(parsed->method);
    head.minor = parsed->minor;
    head.keep_alive = parsed->keep_alive;
    head.content_length = parsed->content_length;

    auto& fields = parsed->fields;
    const auto& host = fields["host"];
    if (host.count > 1) return bad_request();
    if (host.count == 0 && head.minor == 1) return bad_request("missing required Host header");
    if (!std::ranges::all_of(host.value, is_host_character)) return bad_request("malformed Host header");
    if (fields.contains("content-type")) head.content_type = fields["content-type"].value;
    if (fields.contains("origin")) head.origin = fields["origin"].value;
    head.cors_method = fields["access-control-request-method"].value;
    head.cors_headers = fields["access-control-request-headers"].value;
    head.accept_encoding = fields["accept-encoding"].value;
    head.authorization = fields["authorization"].value;
    if (head.minor == 0) return head;  // the remaining fields do not exist in HTTP/1.0

    const auto& encoding = fields["transfer-encoding"];
    head.chunked = encoding.count > 0;
    if (head.chunked && (encoding.count > 1 || text::lower(encoding.value) != "chunked"))
        return refusal("501 Not Implemented", "Unsupported transfer encoding");
    const auto expectation = text::lower(fields["expect"].value);
    head.expects_continue = expectation == "100-continue";
    head.expects_unknown = !head.expects_continue && !expectation.empty();
    return head;
}

}  // namespace conductor::http
