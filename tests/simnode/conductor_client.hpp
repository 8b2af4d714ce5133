// op-node's calls to its conductor, with op-node's limits: 1 s for both attempts of a call, and 50 ms between
// them. One thread.
#pragma once

#include <optional>

#include "tests/simnode/block.hpp"
#include "tests/simnode/http_post.hpp"

namespace conductor::simnode {

class ConductorClient {
public:
    static constexpr Duration default_budget = std::chrono::seconds{1};

    /// `conductor.binary-commit` of Base's op-node: SSZ to a path of its own instead of a JSON-RPC call.
    void set_binary_commit(bool binary) noexcept { binary_ = binary; }
    /// op-node's `conductor.rpc-timeout`.
    void set_budget(Duration budget) noexcept { budget_ = budget; }
    /// Without an endpoint every call fails, as in op-node.
    void set_endpoint(std::optional<Endpoint> endpoint) { endpoint_ = std::move(endpoint); }
    /// op-node's admin_overrideLeader: both calls succeed without asking.
    void set_overridden(bool overridden) noexcept { overridden_ = overridden; }
    [[nodiscard]] bool overridden() const noexcept { return overridden_; }
    /// `conductor.enabled`. Without it both calls succeed without asking, too.
    void set_enabled(bool enabled) noexcept { enabled_ = enabled; }
    [[nodiscard]] bool enabled() const noexcept { return enabled_; }
    [[nodiscard]] bool bypassed() const noexcept { return overridden_ || !enabled_; }

    boost::asio::awaitable<Result<bool, ErrorText>> leader();
    boost::asio::awaitable<Result<void, ErrorText>> commit(Envelope block);
    /// conductor_overrideLeader without arguments.
    boost::asio::awaitable<Result<JsonText, ErrorText>> override_conductor();

private:
    boost::asio::awaitable<Result<JsonText, ErrorText>> call(std::string method, std::string params);
    boost::asio::awaitable<Result<JsonText, ErrorText>> post_ssz(std::string ssz);
    template <class Try>
    boost::asio::awaitable<Result<JsonText, ErrorText>> within_budget(Try attempt_once) const;

    std::optional<Endpoint> endpoint_;
    Duration budget_{default_budget};
    std::uint64_t calls_{0};
    bool overridden_{false};
    bool enabled_{true};
    bool binary_{false};
};

}  // namespace conductor::simnode
