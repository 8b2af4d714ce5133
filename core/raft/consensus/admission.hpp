// Keeps the members of other clusters away from Raft, and gives each cluster exactly one id
// (docs/design/identity.md). Two clusters have equal terms and indices for different entries, so Raft itself
// would take their logs for the same.
//
// The owner passes every request and answer through this class before Raft::step(), and puts mark() into the
// Sender of everything that it sends. After each call it writes take_unsaved() to disk, ahead of Raft's later
// writes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/raft/consensus/cluster_id.hpp"
#include "core/raft/consensus/raft.hpp"

namespace conductor::consensus {

/// Why an answer to a request for `addressee` must not count; no value if it may. If two addresses led to one
/// process, its disk and its vote would count twice. hashicorp/raft leaves the id of some answers empty.
[[nodiscard]] std::optional<std::string> wrong_responder(const ServerId& addressee, const Sender& from);

class Admission {
public:
    /// `identity` and `stored` are what the directory holds. `random` becomes the id if this member creates
    /// one.
    Admission(Identity identity, const StoredState& stored, std::uint64_t random);

    /// Why the request is refused; no value if Raft may handle it. Answer a refusal with an ErrorReply, which
    /// carries no term. A pre-vote has no room for a mark on the wire, so its `from.cluster` has no value.
    [[nodiscard]] std::optional<std::string> check_request(const Raft& raft, const Sender& from,
                                                           const Message& request);
    /// Why the answer does not count; no value if it does. Give Raft an ErrorReply in place of a refused
    /// answer.
    [[nodiscard]] std::optional<std::string> check_answer(const Raft& raft, Instant now,
                                                          const ServerId& addressee, const Sender& from,
                                                          const Message& answer);
    /// Call it before the input Bootstrap. Does nothing if this member has data.
    void found(const Raft& raft);
    /// Call it after Output::elected: a member that is alone gets no answers.
    void elected(const Raft& raft, Instant now);

    /// The id of this member's cluster. Empty while it has no data, or the cluster has no id yet.
    [[nodiscard]] ClusterId mark(const Raft& raft) const;
    [[nodiscard]] const Identity& identity() const noexcept { return identity_; }
    /// The identity, if it has changed since the last call.
    [[nodiscard]] std::optional<Identity> take_unsaved();

private:
    [[nodiscard]] bool has_data(const Raft& raft) const;
    [[nodiscard]] bool is_stranger(const Raft& raft, const Sender& from, const Message& request) const;
    void follow(const Raft& raft, const Sender& leader, const Message& request);
    void create_id_if_none_exists(const Raft& raft, Instant now);
    void bind(const ClusterId& cluster);

    Identity identity_;
    bool had_data_;
    bool unsaved_{false};
    std::uint64_t random_;
    /// The members that have answered this leader in `asked_in` that they know no id.
    std::set<ServerId> without_id_;
    Term asked_in_;
};

}  // namespace conductor::consensus
