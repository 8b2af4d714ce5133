// One JSON-RPC port that responds like go-ethereum's server, with fault injection. It can be closed and
// reopened. One thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>

#include "core/conductor/rpc/dispatcher.hpp"
#include "core/lib/http/handler.hpp"
#include "core/lib/http/server.hpp"
#include "core/lib/runtime/clock.hpp"
#include "tests/simnode/faults.hpp"

namespace conductor::simnode {

/// The differences between the three ports.
struct RpcPortTraits {
    bool cors{false};     ///< sends `Vary: Origin`, which op-node does and op-geth does not
    bool healthz{false};  ///< serves op-node's /healthz
    std::size_t body_limit{std::size_t{5} << 20U};
    std::string address{"127.0.0.1"};
};

class RpcPort final : public http::HttpHandler {
public:
    /// Handles a POST to a path other than `/`. The body is complete.
    using Post = std::function<http::HttpResponse(std::string_view body)>;

    /// One thread runs `net`.
    RpcPort(boost::asio::io_context& net, std::uint16_t port, RpcPortTraits traits);

    rpc::MethodTable methods;  ///< complete before open()
    Faults faults;
    /// Of every call. One half passes before the call takes effect, and the other half after that.
    std::chrono::milliseconds latency{0};
    std::map<std::string, Post> posts;

    /// Port 0 picks a free port at the first call. Later calls reuse it.
    [[nodiscard]] Result<void, ErrorText> open();
    /// Cuts every connection. Must not run on one of them.
    boost::asio::awaitable<void> close();
    /// Until `end` the port accepts connections, but neither executes nor answers a call.
    void hold_until(Instant end);
    [[nodiscard]] Instant held_until() const noexcept { return held_until_; }
    [[nodiscard]] bool is_open() const noexcept { return server_ != nullptr; }
    [[nodiscard]] std::string url() const { return "http://" + traits_.address + ":" + std::to_string(port_); }
    /// Calls that arrived, by method, faulty ones too.
    [[nodiscard]] const std::map<std::string, std::uint64_t>& calls() const noexcept { return calls_; }

    http::Admission admit(const http::RequestHead& head) override;
    boost::asio::awaitable<http::HttpResponse> answer(http::HttpRequest& request) override;

private:
    /// Waits for half of the latency, and then for the end of a hold.
    boost::asio::awaitable<void> transit();
    boost::asio::awaitable<http::HttpResponse> answer_rpc(http::HttpRequest& request);
    [[nodiscard]] std::vector<std::string> count_calls(const json::RawValue& frame);

    boost::asio::io_context& net_;
    boost::asio::steady_timer released_;
    Instant held_until_;
    std::uint16_t port_;
    RpcPortTraits traits_;
    rpc::RpcObserver observer_;
    rpc::Dispatcher dispatcher_;
    std::map<std::string, std::uint64_t> calls_;
    std::unique_ptr<http::HttpServer> server_;
};

}  // namespace conductor::simnode
