#include "core/conductor/rpc/routes.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/http/addressee.hpp"
#include "core/lib/http/cors.hpp"
#include "core/lib/http/gzip.hpp"
#include "core/lib/http/message.hpp"
#include "core/lib/http/url_path.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

constexpr std::string_view binary_path{"/commit-unsafe-payload"};
/// Only a commit needs more.
constexpr std::size_t body_of_any_role = std::size_t{1} << 20U;

bool is_json(const std::optional<std::string>& content_type) {
    const auto type = http::media_type(content_type.value_or(""));
    return type == "application/json" || type == "application/json-rpc" || type == "application/jsonrequest";
}

http::HttpResponse json_response(int status, std::string body) {
    return {status, {{"Content-Type", "application/json"}}, std::move(body)};
}

std::string html_escaped(std::string text) {
    for (const auto& [special, entity] :
         {std::pair{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&#34;"}, {"'", "&#39;"}})
        boost::algorithm::replace_all(text, special, entity);
    return text;
}

// As in Go, a redirect of GET or HEAD is an HTML page with a link.
http::HttpResponse redirect(const http::RequestHead& head, const std::string& path) {
    auto location = http::percent_encode_unsafe(path);
    if (!head.query.empty()) location.append("?").append(head.query);
    http::HttpResponse response;
    response.status = 307;
    response.fields.emplace_back("Location", location);
    if (head.method != "GET" && head.method != "HEAD") return response;
    response.fields.emplace_back("Content-Type", "text/html; charset=utf-8");
    if (head.method == "GET")
        response.body = "<a href=\"" + html_escaped(location) + "\">Temporary Redirect</a>.\n\n";
    return response;
}

// The response to a request whose target is `*`.
http::HttpResponse asterisk_response(const http::RequestHead& head) {
    http::HttpResponse response;
    if (head.method == "OPTIONS") {
        response.plain = true;
        return response;
    }
    response.status = 400;
    if (head.minor == 1) response.fields.emplace_back("Connection", "close");
    return response;
}

// As in Go's gzip handler, any mention of gzip in Accept-Encoding counts, even with q=0.
bool wants_gzip(const http::HttpResponse& response, const http::RequestHead& head) {
    constexpr std::size_t largest_compressed = std::size_t{1} << 20U;  // a large block would take a second
    return !response.plain && response.status != 204 && response.body.size() <= largest_compressed &&
           head.accept_encoding.find("gzip") != std::string::npos;
}

void compress(http::HttpResponse& response) {
    response.body = http::gzip(response.body);
    response.fields.emplace_back("Content-Encoding", "gzip");
}

asio::awaitable<void> compression_of(http::HttpResponse& response) {
    co_return compress(response);
}

// A network thread does only work that takes a fraction of a millisecond, and the fast decoder.
constexpr std::size_t light_bytes = std::size_t{8} << 10U;

bool is_light(std::string_view body) {
    constexpr std::size_t light_batch = 8;
    if (body.size() > light_bytes) return false;
    const auto frame = json::first_value(body);
    if (!frame || frame->kind != json::Kind::array) return true;
    std::size_t items = 0;
    for (json::ElementCursor elements{*frame}; items <= light_batch && elements.next();) ++items;
    return items <= light_batch;
}

// In any order of keys, the method is near one end. A wrong guess only chooses the other side thread.
bool names_commit(std::string_view body) {
    const auto near = std::min(body.size(), light_bytes);
    return body.substr(0, near).find(commit_method) != std::string_view::npos ||
           body.substr(body.size() - near).find(commit_method) != std::string_view::npos;
}

http::Admission at_once(http::HttpResponse response) {
    return {std::move(response)};
}

http::Admission up_to(std::size_t limit) {
    return {std::nullopt, limit};
}

// The probe of go-ethereum's server.
bool is_empty_get(const http::RequestHead& head) {
    return head.method == "GET" && !head.has_body() && head.query.empty();
}

// A trailing slash is allowed.
bool has_path(const http::RequestHead& head, std::string_view path) {
    return head.path.starts_with(path) && (head.path == path || head.path.substr(path.size()) == "/");
}

http::Admission method_not_allowed(const char* allowed) {
    auto response = http::text_response(405, "method not allowed");
    response.fields.emplace_back("Allow", allowed);
    return at_once(std::move(response));
}

}  // namespace

Routes::Routes(Parts parts, RouteOptions options)
    : parts_{parts},
      options_{std::move(options)},
      dispatcher_{parts.methods, parts.observer, options_.batches},
      gate_{{"rpc", options_.tls, options_.auth, options_.callers, /*plain_from_loopback=*/true,
             [this](const http::Refusal& refusal) { parts_.observer.caller_refused(refusal); },
             options_.public_access,
             [this](std::string_view what, const std::string& why, bool for_address) {
                 if (options_.commit_refused && (what == commit_method || what == binary_path))
                     options_.commit_refused(why, for_address);
             }}} {}

bool Routes::takes_traffic() const {
    return (parts_.control.leader_overridden() || parts_.cluster.holds_lease()) &&
           !parts_.control.declines_traffic();
}

http::Admission Routes::admit(const http::RequestHead& head) {
    if (head.star) return at_once(asterisk_response(head));
    if (head.method != "CONNECT") {
        if (auto clean = http::clean_path(head.escaped_path); clean != head.escaped_path)
            return at_once(redirect(head, clean));
    }
    for (const auto* path : {"/healthz", "/livez", "/readyz", "/leaderz"})
        if (has_path(head, path)) return at_once(probe(head));
    if (head.path == "/" && is_empty_get(head)) return admit_rpc(head);
    if (auto refusal = gate_.refuse_plain(head.client)) return at_once(std::move(*refusal));
    if (head.path == binary_path) return admit_binary(head);
    if (head.path == "/") return admit_rpc(head);
    if (options_.status_page && has_path(head, "/status")) {
        if (auto refusal = gate_.pass(head).refuse("/status", auth::Role::monitor))
            return at_once(std::move(*refusal));
        return head.method == "GET" || head.method == "HEAD" ? up_to(0) : method_not_allowed("GET, HEAD");
    }
    return at_once(http::text_response(404, "404 page not found"));
}

http::HttpResponse Routes::probe(const http::RequestHead& head) const {
    if (head.path.starts_with("/healthz"))
        return json_response(200, R"({"version":)" + json::quote(options_.version) + "}\n");
    if (head.path.starts_with("/livez")) return json_response(200, "{\"live\":true}\n");
    if (head.path.starts_with("/leaderz")) {
        const bool leader = takes_traffic();
        return json_response(leader ? 200 : 503, leader ? "{\"leader\":true}\n" : "{\"leader\":false}\n");
    }
    // A parameter and not a path, because it only narrows the same probe.
    auto why = head.query == "caught-up" && options_.not_caught_up ? options_.not_caught_up()
                                                                   : parts_.cluster.not_ready();
    if (parts_.control.stopped()) why = "stopped";
    if (why.empty()) return json_response(200, "{\"ready\":true}\n");
    return json_response(503, R"({"ready":false,"why":)" + json::quote(why) + "}\n");
}

// The checks have Go's order: an empty GET as health check, then method, length and content type.
http::Admission Routes::admit_rpc(const http::RequestHead& head) {
    const auto respond = [&](http::HttpResponse response) {
        http::add_cors_fields(response, head);
        if (wants_gzip(response, head)) compress(response);
        return at_once(std::move(response));
    };
    const auto refuse = [&](int status, std::string_view text) {
        return respond(http::text_response(status, text));
    };
    if (auto preflight = http::preflight_answer(head)) return at_once(std::move(*preflight));
    if (is_empty_get(head)) return respond({});
    // `warn` records a stranger later, with the method that it calls.
    const auto pass = gate_.pass(head);
    if (!pass.allows(auth::any_role)) return respond(*pass.refuse("a request", auth::any_role));
    if (head.content_length > body_of_any_role && !pass.name().empty())
        if (auto refusal = pass.refuse("a body above 1 MiB", auth::Role::node))
            return respond(std::move(*refusal));
    if (http::is_for_another(head.query, options_.server_id))
        return refuse(http::misdirected_request, "this call is meant for another member");
    if (head.method == "PUT" || head.method == "DELETE") return refuse(405, "method not allowed");
    if (head.content_length > options_.json_body_limit) {
        parts_.observer.body_refused(head.content_length, options_.json_body_limit);
        return refuse(413, "content length too large (" + std::to_string(head.content_length) + ">" +
                               std::to_string(options_.json_body_limit) + ")");
    }
    if (head.method != "OPTIONS" && !is_json(head.content_type))
        return refuse(415, "invalid content type, only application/json is supported");
    return up_to(
        std::min(options_.json_body_limit, pass.allows(auth::Role::node) ? SIZE_MAX : body_of_any_role));
}

http::Admission Routes::admit_binary(const http::RequestHead& head) {
    const auto pass = gate_.pass(head);
    if (auto refusal = pass.refuse(binary_path, auth::Role::node)) return at_once(std::move(*refusal));
    if (const auto why = pass.address_refusal(binary_path, auth::Role::node); !why.empty())
        return at_once(http::text_response(403, why));
    if (head.method != "POST") return method_not_allowed("POST");
    pass.note_commit();
    const auto type = head.content_type.value_or("");
    if (!type.empty() && type != "application/octet-stream")
        return at_once(http::text_response(
            415, "unsupported content-type " + go_quote(type) + ", want application/octet-stream"));
    if (head.content_length > options_.binary_body_limit) {
        parts_.observer.body_refused(head.content_length, options_.binary_body_limit);
        return at_once(http::text_response(413, "payload too large: " + std::to_string(head.content_length) +
                                                    " > " + std::to_string(options_.binary_body_limit)));
    }
    if (!http::may_write(head, options_.cors_origins))
        return at_once(http::text_response(403, "origin not allowed"));
    return up_to(options_.binary_body_limit);
}

asio::awaitable<http::HttpResponse> Routes::answer(http::HttpRequest& request) {
    if (request.head.path == binary_path) co_return co_await answer_binary(request);
    if (has_path(request.head, "/status")) co_return co_await answer_status(request);

    auto answer = co_await answer_rpc(request);
    if (!answer) co_return http::overloaded();
    request.committed = answer->committed;
    if (request.committed) gate_.note_stored(request.head);
    auto response = json_response(200, std::move(answer->body));
    response.plain = answer->from_transport;
    http::add_cors_fields(response, request.head);
    response.last = parts_.control.stopped();
    // As in Go, an empty body is not compressed.
    if (response.body.empty() || !wants_gzip(response, request.head)) co_return response;
    if (response.body.size() <= light_bytes) {
        compress(response);
    } else {  // if the thread has no room, the answer is sent as it is
        auto work = compression_of(response);
        co_await compression_.try_run(response.body.size(), work);
    }
    co_return response;
}

asio::awaitable<http::HttpResponse> Routes::answer_status(const http::HttpRequest& request) const {
    auto rendering = options_.status_page(gate_.pass(request.head).reader());
    auto page = co_await within(request.answer_by - now(), std::move(rendering));
    if (!page) co_return http::text_response(503, "request timed out");
    http::HttpResponse response;
    response.fields.emplace_back("Cache-Control", "no-store");
    response.fields.emplace_back("Content-Type", "text/html; charset=utf-8");
    response.fields.emplace_back("X-Content-Type-Options", "nosniff");
    response.body = std::move(*page);
    co_return response;
}

asio::awaitable<std::optional<RpcResponse>> Routes::answer_rpc(http::HttpRequest& request) {
    const auto started = now();
    const Caller caller{http::may_write(request.head, options_.cors_origins), request.answer_by, request.peer,
                        gate_.pass(request.head)};
    if (caller.trusted && caller.pass.allows(auth::Role::node) && caller.pass.may_change(auth::Role::node) &&
        request.body_end == http::BodyEnd::complete) {
        auto fast = payload::fast_commit_call(request.body.buffer(), ssz_pool_);
        if (fast && fast->id.size() <= Message::max_id) {
            parts_.observer.payload_transcoded(now() - started);
            (void)caller.pass.refusal(commit_method, auth::Role::node);  // `warn` records it
            caller.pass.note_commit();
            std::string id{fast->id};
            co_return co_await answer_fast_commit(std::move(id), std::move(fast->envelope), request, started);
        }
    }
    const auto body = request.body.buffer().text();
    const bool commit = names_commit(body);
    RpcResponse answer;
    auto work = answer_calls(request, caller, answer);
    if (is_light(body) || (commit && request.resources.in_lane())) {
        co_await std::move(work);
        co_return answer;
    }
    auto& thread = commit ? odd_commits_ : large_calls_;
    const bool ran = co_await request.resources.run_aside(thread, body.size(), std::move(work));
    if (!ran) co_return std::nullopt;
    co_return answer;
}

asio::awaitable<void> Routes::answer_calls(http::HttpRequest& request, const Caller& caller,
                                           RpcResponse& answer) const {
    const auto frame = json::first_value(request.body.buffer().text());
    if (frame) {
        answer = co_await dispatcher_.dispatch(*frame, caller, &request.resources);
    } else if (request.body_end == http::BodyEnd::timed_out) {
        answer = transport_error(code::parse_error, "read timeout");
    } else if (frame.error().code != json::ScanErrc::empty || request.body_end != http::BodyEnd::complete) {
        answer = transport_error(code::parse_error, "parse error");
    }
}

asio::awaitable<RpcResponse> Routes::answer_fast_commit(std::string id, payload::Envelope envelope,
                                                        http::HttpRequest& request, Instant started) {
    CallRecord record;
    record.method = record.method_as_sent = commit_method;
    record.id = id;
    record.peer = request.peer;
    record.is_write = true;
    record.params_bytes = request.body.buffer().size();
    auto storing = parts_.commits.commit(std::move(envelope), CommitVia::json, std::string{request.peer});
    const auto stored = co_await within(request.answer_by - now(), std::move(storing));
    auto answer = dispatcher_.respond(record, stored, started);
    answer.end_line();
    co_return answer;
}

asio::awaitable<http::HttpResponse> Routes::answer_binary(http::HttpRequest& request) {
    switch (request.body_end) {
        case http::BodyEnd::complete:
            break;
        case http::BodyEnd::over_limit:
            parts_.observer.body_refused(0, options_.binary_body_limit);
            co_return http::text_response(
                413, "payload too large: > " + std::to_string(options_.binary_body_limit) + " bytes");
        case http::BodyEnd::timed_out:
            co_return http::text_response(400, "read body: i/o timeout");
        case http::BodyEnd::malformed:
            co_return http::text_response(400, "read body: malformed chunked encoding");
        case http::BodyEnd::cut_off:
        case http::BodyEnd::no_room:
            co_return http::text_response(400, "read body: unexpected EOF");
    }
    if (request.body.buffer().size() == 0) co_return http::text_response(400, "empty payload");

    auto storing = parts_.commits.commit_ssz(request.body.into_bytes(), std::string{request.peer});
    const auto stored = co_await within(request.answer_by - now(), std::move(storing));
    if (!stored) co_return http::text_response(500, "failed to apply payload envelope: request timed out");
    if (!*stored) co_return http::text_response(500, stored->error().message);
    request.committed = true;
    gate_.note_stored(request.head);
    co_return http::HttpResponse{};
}

}  // namespace conductor::rpc
