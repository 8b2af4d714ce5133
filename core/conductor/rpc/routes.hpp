// The routes of the RPC port: JSON-RPC on `/`, the binary commit, the probes for load balancers and the status
// page (docs/design/rpc.md#http). Any network thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/payload/ssz_pool.hpp"
#include "core/conductor/rpc/commit_handler.hpp"
#include "core/conductor/rpc/dispatcher.hpp"
#include "core/lib/http/handler.hpp"
#include "core/lib/http/side_thread.hpp"

namespace conductor::rpc {

struct RouteOptions {
    std::string version;                                    ///< returned by /healthz
    std::size_t json_body_limit{std::size_t{32} << 20U};    ///< `rpc.http-body-limit-mb`
    std::size_t binary_body_limit{std::size_t{16} << 20U};  ///< `rpc.binary-body-limit-mb`
    std::vector<std::string> cors_origins;                  ///< `rpc.cors-origins`
    BatchLimits batches{.params_bytes = std::size_t{1} << 20U};
    std::string server_id;  ///< a call that names another addressee is refused
    /// Renders the HTML for `GET /status`, on a network thread. If it is not set, the path does not exist.
    std::function<boost::asio::awaitable<std::string>(auth::Reader)> status_page;
    /// The reason for `/readyz?caught-up`; empty if it passes. Any thread.
    std::function<std::string()> not_caught_up;
    auth::LivePolicy auth;
    tls::LivePolicy tls;
    LivePublicAccess public_access;
    /// A commit was refused for the address of its caller, or else for its credential. Any thread.
    std::function<void(std::string why, bool for_address)> commit_refused;
    std::shared_ptr<auth::CallerBook> callers;
    /// The side threads (docs/design/load.md#cpu-time). Without one, its work stays on the network
    /// thread.
    boost::asio::any_io_executor for_odd_commits, for_large_calls, for_answers;
};

class Routes final : public http::HttpHandler {
public:
    /// All outlive the routes.
    struct Parts {
        const MethodTable& methods;
        CommitHandler& commits;
        const control::RaftView& cluster;
        const control::ControlView& control;
        RpcObserver& observer;
    };
    Routes(Parts parts, RouteOptions options);

    http::Admission admit(const http::RequestHead& head) override;
    boost::asio::awaitable<http::HttpResponse> answer(http::HttpRequest& request) override;

private:
    [[nodiscard]] http::Admission admit_rpc(const http::RequestHead& head);
    [[nodiscard]] http::Admission admit_binary(const http::RequestHead& head);
    [[nodiscard]] http::HttpResponse probe(const http::RequestHead& head) const;
    /// Returns nothing if no side thread had room.
    boost::asio::awaitable<std::optional<RpcResponse>> answer_rpc(http::HttpRequest& request);
    boost::asio::awaitable<void> answer_calls(http::HttpRequest& request, const Caller& caller,
                                              RpcResponse& answer) const;
    boost::asio::awaitable<RpcResponse> answer_fast_commit(std::string id, payload::Envelope envelope,
                                                           http::HttpRequest& request, Instant started);
    boost::asio::awaitable<http::HttpResponse> answer_binary(http::HttpRequest& request);
    boost::asio::awaitable<http::HttpResponse> answer_status(const http::HttpRequest& request) const;
    [[nodiscard]] bool takes_traffic() const;

    Parts parts_;
    RouteOptions options_;
    Dispatcher dispatcher_;
    http::Gate gate_;
    payload::SszPool ssz_pool_;
    http::SideThread odd_commits_{options_.for_odd_commits};
    http::SideThread large_calls_{options_.for_large_calls};
    http::SideThread compression_{options_.for_answers};
};

}  // namespace conductor::rpc
