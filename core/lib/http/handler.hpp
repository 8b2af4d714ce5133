// The interface between the HTTP server and its routes. Called concurrently on the threads of the connections.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/lib/base/clock.hpp"
#include "core/lib/http/body_pool.hpp"
#include "core/lib/http/message.hpp"

namespace conductor::http {

/// The handler's decision on a request, made from the head before the body is read.
struct Admission {
    std::optional<HttpResponse> at_once;  ///< if set, this is the response, and the body is discarded
    std::size_t body_limit{0};            ///< otherwise answer() gets at most this many bytes of the body
};

enum class BodyEnd : std::uint8_t {
    complete,
    over_limit,  ///< the body was truncated at the limit
    cut_off,     ///< the client stopped sending in mid-body
    timed_out,   ///< the read timeout ended first
    malformed,   ///< broken chunk framing
    no_room,     ///< the budget of all bodies is used up
};

struct HttpRequest {
    const RequestHead& head;
    Body& body;
    BodyEnd body_end{BodyEnd::complete};
    Instant answer_by;      ///< a later response may be cut off by the write timeout
    std::string_view peer;  ///< `host:port` of the client
};

class HttpHandler {
public:
    virtual ~HttpHandler() = default;
    [[nodiscard]] virtual Admission admit(const RequestHead& head) = 0;
    /// Must return by `answer_by`, or soon after it is cancelled.
    virtual boost::asio::awaitable<HttpResponse> answer(HttpRequest& request) = 0;
};

}  // namespace conductor::http
