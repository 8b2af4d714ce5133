#include "core/lib/http/connection.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>

#include "core/lib/http/request_head.hpp"
#include "core/lib/http/url.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/listener.hpp"

namespace conductor::http {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// A head is in memory as it arrived, and its target twice more after parsing.
constexpr std::size_t head_copies = 3;

HttpResponse no_longer_trusted() {
    return {403, {{"Connection", "close"}}, "the certificate is no longer trusted\n"};
}

HttpResponse expectation_failed() {
    return {417, {{"Connection", "close"}}, {}};
}

}  // namespace

HttpConnection::HttpConnection(tls::Stream stream, Port& port, bool in_lane)
    : stream_{std::move(stream)},
      executor_{stream_.socket().get_executor()},
      watchdog_{executor_},
      pause_{executor_},
      port_{port},
      options_{port.options},
      in_lane_{in_lane},
      active_{now()},
      head_memory_{port.heads, give_way("heads")},
      body_memory_{in_lane ? port.lane_bodies : port.bodies, give_way("bodies")},
      answer_memory_{port.answers, give_way("answers")} {
    error_code gone;
    const auto peer = stream_.socket().remote_endpoint(gone);
    if (gone) return;
    const auto address = unmap_ipv4(peer.address());
    client_.address = address.to_string();
    client_.loopback = address.is_loopback();
    client_.tls = stream_.is_tls();
    peer_ = host_and_port(client_.address, peer.port());
}

std::shared_ptr<HttpConnection> HttpConnection::into_lane(const asio::any_io_executor& executor) {
    auto& socket = stream_.socket();
    error_code error;
    const auto protocol = socket.local_endpoint(error).protocol();
    if (error || closing_) return nullptr;
    const int descriptor = socket.release(error);
    if (error) return nullptr;
    socket = asio::ip::tcp::socket{executor};
    socket.assign(protocol, descriptor, error);
    if (error) {
        ::close(descriptor);
        return nullptr;
    }
    auto moved = std::make_shared<HttpConnection>(std::move(stream_), port_, true);
    stream_ = tls::Stream{asio::ip::tcp::socket{executor_}};  // for handlers that are already posted
    moved->input_ = std::move(input_);
    moved->after_post_ = after_post_;
    moved->committed_ = committed_.load();
    return moved;
}

Occupant HttpConnection::occupant() const noexcept {
    Occupant occupant{active_.load(std::memory_order_relaxed), {}, working_.load(std::memory_order_relaxed)};
    if (const auto at = committed_.load(std::memory_order_relaxed); at != Instant::min())
        occupant.committed = at;
    return occupant;
}

void HttpConnection::close_when_idle() {
    auto close = [self = shared_from_this()] {
        self->closing_ = true;
        if (!self->idle_) return;
        self->expired_ = true;
        error_code ignored;
        self->stream_.socket().cancel(ignored);
    };
    asio::post(executor_, std::move(close));
}

void HttpConnection::drop() {
    evicted_ = true;
    ++*port_.closing;
    auto close = [self = shared_from_this(), closing = port_.closing] {
        error_code ignored;
        self->stream_.socket().close(ignored);
        self->pause_.cancel();
        --*closing;
    };
    asio::post(executor_, std::move(close));
}

// One timer for many operations is cheaper than one for each, because a body takes many reads.
void HttpConnection::set_deadline(Instant when) {
    expired_ = false;
    watchdog_.expires_after(std::max(when - now(), Duration{0}));
    auto expire = [self = weak_from_this(), deadline_id = ++deadline_count_](error_code error) {
        const auto alive = self.lock();
        if (error || !alive || alive->deadline_count_ != deadline_id) return;
        alive->expired_ = true;
        error_code ignored;
        alive->stream_.socket().cancel(ignored);
    };
    watchdog_.async_wait(std::move(expire));
}

asio::awaitable<bool> HttpConnection::run() {
    const auto self = shared_from_this();
    error_code ignored;
    auto next = Next::request;
    if (!in_lane_) {
        stream_.socket().set_option(asio::ip::tcp::no_delay{true}, ignored);
        stream_.socket().set_option(asio::socket_base::keep_alive{true}, ignored);
        next = co_await greet();
    }
    while (next == Next::request && (in_lane_ || !occupant().committed)) {
        next = co_await serve_one();
        parser_.reset();
        if (next != Next::request) input_.clear();
        if (input_.capacity() > 2 * head_step) input_.shrink_to_fit();
        head_memory_.release();
        answer_memory_.release();
        if (evicted_.exchange(false) && next == Next::request) next = Next::linger;
    }
    if (next == Next::linger) co_await linger();
    watchdog_.cancel();
    if (next == Next::request) co_return true;
    stream_.socket().close(ignored);
    co_return false;
}

asio::awaitable<HttpConnection::Next> HttpConnection::serve_one() {
    std::size_t length = 0;
    const auto next = co_await read_head(length);
    if (next != Next::request) co_return next;

    auto head = parse_head(parser_.emplace(), std::string_view{input_}.substr(0, length));
    input_.erase(0, length);
    write_by_ = now() + options_.write_timeout;
    if (!head) {
        set_deadline(write_by_);
        co_await write_text(std::move(head.error().response));
        co_return Next::linger;
    }
    if (!check_certificate()) co_return Next::close;
    head->client = client_;
    after_post_ = head->method == "POST";
    co_return co_await answer(*head);
}

