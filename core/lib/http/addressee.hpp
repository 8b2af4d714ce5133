// Names the member that a request is meant for, as the query `conductor-id=ID`. A server with another id
// refuses the request, so a load balancer or a reused address cannot redirect a change. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace conductor::http {

/// The HTTP status of the refusal.
constexpr int misdirected_request = 421;

/// `target` is a path, with or without a query.
[[nodiscard]] std::string with_addressee(std::string target, std::string_view id);
/// False if `query` names no addressee.
[[nodiscard]] bool is_for_another(std::string_view query, std::string_view own_id);

}  // namespace conductor::http
