// The validated configuration. A part of the daemon reads its options by name from `Settings::values`. The
// typed members hold the tables of the TOML files, derived values, and options that several parts need; each is
// named after its option.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/config/file.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/base/log_line.hpp"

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

    [[nodiscard]] std::string data_directory() const { return storage_dir + "/" + server_id; }
};

struct NodeSettings {
    std::string url;
    Duration timeout{};
};

struct HealthSettings {
    Duration interval{};
    Duration unsafe_interval{};
};

struct RpcSettings {
    std::string addr;
    std::uint16_t port{0};             ///< 0: the system chooses
    std::size_t json_body_limit{0};    ///< bytes
    std::size_t binary_body_limit{0};  ///< bytes
};

struct RelaySettings {
    std::vector<std::string> urls;
    std::string ca;
    std::string addr;
    std::uint16_t port{};
};

struct MetricsSettings {
    std::string addr;
    std::uint16_t port{0};
};

struct PeersSettings {
    std::vector<PeerRpc> rpc;
    Duration poll_interval{};
    Duration poll_timeout{};
};

struct NetworkSettings {
    std::string profile;                                    ///< empty: none
    bool unknown{false};                                    ///< no provider knows `profile`
    std::map<std::string, std::string, std::less<>> facts;  ///< of `profile`: `chain_id`, `forks.canyon`, …
    std::string rollup_config_path;                         ///< empty: none
    std::string rollup_config;                              ///< its text; empty where it could not be read
    std::map<std::string, std::uint64_t> overrides;         ///< fork → unix seconds, only those that were set
};

struct Settings {
    Resolved values;
    bool witness{false};
    bool compat_go{false};  ///< for the rules that have no option of their own
    ConsensusSettings consensus;
    RaftSettings raft;
    NodeSettings node;       ///< op-node
    NodeSettings execution;  ///< the execution client
    HealthSettings health;
    RpcSettings rpc;
    RelaySettings relay;
    MetricsSettings metrics;
    PeersSettings peers;
    PluginTables plugins;
    NetworkSettings network;
    LogSettings log;
};

/// If `values` has not passed validate(), numbers that are out of range are clamped. The caller adds the peers
/// and the rollup configuration. Pure.
[[nodiscard]] Settings make_settings(const Resolved& values, const PluginTables& plugins,
                                     bool output_is_terminal);

}  // namespace conductor::config
