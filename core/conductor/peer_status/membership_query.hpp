// Asks other conductors for membership and identity, in parallel and once. A member that starts with an empty
// data directory needs the responses before it votes or bootstraps (docs/design/rejoin-after-disk-loss.md). A
// timeout, or a conductor in no cluster, tells nothing about this member. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/conductor/peer_status/address_book.hpp"
#include "core/conductor/peer_status/membership_answer.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::peer_status {

class MembershipQuery {
public:
    using Done = std::function<void(const std::vector<PeerAnswer>&)>;
    /// `limit` is the timeout of each call. It is raised to what a distant conductor needs.
    MembershipQuery(boost::asio::io_context& core, ServerId self, Duration limit);

    /// Sets this member's Raft addresses. A server with another id at one of them counts as this member,
    /// because its votes and entries count as long as a cluster lists it.
    void introduce(std::vector<std::string> addresses) { addresses_ = std::move(addresses); }
    /// Evaluates responses again that arrived before introduce().
    [[nodiscard]] std::vector<PeerAnswer> read_again(std::vector<PeerAnswer> answers) const;
    /// One query at a time. `done` runs once on the core thread, unless stop() comes first. Without contacts it
    /// runs before this returns.
    void ask(std::vector<Contact> contacts, Done done);
    /// Call it before destruction.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> ask_one(Contact contact, std::size_t index);

    boost::asio::io_context& core_;
    ServerId self_;
    std::vector<std::string> addresses_;
    Duration limit_;
    http::Client http_;
    http::JsonRpcClient rpc_{http_};
    std::vector<PeerAnswer> answers_;
    std::size_t asking_{0};
    Done done_;
    TaskGroup tasks_;
};

/// Looks for `self` or one of `addresses` in a result of `conductor_clusterMembership`. Pure.
[[nodiscard]] MembershipAnswer read_membership(std::string_view json, const ServerId& self,
                                               const std::vector<std::string>& addresses = {});

}  // namespace conductor::peer_status
