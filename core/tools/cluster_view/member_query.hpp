// Asks one conductor for its report. If it lacks `conductor_status`, the report is put together from the
// methods of op-conductor. Runs on the executor of the HTTP client.
#pragma once

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/tools/cluster_view/survey.hpp"

namespace conductor::cluster_view {

/// Fills `conductord` of `member`, and `report` or `error`. All calls together take `timeout` at most.
boost::asio::awaitable<void> query_member(http::Client& client, const Contact& contact, Duration timeout,
                                          Member& member);

/// The reports that this member can get through Raft, and its own. Empty if it fails, or is an op-conductor.
boost::asio::awaitable<std::vector<Report>> query_cluster(http::Client& client, const Contact& contact,
                                                          Duration timeout);

/// A server is there, but it wants another credential or TLS, or its certificate is not trusted.
[[nodiscard]] bool is_lockout(const http::RpcFailure& failure);

}  // namespace conductor::cluster_view
