// Warns if `raft.allow-cidr` excludes a cluster member. Connections from such a member are closed unread, so it
// can neither get this member's vote nor replicate to it. A host name is resolved once, when the member is
// added. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <vector>

#include "core/config/settings.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/raft/consensus/types.hpp"
#include "core/raft/transport/allow_list.hpp"

namespace conductor::daemon {

class AllowCheck {
public:
    AllowCheck(boost::asio::io_context& core, const config::RaftSettings& raft);

    /// Checks each member that is new or has a new address.
    void set_members(const std::vector<consensus::Server>& servers);
    /// Must complete before destruction.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> check(consensus::Server server);

    boost::asio::io_context& core_;
    ServerId self_;
    transport::AllowList allowed_;
    std::vector<consensus::Server> known_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
