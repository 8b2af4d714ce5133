// The interface between the HTTP server and its routes. Called concurrently on the threads of the connections.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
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

class SideThread;

/// What a request may use of the server's memory and threads (docs/design/load.md).
class Resources {
public:
    /// The connection has made an accepted commit, and has a thread that other clients do not use.
    [[nodiscard]] virtual bool in_lane() const noexcept = 0;
    /// Claims `bytes` in all for an answer that is being built. Returns false if there is no room, or if the
    /// server has dropped the connection. Also for the work of run_aside().
    [[nodiscard]] virtual bool hold_answer(std::size_t bytes) = 0;
    /// Waits until `thread` has room, and runs `work` there. Returns false if the work was not run.
    virtual boost::asio::awaitable<bool> run_aside(SideThread& thread, std::size_t bytes,
                                                   boost::asio::awaitable<void> work) = 0;

protected:
    ~Resources() = default;
};

/// The response to a request for which the server has no memory or thread.
[[nodiscard]] inline HttpResponse overloaded() {
    auto response = text_response(503, "too many requests in progress");
    response.last = true;
    return response;
}

struct HttpRequest {
    const RequestHead& head;
    Body& body;
    BodyEnd body_end{BodyEnd::complete};
    Instant answer_by;      ///< a later response may be cut off by the write timeout
    std::string_view peer;  ///< `host:port` of the client
    Resources& resources;
    bool committed{false};  ///< set by the handler: the request was a commit, and it was accepted
};

class HttpHandler {
public:
    virtual ~HttpHandler() = default;
    [[nodiscard]] virtual Admission admit(const RequestHead& head) = 0;
    /// Must return by `answer_by`, or soon after it is cancelled.
    virtual boost::asio::awaitable<HttpResponse> answer(HttpRequest& request) = 0;
};

}  // namespace conductor::http
