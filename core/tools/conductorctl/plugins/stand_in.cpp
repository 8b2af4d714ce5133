#include "core/tools/conductorctl/plugins/stand_in.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <mutex>
#include <thread>

#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/http/server.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

class StandIn::Server final : public http::HttpHandler {
public:
    explicit Server(const config::RpcSettings& address)
        : body_limit_{address.json_body_limit},
          http_{[this] { return io_.get_executor(); }, *this, observer_, options_for(address)} {
        if (const auto port = http_.listen(); !port)
            throw CommandError{
                "refused: the rehearsal takes the conductor's place, so stop conductord first: " +
                port.error().text};
        thread_ = std::thread{[this] { io_.run(); }};
    }
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;
    ~Server() override { thread_.join(); }

    void stop() {
        boost::asio::co_spawn(io_, http_.stop(), [this](const std::exception_ptr&) { io_.stop(); });
    }

    http::Admission admit(const http::RequestHead& /*head*/) override { return {std::nullopt, body_limit_}; }

    boost::asio::awaitable<http::HttpResponse> answer(http::HttpRequest& request) override {
        if (request.head.path != "/commit-unsafe-payload") co_return answer_call(request.body.buffer().text());
        const auto envelope = payload::envelope_from_ssz(request.body.into_bytes());
        co_return envelope&& take(*envelope) ? http::HttpResponse{} : http::text_response(500, refusal);
    }

    std::mutex mutex;
    bool refuses{false};
    std::optional<Commit> acknowledged;
    std::optional<Commit> refused;

private:
    static constexpr const char* refusal = "conductorctl plugin try refuses this call";

    static http::HttpServerOptions options_for(const config::RpcSettings& address) {
        http::HttpServerOptions options;
        options.address = address.addr;
        options.port = address.port;
        options.max_connections = 64;
        options.largest_body = address.json_body_limit;
        return options;
    }

    bool take(const payload::Envelope& envelope) {
        const std::lock_guard lock{mutex};
        (refuses ? refused : acknowledged) =
            Commit{envelope.number, envelope.hash, payload::envelope_to_json(envelope)};
        return !refuses;
    }

    bool take(const json::View& params) {
        const auto all = params.elements();
        const auto envelope =
            payload::envelope_from_json(all.empty() ? "null" : all.front().raw(), {.strict = false});
        return envelope && take(*envelope);
    }

    http::HttpResponse answer_call(std::string_view body) {
        const auto call = json::View::parse(body);
        const auto method = call["method"].string();
        json::Object reply;
        reply.add("jsonrpc", "2.0").raw("id", call["id"].exists() ? call["id"].raw() : "null");
        if (method == "conductor_leader")
            reply.add("result", true);
        else if (method == "conductor_commitUnsafePayload" && take(call["params"]))
            reply.raw("result", "null");
        else
            reply.add("error", json::Object{}.add("code", -32000).add("message", refusal));
        return {.fields = {{"Content-Type", "application/json"}}, .body = reply.text()};
    }

    std::size_t body_limit_;
    boost::asio::io_context io_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
    http::ServerObserver observer_;
    http::HttpServer http_;
    std::thread thread_;
};

StandIn::StandIn(const config::RpcSettings& address) : server_{std::make_unique<Server>(address)} {}

// NOLINTNEXTLINE(bugprone-exception-escape): only a lack of memory throws, which may end this child process
StandIn::~StandIn() {
    server_->stop();
}

void StandIn::refuse_commits(bool refuse) {
    const std::lock_guard lock{server_->mutex};
    server_->refuses = refuse;
}

std::optional<StandIn::Commit> StandIn::last_acknowledged() const {
    const std::lock_guard lock{server_->mutex};
    return server_->acknowledged;
}

std::optional<StandIn::Commit> StandIn::last_refused() const {
    const std::lock_guard lock{server_->mutex};
    return server_->refused;
}

}  // namespace conductor::conductorctl
