// How a member's own node has last called it. A node calls only while it sequences, so a follower's record is
// the only sign that a change of the locks would stop the next failover. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/auth/identity.hpp"

namespace conductor::auth {

struct NodeCall {
    std::optional<Digest> token{};
    std::optional<std::string> certificate{};  ///< the name in a client's certificate
    bool plain{false};                         ///< without TLS and not from loopback
};

enum class NodeCredential : std::uint8_t {
    refused,
    superseded,  ///< valid, but a later line has the same name and role, as during a renewal
    valid,
};

[[nodiscard]] NodeCall node_call(const Proof& proof, bool plain);
/// What `auth.mode=enforce` would make of that call with these credentials.
[[nodiscard]] NodeCredential judge(const NodeCall& call, const std::vector<Credential>& credentials);

}  // namespace conductor::auth
