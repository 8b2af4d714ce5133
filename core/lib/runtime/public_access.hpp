// Tells private addresses from public ones, and what a caller at a public one may do without a credential
// (docs/security.md#public-addresses). No function here blocks or sends a packet. Any thread.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "core/lib/base/live.hpp"
#include "core/lib/runtime/call_evidence.hpp"

namespace conductor {

/// Loopback, link-local, or a range that the internet does not route. An IPv4-mapped address counts as IPv4.
[[nodiscard]] bool in_private_range(const boost::asio::ip::address& address);
/// Whether this host has the address now.
[[nodiscard]] bool is_own_address(const boost::asio::ip::address& address);
/// The address from which this host would call `to`; empty without a route or a free descriptor.
[[nodiscard]] std::optional<boost::asio::ip::address> source_towards(const boost::asio::ip::address& to);

/// The default serves everybody.
struct PublicAccess {
    bool changes{true};     ///< an operator's calls that change something
    bool node_calls{true};  ///< the changes that a node makes; `commits` can open them too
    bool raft{true};
    std::vector<boost::asio::ip::address> members{};  ///< always served
    std::shared_ptr<CommitEvidence> commits{std::make_shared<CommitEvidence>()};
    std::shared_ptr<MemberEvidence> raft_calls{std::make_shared<MemberEvidence>()};

    /// Whether the address is public, and not that of a member.
    [[nodiscard]] bool is_stranger(const boost::asio::ip::address& caller) const;
};

/// Null serves everybody.
using LivePublicAccess = std::shared_ptr<const Live<PublicAccess>>;

}  // namespace conductor
