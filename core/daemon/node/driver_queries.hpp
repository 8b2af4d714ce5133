// A member's port to its node, through the sequencer driver. Core thread.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <optional>

#include "core/conductor/member/ports.hpp"
#include "core/daemon/node/chain_check.hpp"
#include "core/daemon/node/no_node.hpp"
#include "core/daemon/node/node_port.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/opstack/bindings/node_calls.hpp"

namespace conductor::daemon {

class DriverQueries final : public member::NodeQueries {
public:
    /// `port` is null on a witness. `probes` counts the probes under way. All arguments outlive this object.
    DriverQueries(opstack::NodeCalls& node, NodePort* port, ChainCheck& chain, std::atomic<int>& probes,
                  const config::Settings& settings)
        : node_{node}, port_{port}, chain_{chain}, probes_{probes}, settings_{settings} {}

    [[nodiscard]] control::CallPort& node_calls() override;
    void confirm_stop(StopConfirmed done) override;
    void probe_override(std::function<void(bool)> done) override;
    [[nodiscard]] bool probing() const override { return probes_ > 0; }
    void read_head(HeadDone done) override;
    void read_block(BlockNumber number, std::function<void(control::Answer)> done) override;
    void read_evidence(const control::Link& newest, EvidenceDone done) override;
    void read_payload(const control::Head& block, PayloadDone done) override;
    void read_traits(TraitsDone done) override;
    void read_chain(ChainDone done) override;
    void read_conductor_flag(std::function<void(control::Answer)> done) override;
    /// Must complete before this object is destroyed. Only read_block() still calls back then.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    using Task = boost::asio::awaitable<void>;
    Task head(HeadDone done);
    Task block(BlockNumber number, std::function<void(control::Answer)> done);
    Task evidence(plugin::Block newest, EvidenceDone done);
    Task traits(TraitsDone done);
    Task chain_facts(ChainDone done);

    opstack::NodeCalls& node_;
    NodePort* port_;
    ChainCheck& chain_;
    std::atomic<int>& probes_;
    const config::Settings& settings_;
    NoNode no_node_;
    plugin::Block newest_;
    Instant newest_since_{};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
