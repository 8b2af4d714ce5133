// The validated configuration. A part of the daemon reads its options by name from `Settings::values`. The
// typed members hold the tables of the TOML files, derived values, and options that several parts need; each is
// named after its option.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/log_line.hpp"
#include "core/config/file.hpp"

namespace conductor::config {

struct LogSettings {
    logging::Level level{logging::Level::info};
    logging::Format format{logging::Format::text};
    bool color{false};
    bool pid{false};
    bool compat{true};
    friend bool operator==(const LogSettings&, const LogSettings&) = default;
};

struct ConsensusSettings {
    std::string addr;
    std::uint16_t port{0};   ///< 0: the system chooses
    std::string advertised;  ///< host:port; empty: the bound address
};

enum class Join : std::uint8_t { automatic, fresh };

struct RaftSettings {
    std::string server_id;
    std::string storage_dir;  ///< data goes to `<storage_dir>/<server_id>/`
    bool bootstrap{false};
    Duration heartbeat_timeout{};
    Duration lease_timeout{};
    Duration election_timeout{};
    Duration transfer_timeout{};
    Join join{Join::automatic};
    bool fast_failover{true};
    std::uint64_t max_message_size{0};    ///< bytes; more than any body of a commit
    std::vector<std::string> allow_cidr;  ///< valid networks; empty: all
};

struct StorageSettings {
    Duration lock_wait{};
    std::uint64_t retain_bytes{0};
    bool give_up_unreadable{false};
};

struct NodeSettings {
    std::string url;
    Duration timeout{};
};

struct HealthSettings {
    Duration interval{};
    Duration unsafe_interval{};
    Duration timeout{};
    std::uint64_t failures_to_unhealthy{1};
    std::uint64_t successes_to_healthy{1};
};

struct ControlSettings {
    bool paused{false};
    bool paused_persist{false};
};

enum class CheckHash : std::uint8_t { off, async, sync };

struct CommitSettings {
    bool go_on_sibling{false};  ///< a conflicting payload at the head is answered with success, as in Go
    bool strict{true};
    CheckHash check_hash{CheckHash::async};
};

struct RpcSettings {
    std::string addr;
    std::uint16_t port{0};  ///< 0: the system chooses
    bool enable_admin{false};
    bool enable_proxy{true};
    bool status_page{true};
    std::size_t json_body_limit{0};    ///< bytes
    std::size_t binary_body_limit{0};  ///< bytes
    std::vector<std::string> proxy_methods;
};

struct RelaySettings {
    std::vector<std::string> urls;
    std::string ca;
    std::string addr;
    std::uint16_t port{};
};

struct MetricsSettings {
    bool enabled{false};
    std::string addr;
    std::uint16_t port{0};
};

struct PeersSettings {
    std::vector<PeerRpc> rpc;
    Duration poll_interval{};
    Duration poll_timeout{};
};

enum class PluginTrust : std::uint8_t { root, user };

struct PluginSettings {
    std::vector<std::string> directories;
    std::vector<std::string> allow;
    PluginTrust trust{PluginTrust::root};
    bool drafts{false};
    std::vector<PluginInstance> health;
    std::optional<PluginInstance> driver;
    std::optional<PluginInstance> transfer;
    std::vector<Endpoint> endpoints;
};

struct NetworkSettings {
    std::string profile;                             ///< empty: none
    bool unknown{false};                             ///< no provider knows `profile`
    std::string rollup_config_path;                  ///< empty: none
    std::string rollup_config;                       ///< its text; empty where it could not be read
    std::map<std::string, std::uint64_t> overrides;  ///< fork → unix seconds, only those that were set
};

struct Settings {
    Resolved values;
    bool compat_go{false};  ///< for the rules that have no option of their own
    ConsensusSettings consensus;
    RaftSettings raft;
    StorageSettings storage;
    NodeSettings node;       ///< op-node
    NodeSettings execution;  ///< the execution client
    HealthSettings health;
    ControlSettings control;
    CommitSettings commit;
    RpcSettings rpc;
    RelaySettings relay;
    MetricsSettings metrics;
    PeersSettings peers;
    PluginSettings plugins;
    NetworkSettings network;
    LogSettings log;
};

}  // namespace conductor::config
