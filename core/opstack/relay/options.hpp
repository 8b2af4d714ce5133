// The settings of the flashblocks relay. docs/options.md explains each one. Values only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/http/endpoint.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::relay {

struct KeepAlive {
    Duration ping_interval{std::chrono::seconds{15}};
    Duration pong_timeout{std::chrono::seconds{10}};
};

struct BuilderOptions {
    std::vector<http::Endpoint> addresses{};  ///< of one builder; at least one
    std::size_t max_message_size{std::size_t{10} << 20U};
    KeepAlive keep_alive{};
};

struct ServerOptions {
    std::string address{"0.0.0.0"};  ///< name or literal
    std::uint16_t port{0};           ///< 0: any free port
    bool force_text{false};
    bool compression{true};
    bool replay_block{false};
    bool leader_only{false};
    bool skip_when_slow{false};
    std::size_t client_queue{256};  ///< messages
    std::size_t max_clients{4096};
    std::size_t max_clients_per_address{0};  ///< 0: no limit
    KeepAlive keep_alive{};
    tls::LivePolicy tls{};
    /// Gets the address of each client that `tls.mode=require` refuses or would refuse, and again every minute
    /// while it stays. Called on the relay's thread; may be empty.
    std::function<void(const std::string&)> on_plain_client{};
};

}  // namespace conductor::relay
