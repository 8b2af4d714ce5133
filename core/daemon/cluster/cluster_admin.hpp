// Where operators' wishes for the group are carried out: members are added, demoted and removed, leadership is
// handed over, in op-conductor's words (conductor.md 3.4), and a head that a reorganisation has left behind is
// replaced (5.10.5). Asked from any thread; works on core.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/control/interfaces.hpp"
#include "core/peer_status/table.hpp"
#include "core/raft/node/raft_node.hpp"
#include "core/runtime/task_group.hpp"

namespace conductor::daemon {

class ClusterAdmin final : public control::GroupOperator {
public:
    using PayloadDone = std::function<void(Result<payload::Envelope, ErrorText>)>;
    /// What a reset of the head needs beside the group. On core.
    struct Reset {
        std::function<peer_status::View()> peers;
        /// The payload of the node's newest block, which must be this one; one at a time, `done` on core.
        std::function<void(BlockHash, PayloadDone)> newest_payload;
    };
    /// `transfer_limit` is `raft.transfer-timeout`.
    ClusterAdmin(boost::asio::io_context& core, ServerId self, Duration transfer_limit, Reset reset = {})
        : core_{core}, self_{std::move(self)}, transfer_limit_{transfer_limit}, reset_{std::move(reset)} {}

    /// From now on there is a replica; it outlives stop(). On core.
    void open(raft_node::RaftNode& raft_node) { raft_node_ = &raft_node; }
    /// Ends what is under way; before this object goes. On core.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }
    /// `began` runs on the core thread when an operator's transfer begins. An empty target lets Raft choose.
    void on_transfer(std::function<void(const ServerId& target)> began) { on_transfer_ = std::move(began); }

    void change(control::ChangeRequest request, control::OperatorDone done) override;
    void transfer(std::optional<ServerId> target, std::string address, control::OperatorDone done) override;
    void reset_head(BlockHash hash, control::OperatorDone done) override;

private:
    void begin_reset(BlockHash hash, control::OperatorDone done);
    void commit_reset(const payload::Envelope& head, control::OperatorDone done);
    [[nodiscard]] std::string reason_not_to_reset() const;
    boost::asio::awaitable<void> carry_out(control::ChangeRequest request, control::OperatorDone done);
    boost::asio::awaitable<void> hand_over(std::optional<ServerId> named, std::string address,
                                           control::OperatorDone done);
    /// Returns the error text; empty on success.
    [[nodiscard]] boost::asio::awaitable<std::string> transfer_to(ServerId target);
    boost::asio::awaitable<void> warn_if_paused(const control::ChangeRequest& request);
    [[nodiscard]] boost::asio::awaitable<std::string> wrong_address(ServerId target, std::string address) const;
    [[nodiscard]] boost::asio::awaitable<std::string> taken_address(ServerId id, std::string address) const;
    /// Until it is so, or that late; false: the desk closes.
    [[nodiscard]] boost::asio::awaitable<bool> watch(std::function<bool()> settled, Instant until);

    boost::asio::io_context& core_;
    ServerId self_;
    Duration transfer_limit_;
    Reset reset_;
    std::function<void(const ServerId&)> on_transfer_ = [](const ServerId&) {};
    bool resetting_{false};
    raft_node::RaftNode* raft_node_{nullptr};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
