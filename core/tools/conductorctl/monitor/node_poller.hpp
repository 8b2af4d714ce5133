// Polls one conductor with the seven methods of op-conductor-mon. Each node has its own poller, so a slow node
// delays no other. One thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/tools/conductorctl/monitor/config_file.hpp"

namespace conductor::conductorctl::monitor {

/// The result of one poll. A value whose call failed is absent.
struct NodeSample {
    Instant taken{};
    bool complete{false};
    std::map<std::string, bool> states{};
    std::optional<std::string> leader{};                  ///< an empty id: the node knows no leader
    std::optional<std::map<std::string, bool>> voters{};  ///< for each member, whether it votes
    std::map<std::string, Duration> latencies{};          ///< by method
};

class NodePoller {
public:
    /// Counts by method and error label.
    using Errors = std::map<std::pair<std::string, std::string>, std::uint64_t>;

    /// `config` outlives the poller.
    NodePoller(const Config& config, std::string name) : config_{config}, name_{std::move(name)} {}

    /// Polls until it is cancelled.
    boost::asio::awaitable<void> run();

    [[nodiscard]] const std::string& name() const { return name_; }
    /// Empty before the first poll has ended.
    [[nodiscard]] std::optional<NodeSample> sample() const;
    [[nodiscard]] const Errors& errors() const { return errors_; }

private:
    boost::asio::awaitable<void> poll();
    void count_error(const std::string& method, const std::string& error);

    const Config& config_;
    std::string name_;
    std::optional<NodeSample> sample_;
    Errors errors_;
    http::Client client_;
    http::JsonRpcClient rpc_{client_};
};

}  // namespace conductor::conductorctl::monitor
