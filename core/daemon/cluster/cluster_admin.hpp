// Takes the operator's cluster commands. It checks their addresses and changes the membership; the member
// carries out transfers and resets. Errors use op-conductor's texts. Callable from any thread; the work runs on
// the core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/member/operator_moves.hpp"
#include "core/lib/runtime/log_allowance.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::daemon {

class ClusterAdmin final : public control::ClusterOperator {
public:
    ClusterAdmin(boost::asio::io_context& core, ServerId self, member::OperatorMoves& moves,
                 std::function<peer_status::View()> peers)
        : core_{core}, self_{std::move(self)}, moves_{moves}, peers_{std::move(peers)} {}

    /// Call on the core thread when the log is open. The argument must outlive stop().
    void open(chain_log::ChainLog& raft_node) { raft_node_ = &raft_node; }
    /// Cancels running commands. Await it on the core thread before this object is destroyed.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

    void change(control::ChangeRequest request, control::OperatorDone done) override;
    void transfer(std::optional<ServerId> target, std::string address, std::string by,
                  control::OperatorDone done) override;
    void reset_head(BlockHash hash, control::OperatorDone done) override;

private:
    boost::asio::awaitable<void> change_members(control::ChangeRequest request, control::OperatorDone done);
    boost::asio::awaitable<void> transfer_leadership(std::optional<ServerId> requested_target,
                                                     std::string address, std::string by,
                                                     control::OperatorDone done);
    boost::asio::awaitable<void> warn_after_adding(const control::ChangeRequest& request);
    // These two return an empty text if there is nothing to warn of.
    [[nodiscard]] boost::asio::awaitable<std::string> pause_warning(const control::ChangeRequest& request);
    [[nodiscard]] boost::asio::awaitable<std::string> own_address_warning(
        const control::ChangeRequest& request) const;
    // These two return an empty text if the address is acceptable.
    [[nodiscard]] boost::asio::awaitable<std::string> wrong_address_error(ServerId target,
                                                                          std::string address) const;
    [[nodiscard]] boost::asio::awaitable<std::string> duplicate_address_error(ServerId id,
                                                                              std::string address) const;
    /// Waits until `settled` is true or the deadline has passed. Returns false if stop() interrupts it.
    [[nodiscard]] boost::asio::awaitable<bool> wait_until(std::function<bool()> settled, Instant until);

    boost::asio::io_context& core_;
    ServerId self_;
    member::OperatorMoves& moves_;
    std::function<peer_status::View()> peers_;
    chain_log::ChainLog* raft_node_{nullptr};
    LogAllowance failures_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
