// Words for what the protocol did and refused. What clients see equals Go's library byte for byte
// (raft-wire 7.1), because they match on it. Pure.
#pragma once

#include <string>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/vote.hpp"

namespace conductor::consensus {

/// What a client is told. `detail` as in Refused.
[[nodiscard]] std::string client_text(RejectReason why, const std::string& detail);
[[nodiscard]] inline std::string client_text(const Refused& refused) {
    return client_text(refused.why, refused.detail);
}

/// As Go's %+v prints them inside its errors: `{[{Voter id addr} {Nonvoter id addr}]}`, `{Voter id addr}`.
[[nodiscard]] std::string go_text(const Configuration& configuration);
[[nodiscard]] std::string go_text(const Server& server);

/// The value of `why` in the log line `vote refused`.
[[nodiscard]] const char* name_of(VoteDecision verdict) noexcept;

}  // namespace conductor::consensus
