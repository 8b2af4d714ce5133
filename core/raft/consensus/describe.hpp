// Error texts and names for the results of Raft. Texts for clients equal those of hashicorp/raft byte for byte,
// because clients match them. Pure.
#pragma once

#include <string>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/vote.hpp"

namespace conductor::consensus {

/// The error text for a client. `detail` is that of Refused.
[[nodiscard]] std::string client_text(RejectReason why, const std::string& detail);
[[nodiscard]] inline std::string client_text(const Refused& refused) {
    return client_text(refused.why, refused.detail);
}

/// As Go's %+v prints them inside its errors: `{[{Voter id addr} {Nonvoter id addr}]}`, `{Voter id addr}`.
[[nodiscard]] std::string go_text(const Configuration& configuration);
[[nodiscard]] std::string go_text(const Server& server);

/// The value of `why` in the log line `vote refused`.
[[nodiscard]] const char* name_of(VoteDecision decision) noexcept;

}  // namespace conductor::consensus
