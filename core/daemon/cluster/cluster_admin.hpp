// Executes the operator's cluster commands: membership changes, leadership transfers, and the reset of the head
// after a reorg. Errors use op-conductor's texts. Callable from any thread; the work runs on the core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/peer_status/table.hpp"
#include "core/lib/runtime/log_allowance.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::daemon {

class ClusterAdmin final : public control::ClusterOperator {
public:
    using PayloadDone = std::function<void(Result<payload::Envelope, ErrorText>)>;
    /// Access to the other conductors and to the sequencer node. Called on the core thread.
    struct Dependencies {
        std::function<peer_status::View()> peers;
        /// Fetches the payload of the node's head, which must have this hash. One call at a time; the
        /// callback runs on the core thread.
        std::function<void(BlockHash, PayloadDone)> newest_payload;
        std::function<bool()> stranded{};  ///< optional: no node has the replicated head
        /// Optional. Runs its argument at the moment for a planned transfer.
        std::function<void(std::function<void()>)> prepare_transfer{};
    };
    /// `transfer_limit` is `raft.transfer-timeout`.
    ClusterAdmin(boost::asio::io_context& core, ServerId self, Duration transfer_limit, Dependencies deps)
        : core_{core}, self_{std::move(self)}, transfer_limit_{transfer_limit}, deps_{std::move(deps)} {}

    /// Call on the core thread when the log is open. The argument must outlive stop().
    void open(chain_log::ChainLog& raft_node) { raft_node_ = &raft_node; }
    /// Cancels running commands. Await it on the core thread before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }
    /// `began` runs on the core thread when an operator's transfer begins. An empty target lets Raft choose.
    void on_transfer(std::function<void(const ServerId& target, const std::string& by)> began) {
        on_transfer_ = std::move(began);
    }

    void change(control::ChangeRequest request, control::OperatorDone done) override;
    void transfer(std::optional<ServerId> target, std::string address, std::string by,
                  control::OperatorDone done) override;
    void reset_head(BlockHash hash, control::OperatorDone done) override;

private:
    void commit_reset(const payload::Envelope& head, control::OperatorDone done);
    [[nodiscard]] std::string reason_not_to_reset() const;
    boost::asio::awaitable<void> change_members(control::ChangeRequest request, control::OperatorDone done);
    boost::asio::awaitable<void> transfer_leadership(std::optional<ServerId> requested_target,
                                                     std::string address, std::string by,
                                                     control::OperatorDone done);
    /// Returns the error text; empty on success.
    [[nodiscard]] boost::asio::awaitable<std::string> transfer_to(ServerId target, std::string by);
    boost::asio::awaitable<void> warn_if_paused(const control::ChangeRequest& request);
    // These two return an empty text if the address is acceptable.
    [[nodiscard]] boost::asio::awaitable<std::string> wrong_address_error(ServerId target,
                                                                          std::string address) const;
    [[nodiscard]] boost::asio::awaitable<std::string> duplicate_address_error(ServerId id,
                                                                              std::string address) const;
    /// Waits until `settled` is true or the deadline has passed. Returns false if stop() interrupts it.
    [[nodiscard]] boost::asio::awaitable<bool> wait_until(std::function<bool()> settled, Instant until);

    boost::asio::io_context& core_;
    ServerId self_;
    Duration transfer_limit_;
    Dependencies deps_;
    std::function<void(const ServerId&, const std::string&)> on_transfer_ = [](const auto&...) {};
    bool resetting_{false};
    chain_log::ChainLog* raft_node_{nullptr};
    LogAllowance failures_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
