// Validates the head of an HTTP request by the rules of Go's server, and builds Go's error responses. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"
#include "core/lib/http/message.hpp"
#include "core/lib/http/parser.hpp"

namespace conductor::http {

/// A complete error response. The server closes the connection after it.
struct HeadRefusal {
    std::string response;
};

/// `block` is exactly one head. If the body is chunked, `parser` reads it afterwards.
[[nodiscard]] Result<RequestHead, HeadRefusal> parse_head(RequestParser& parser, std::string_view block);

[[nodiscard]] HeadRefusal bad_request(std::string_view why = {});
[[nodiscard]] HeadRefusal head_too_large();

}  // namespace conductor::http
