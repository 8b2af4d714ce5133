#include "tests/simnode/rpc_port.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/lib/http/cors.hpp"
#include "core/lib/http/gzip.hpp"
#include "core/lib/http/message.hpp"
#include "tests/simnode/timing.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t max_counted = 256;  ///< names of methods that are counted one by one

bool is_json(const std::optional<std::string>& content_type) {
    const auto type = http::media_type(content_type.value_or(""));
    return type == "application/json" || type == "application/json-rpc" || type == "application/jsonrequest";
}

http::HttpResponse json_response(std::string body) {
    http::HttpResponse response;
    response.fields.emplace_back("Content-Type", "application/json");
    response.body = std::move(body);
    return response;
}

std::string id_of(const json::RawValue& frame) {
    const auto message = rpc::read_message(frame);
    return message.has_valid_id() ? std::string{*message.id} : "null";
}

// Waits for `wanted`, but not beyond `until`. Returns false if the wait was cut short.
asio::awaitable<bool> pause(Duration wanted, Instant until) {
    const auto left = until - now();
    asio::steady_timer timer{co_await asio::this_coro::executor,
                             std::max<Duration>(std::min(wanted, left), 0ms)};
    co_await timer.async_wait(asio::use_awaitable);
    co_return wanted <= left;
}

http::HttpResponse faulty_response(const Fault& fault, const json::RawValue& frame) {
    if (fault.kind == Fault::Kind::error)
        return json_response(rpc::error_text(id_of(frame), {fault.code, fault.text, {}}) + "\n");
    auto response = json_response(fault.text);
    response.status = fault.code;
    return response;
}

http::HttpResponse too_late(const json::RawValue& frame) {
    return json_response(rpc::error_text(id_of(frame), {rpc::code::timeout, "request timed out", {}}));
}

}  // namespace

RpcPort::RpcPort(asio::io_context& net, std::uint16_t port, RpcPortTraits traits)
    : net_{net}, released_{net}, port_{port}, traits_{std::move(traits)}, dispatcher_{methods, observer_, {}} {}

Result<void, ErrorText> RpcPort::open() {
    http::HttpServerOptions options;
    options.address = traits_.address;
    options.port = port_;
    options.linger = 50ms;
    options.stop_grace = 20ms;
    auto server = std::make_unique<http::HttpServer>([this] { return asio::make_strand(net_); }, *this,
                                                     observer_, options);
    const auto bound = server->listen();
    if (!bound) return bound.error();
    port_ = *bound;
    server_ = std::move(server);
    return {};
}

asio::awaitable<void> RpcPort::close() {
    const auto server = std::exchange(server_, nullptr);
    if (server) co_await server->stop();
}

void RpcPort::hold_until(Instant end) {
    held_until_ = end;
    released_.expires_after(end - now());  // wakes the waiting calls
}

asio::awaitable<void> RpcPort::transit() {
    if (latency > 0ms) co_await sleep(latency / 2);
    while (now() < held_until_) (void)co_await released_.async_wait(asio::as_tuple(asio::use_awaitable));
}

http::Admission RpcPort::admit(const http::RequestHead& head) {
    http::Admission admission;
    const auto refuse = [&](int status, std::string_view text) {
        admission.at_once = http::text_response(status, text);
        if (traits_.cors) http::add_cors_fields(*admission.at_once, head);
        return admission;
    };
    admission.body_limit = traits_.body_limit;
    if (head.method == "POST" && posts.contains(head.path)) return admission;
    if (traits_.healthz && head.path == "/healthz") {
        admission.at_once = json_response("{\"version\":\"v1.19.0\"}\n");
        return admission;
    }
    if (head.path != "/") {
        admission.at_once = http::text_response(404, "404 page not found");
        return admission;
    }
    if (head.method == "GET" && !head.has_body() && head.query.empty()) {
        admission.at_once.emplace();
        return admission;
    }
    if (head.method == "PUT" || head.method == "DELETE") return refuse(405, "method not allowed");
    if (head.content_length > traits_.body_limit)
        return refuse(413, "content length too large (" + std::to_string(head.content_length) + ">" +
                               std::to_string(traits_.body_limit) + ")");
    if (!is_json(head.content_type))
        return refuse(415, "invalid content type, only application/json is supported");
    return admission;
}

asio::awaitable<http::HttpResponse> RpcPort::answer(http::HttpRequest& request) {
    if (const auto post = posts.find(request.head.path); post != posts.end()) {
        if (request.body_end != http::BodyEnd::complete) co_return http::text_response(400, "incomplete body");
        co_return post->second(request.body.buffer().text());
    }
    co_await transit();
    auto response = co_await answer_rpc(request);
    co_await transit();
    if (traits_.cors) http::add_cors_fields(response, request.head);
    const bool wanted = request.head.accept_encoding.find("gzip") != std::string::npos;
    if (wanted && !response.plain && !response.body.empty()) {
        response.body = http::gzip(response.body);
        response.fields.emplace_back("Content-Encoding", "gzip");
    }
    co_return response;
}

std::vector<std::string> RpcPort::count_calls(const json::RawValue& frame) {
    std::vector<std::string> names;
    if (frame.kind == json::Kind::array) {
        json::ElementCursor elements{frame};
        while (const auto element = elements.next()) names.push_back(rpc::read_message(*element).method);
    } else {
        names.push_back(rpc::read_message(frame).method);
    }
    for (const auto& name : names)
        if (calls_.size() < max_counted || calls_.contains(name)) ++calls_[name];
    return names;
}

asio::awaitable<http::HttpResponse> RpcPort::answer_rpc(http::HttpRequest& request) {
    const auto frame = json::first_value(request.body.buffer().text());
    if (!frame) {
        const bool complete = request.body_end == http::BodyEnd::complete;
        if (frame.error().code == json::ScanErrc::empty && complete) co_return json_response({});
        const bool late = request.body_end == http::BodyEnd::timed_out;
        const auto* const why = late ? "read timeout" : "parse error";
        auto response = json_response(rpc::transport_error(rpc::code::parse_error, why).body);
        response.plain = true;
        co_return response;
    }
    const auto fault = faults.match(count_calls(*frame));
    const bool hangs = fault && fault->kind == Fault::Kind::hang;
    if (fault && !fault->takes_effect) {
        if (!hangs) co_return faulty_response(*fault, *frame);
        if (!co_await pause(fault->delay, request.answer_by)) co_return too_late(*frame);
    }
    const rpc::Caller caller{true, request.answer_by, request.peer};
    auto answer = co_await dispatcher_.dispatch(*frame, caller);
    if (fault && fault->takes_effect) {
        if (!hangs) co_return faulty_response(*fault, *frame);
        if (!co_await pause(fault->delay, request.answer_by)) co_return too_late(*frame);
    }
    auto response = json_response(std::move(answer.body));
    response.plain = answer.from_transport;
    co_return response;
}

}  // namespace conductor::simnode
