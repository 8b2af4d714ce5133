// Opens the Raft port and determines the address under which the other members know this one. Log lines and
// errors are those of op-conductor. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>

#include "core/config/settings.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/node/raft_links.hpp"

namespace conductor::daemon {

/// Appended to the error if consensus.addr is not an address of this host, as behind NAT.
inline constexpr const char* advertise_hint =
    "; listen on 0.0.0.0 and put this address with its port into OP_CONDUCTOR_CONSENSUS_ADVERTISED "
    "(consensus.advertised)";

struct RaftAddress {
    std::string configured;  ///< host:port for the cluster membership; a host name stays unresolved
    std::string header;      ///< identifies this member in the header of every Raft message
};

/// Makes `links` listen and gives it this member's address. That is `consensus.advertised`, else the bound
/// address, else the host's name if the bound address is a wildcard and `compat_go` is off.
/// Waits up to 10 s for each name lookup, and up to a minute if an outgoing connection occupies the port.
/// An error is the text after `failed to create raft consensus: `.
[[nodiscard]] boost::asio::awaitable<Result<RaftAddress, ErrorText>> open_raft_port(
    config::ConsensusSettings consensus, bool compat_go, raft_node::RaftLinks& links);

}  // namespace conductor::daemon