asio::awaitable<HttpConnection::Next> HttpConnection::read_head(std::size_t& length) {
    if (closing_) co_return Next::close;
    if (input_.empty()) {
        idle_ = true;
        active_ = now();
        set_deadline(now() + options_.idle_timeout);
        const auto got = co_await read_more(head_step);
        if (!got) co_return Next::close;
    }
    idle_ = false;
    active_ = now();
    set_deadline(now() + options_.read_timeout);

    // Some old clients send an extra line break after a POST.
    for (int spare = 4; after_post_ && spare > 0; --spare) {
        if (input_.empty() && !co_await read_more(head_step)) co_return Next::close;
        if (input_.front() != '\r' && input_.front() != '\n') break;
        input_.erase(0, 1);
    }
    for (std::size_t searched = 0;;) {
        length = head_length(std::string_view{input_}.substr(0, options_.head_limit), searched);
        if (length != 0) co_return Next::request;
        searched = input_.size();
        if (searched > options_.head_limit) {
            co_await write_text(head_too_large().response);
            co_return Next::linger;
        }
        if (const auto bytes = head_copies * (searched + head_step); searched >= head_step)
            if (!co_await wait_for_memory(head_memory_, bytes, bytes)) co_return Next::close;
        const auto got = co_await read_more(head_step);
        if (got) continue;
        // As in Go, only a client that closes in the middle of a head gets a response. A timeout gets none.
        if (got.error() != asio::error::eof || input_.find('\n') == std::string_view::npos)
            co_return Next::close;
        co_await write_text(bad_request().response);
        co_return Next::linger;
    }
}

asio::awaitable<HttpConnection::Next> HttpConnection::answer(const RequestHead& head) {
    if (head.expects_unknown) co_return co_await write(head, expectation_failed(), true);

    auto admission = port_.handler.admit(head);
    if (admission.at_once) {
        const bool reusable = co_await discard_body(head);
        co_return co_await write(head, std::move(*admission.at_once), !reusable);
    }
    auto end = BodyEnd::complete;
    auto response = co_await respond(head, admission.body_limit, end);
    body_memory_.release();
    co_return co_await write(head, std::move(response), end != BodyEnd::complete);
}

asio::awaitable<HttpResponse> HttpConnection::respond(const RequestHead& head, std::size_t limit,
                                                      BodyEnd& end) {
    auto body = in_lane_ ? port_.lane_buffers.take() : Body{};
    end = co_await read_body(head, body, limit);
    // A client can hold its body back until its certificate's authority has been dropped.
    if (!check_certificate()) co_return no_longer_trusted();
    if (evicted_ || end == BodyEnd::no_room || !begin_work()) {
        port_.observer.body_refused(head.content_length, 0);
        co_return overloaded();
    }
    HttpRequest request{head, body, end, write_by_ - options_.answer_reserve, peer_, *this};
    auto response = co_await port_.handler.answer(request);
    end_work();
    if (request.committed) committed_ = now();
    co_return response;
}

asio::awaitable<HttpConnection::Next> HttpConnection::write(const RequestHead& head, HttpResponse response,
                                                            bool close) {
    set_deadline(std::max(write_by_, now() + options_.answer_reserve));
    // Twice, as while it was built: the allocator keeps some of the memory of the earlier copy.
    if (const auto size = 2 * response.body.size(); !answer_memory_.resize(size, size, now())) {
        log_no_room("answers");
        response = overloaded();
        response.body.shrink_to_fit();
    }
    const bool announced = std::ranges::count(response.fields, HeaderField{"Connection", "close"}) > 0;
    close = close || announced || closing_ || evicted_ || !head.keep_alive || response.last;
    // Like Go, send the Connection field only if it differs from the default of the client's HTTP version.
    std::string_view connection;
    if (head.minor == 1 && close && !announced && !peer_ended_) connection = "close";
    if (head.minor == 0 && !close) connection = "keep-alive";
    const auto date = http_date(std::chrono::system_clock::to_time_t(wall_clock()));
    const auto wire = to_wire(std::move(response), head, connection, date);
    const std::array buffers{asio::buffer(wire.head), asio::buffer(wire.body)};
    const auto written = co_await stream_.write(buffers);
    if (!written) co_return Next::close;
    co_return close ? Next::linger : Next::request;
}

asio::awaitable<bool> HttpConnection::write_text(std::string text) {
    const std::array buffers{asio::const_buffer{text.data(), text.size()}};
    const auto written = co_await stream_.write(buffers);
    co_return written.has_value();
}

// Closing a socket with unread input sends a reset, which can destroy the response before the client reads it.
// So shut down only the sending side, and discard input until the client closes or the linger time ends.
asio::awaitable<void> HttpConnection::linger() {
    stream_.shut_down_sending();
    stream_ = tls::Stream{std::move(stream_.socket())};  // what is discarded needs no decryption
    set_deadline(now() + options_.linger);
    constexpr std::size_t max_discarded = 256U << 20U;  // close earlier if the client keeps sending
    for (std::size_t discarded = 0; discarded < max_discarded;) {
        input_.clear();
        const auto got = co_await read_more(4 * head_step);
        if (!got) co_return;
        discarded += *got;
    }
}

asio::awaitable<Result<std::size_t>> HttpConnection::read_some(std::span<char> into) {
    const error_code timed_out{asio::error::timed_out};
    if (expired_ || evicted_) co_return timed_out;
    const auto got = co_await stream_.read_some(into);
    if (got) co_return got;
    if (got.error() == asio::error::eof) peer_ended_ = true;
    co_return expired_ ? timed_out : got.error();
}

asio::awaitable<Result<std::size_t>> HttpConnection::read_more(std::size_t step) {
    const auto filled = input_.size();
    input_.resize(filled + step);
    const auto got = co_await read_some(std::span{input_}.subspan(filled));
    input_.resize(filled + (got ? *got : 0));
    co_return got;
}

}  // namespace conductor::http
