// The head of one HTTP request, read from the bytes of a whole header block. Refusals are answers of Go's
// server, byte for byte. Pure apart from Beast's parser; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.hpp"
#include "core/http/message.hpp"
#include "core/http/parser.hpp"

namespace conductor::http {

/// What is wrong, and the whole answer, after which the connection ends.
struct HeadRefusal {
    std::string answer;
};

/// `block` is exactly one head. If the body is chunked, `parser` reads it afterwards.
[[nodiscard]] Result<RequestHead, HeadRefusal> parse_head(RequestParser& parser, std::string_view block);

[[nodiscard]] HeadRefusal bad_request(std::string_view why = {});
[[nodiscard]] HeadRefusal head_too_large();

}  // namespace conductor::http
