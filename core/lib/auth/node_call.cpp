#include "core/lib/auth/node_call.hpp"

#include <algorithm>

namespace conductor::auth {

NodeCall node_call(const Proof& proof, bool plain) {
    NodeCall call{.plain = plain};
    if (const auto token = token_of(proof.authorization)) call.token = digest_of(*token);
    if (proof.certificate && !proof.member) call.certificate = *proof.certificate;
    return call;
}

NodeCredential judge(const NodeCall& call, const std::vector<Credential>& credentials) {
    const auto may_commit = [](const Credential& line) { return Roles{line.role}.satisfy(Role::node); };
    if (std::ranges::any_of(credentials, [&](const Credential& line) {
            return may_commit(line) && line.name == call.certificate;
        }))
        return NodeCredential::valid;
    const auto used = std::ranges::find_if(
        credentials, [&](const Credential& line) { return may_commit(line) && line.digest == call.token; });
    if (used == credentials.end()) return NodeCredential::refused;
    const auto renews = [&](const Credential& line) {
        return line.name == used->name && line.role == used->role;
    };
    return std::any_of(used + 1, credentials.end(), renews) ? NodeCredential::superseded
                                                            : NodeCredential::valid;
}

}  // namespace conductor::auth
