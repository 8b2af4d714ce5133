// Forwards calls to op-node and the execution client, so that batchers can follow the leader
// (docs/design/rpc.md#proxied-methods). Parameters and results pass unchanged. Leadership is checked before and
// after the call, so that a member that lost it meanwhile returns no stale result. Any network thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/conductor/rpc/methods.hpp"

namespace conductor::rpc {

enum class Backend : std::uint8_t { execution, consensus };

/// The nodes behind the proxy.
class Upstream {
public:
    virtual ~Upstream() = default;
    /// Returns the JSON text of `result`, the node's own error (code, message and data), or −32000 for any
    /// other failure. Must have a timeout and react to cancellation. Called concurrently on network threads.
    virtual boost::asio::awaitable<Answer> ask(Backend backend, std::string method, std::string params) = 0;
};

/// For a witness. op-batcher throttles every conductor in its list, and exits if one does not know the method.
/// That is the only call that a member forwards without leading, and a witness has nothing to throttle.
class NoUpstream final : public Upstream {
public:
    boost::asio::awaitable<Answer> ask(Backend, std::string, std::string) override {
        co_return std::string{"true"};
    }
};

struct ProxyDependencies {
    std::function<bool()> serves;  ///< true if this member leads now or is overridden; any thread
    Upstream& upstream;            ///< outlives the table
};

/// One error message for each method that add_proxied_methods() would reject.
[[nodiscard]] std::vector<std::string> proxy_method_errors(const std::vector<std::string>& methods);

/// Adds `methods` (`proxy.methods`) to the table. op-conductor's six methods validate their parameters as it
/// does. Other methods of `eth net web3 txpool optimism opp2p` are forwarded unchecked. Other methods of
/// `admin` and `miner` are rejected, because a client could start the sequencer without the control loop. An
/// error names the method and leaves the table partly filled.
[[nodiscard]] Result<void, ErrorText> add_proxied_methods(MethodTable& table,
                                                          const std::vector<std::string>& methods,
                                                          const ProxyDependencies& deps);

}  // namespace conductor::rpc
