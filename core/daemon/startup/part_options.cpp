#include "core/daemon/startup/part_options.hpp"

#include <bit>

#include <sys/resource.h>
#include <chrono>

#include <algorithm>
#include <random>

#include "core/lib/base/check.hpp"

namespace conductor::daemon {

DescriptorPlan descriptor_plan(const config::Settings& settings) {
    rlimit limit{1024, 1024};
    static_cast<void>(::getrlimit(RLIMIT_NOFILE, &limit));
    return plan_descriptors(limit.rlim_cur, !settings.relay.urls.empty());
}

chain_log::Options raft_node_options(const config::Settings& settings, const std::string& header) {
    chain_log::Options options;
    auto& raft = options.raft;
    raft.self = {ServerId{settings.raft.server_id}, header};
    raft.heartbeat_timeout = settings.raft.heartbeat_timeout;
    raft.election_timeout = settings.raft.election_timeout;
    raft.lease_timeout = settings.raft.lease_timeout;
    raft.snapshot_interval = settings.values.duration("raft.snapshot-interval");
    raft.snapshot_threshold = settings.values.count("raft.snapshot-threshold");
    raft.trailing_logs = settings.values.count("raft.trailing-logs");
    raft.retain_bytes = settings.values.count("storage.retain-bytes");
    raft.empty_snapshots = settings.values.flag("raft.empty-snapshots");
    raft.give_up_unreadable = settings.values.flag("storage.give-up-unreadable");
    raft.add_voter_at_once = settings.compat_go;
    raft.seed = std::random_device{}();
    options.stall_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
        settings.values.duration("storage.stall-timeout"));
    return options;
}

raft_node::RaftLinks::Options link_options(const config::RaftSettings& raft) {
    raft_node::RaftLinks::Options options;
    auto allowed = transport::AllowList::parse(raft.allow_cidr);
    CONDUCTOR_CHECK(allowed.has_value());  // validate() has checked the networks
    options.inbound.allowed = std::move(*allowed);
    options.inbound.max_message_bytes = raft.max_message_size;
    options.fast_failover = raft.fast_failover;
    return options;
}

storage::StoreOptions store_options(const config::Settings& settings) {
    storage::StoreOptions options;
    options.directory = settings.raft.data_directory();
    options.retain_bytes = settings.values.count("storage.retain-bytes");
    // The spare files of a small log must not be many times its size.
    constexpr std::uint64_t smallest_segment = 8U << 20U;
    options.segment_bytes =
        std::clamp(std::bit_floor(options.retain_bytes / 2), smallest_segment, options.segment_bytes);
    return options;
}

rpc::RouteOptions route_options(const config::Settings& settings, const std::string& version) {
    rpc::RouteOptions options;
    options.version = version;
    options.server_id = settings.raft.server_id;
    options.json_body_limit = settings.rpc.json_body_limit;
    options.binary_body_limit = settings.rpc.binary_body_limit;
    options.cors_origins = settings.values.list("rpc.cors-origins");
    return options;
}

http::HttpServerOptions rpc_server_options(const config::RpcSettings& rpc) {
    http::HttpServerOptions options;
    options.address = rpc.addr;
    options.port = rpc.port;
    options.largest_body = std::max({options.largest_body, rpc.json_body_limit, rpc.binary_body_limit});
    return options;
}

http::HttpServerOptions metrics_server_options(const config::MetricsSettings& metrics) {
    http::HttpServerOptions options;
    options.address = metrics.addr;
    options.port = metrics.port;
    options.name = "metrics";
    options.head_total = std::size_t{8} << 20U;
    options.largest_body = std::size_t{1} << 20U;  // a body is only discarded
    return options;
}

}  // namespace conductor::daemon
