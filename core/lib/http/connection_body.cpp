// Reads request bodies. A body with a length goes from the socket straight into the buffer in which it is
// parsed, 1 MiB at a time. Memory grows with the received bytes, not with the declared length.
#include <algorithm>
#include <boost/asio/error.hpp>

#include "core/lib/http/connection.hpp"

namespace conductor::http {

namespace asio = boost::asio;

namespace {

constexpr std::size_t read_step = std::size_t{1} << 20U;
constexpr std::size_t first_reserve = std::size_t{16} << 10U;
// In the lane most payloads fit without a second allocation.
constexpr std::size_t first_lane_reserve = std::size_t{4} << 20U;
constexpr std::size_t growth = 4;
constexpr std::size_t chunk_step = std::size_t{16} << 10U;
// As in Go, an unwanted body up to this size is read and discarded to keep the connection open.
constexpr std::size_t discard_limit = std::size_t{256} * 1024;

BodyEnd end_of(const boost::system::error_code& error) {
    return error == asio::error::timed_out ? BodyEnd::timed_out : BodyEnd::cut_off;
}

}  // namespace

asio::awaitable<BodyEnd> HttpConnection::read_body(const RequestHead& head, Body& body, std::size_t limit) {
    if (!head.has_body()) co_return BodyEnd::complete;
    if (head.expects_continue) {
        std::string interim{"HTTP/1.1 100 Continue\r\n\r\n"};
        if (!co_await write_text(std::move(interim))) co_return BodyEnd::cut_off;
    }
    if (head.chunked) co_return co_await read_chunked(body, limit);
    const auto length = std::min<std::uint64_t>(head.content_length, limit);
    const auto end = co_await read_sized(body, length);
    if (end == BodyEnd::complete && length < head.content_length) co_return BodyEnd::over_limit;
    co_return end;
}

asio::awaitable<BodyEnd> HttpConnection::read_sized(Body& body, std::size_t length) {
    auto& buffer = body.buffer();
    const auto early = std::string_view{input_}.substr(0, length);
    const auto first = std::clamp(in_lane_ ? first_lane_reserve : first_reserve, early.size(), length);
    if (!co_await wait_for_memory(body_memory_, first, length)) co_return BodyEnd::no_room;
    buffer.reserve(first);
    buffer.append(early);
    input_.erase(0, early.size());

    while (buffer.size() < length) {
        if (buffer.free_space().empty()) {
            const auto larger = std::min(length, growth * buffer.capacity());
            if (!co_await wait_for_memory(body_memory_, larger, length)) co_return BodyEnd::no_room;
            buffer.reserve(larger);
        }
        auto space = buffer.free_space();
        space = space.first(std::min({space.size(), length - buffer.size(), read_step}));
        const auto got = co_await read_some(space);
        if (!got) co_return end_of(got.error());
        buffer.grew(*got);
    }
    co_return BodyEnd::complete;
}

asio::awaitable<BodyEnd> HttpConnection::read_chunked(Body& body, std::size_t limit) {
    auto& buffer = body.buffer();
    for (std::string_view rest{input_};;) {
        const auto piece = parser_->take_body(rest);
        const bool over = piece.size() > limit - buffer.size();
        const auto wanted = piece.substr(0, limit - buffer.size());
        const auto needed = buffer.size() + wanted.size();
        if (needed > buffer.capacity()) {
            const auto larger = std::min(limit, std::max(needed, 2 * buffer.capacity()));
            if (!co_await wait_for_memory(body_memory_, larger, larger)) co_return BodyEnd::no_room;
            buffer.reserve(larger);
        }
        buffer.append(wanted);
        if (over) co_return BodyEnd::over_limit;
        if (!piece.empty()) continue;

        input_.erase(0, input_.size() - rest.size());
        if (parser_->progress() == Progress::done) co_return BodyEnd::complete;
        if (parser_->progress() != Progress::more) co_return BodyEnd::malformed;
        const auto got = co_await read_more(in_lane_ ? 4 * chunk_step : chunk_step);
        if (!got) co_return end_of(got.error());
        rest = input_;
    }
}

asio::awaitable<bool> HttpConnection::discard_body(const RequestHead& head) {
    if (!head.has_body()) co_return true;
    // A client that expects `100 Continue` may or may not send its body, so the next request cannot be found.
    if (head.expects_continue || head.content_length > discard_limit) co_return false;
    Body unused;
    const auto end = co_await read_body(head, unused, discard_limit);
    body_memory_.release();
    co_return end == BodyEnd::complete;
}

}  // namespace conductor::http
