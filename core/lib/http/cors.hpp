// CORS: the same response headers as op-conductor, and the rule that limits web pages to read methods
// (docs/design/rpc.md#requests-from-web-pages). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/lib/http/message.hpp"

namespace conductor::http {

/// The response to a preflight request; nothing for any other request.
[[nodiscard]] std::optional<HttpResponse> preflight_answer(const RequestHead& head);
/// Adds the fields that all other responses of the JSON-RPC route have.
void add_cors_fields(HttpResponse& response, const RequestHead& head);
/// True if the request has no Origin, or if `origins` contains its origin or `*`.
[[nodiscard]] bool may_write(const RequestHead& head, const std::vector<std::string>& origins);

}  // namespace conductor::http
