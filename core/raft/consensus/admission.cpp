#include "core/raft/consensus/admission.hpp"

#include <algorithm>
#include <utility>

#include "core/raft/consensus/membership.hpp"

namespace conductor::consensus {

namespace {

std::optional<Term> term_of_request(const Message& request) {
    if (const auto* append = std::get_if<AppendRequest>(&request)) return append->term;
    if (const auto* vote = std::get_if<VoteRequest>(&request)) return vote->term;
    if (const auto* snapshot = std::get_if<SnapshotRequest>(&request)) return snapshot->term;
    return std::nullopt;
}

// Whether an empty log can accept the request.
bool begins_a_log(const Message& request) {
    if (const auto* append = std::get_if<AppendRequest>(&request))
        return append->prev.index == LogIndex{} && !append->entries.empty();
    return std::holds_alternative<SnapshotRequest>(request);
}

std::string other_cluster(const ServerId& member, const ClusterId& cluster) {
    return member.text() + " has the data of another cluster" +
           (cluster.empty() ? "" : " (" + to_text(cluster) + ")");
}

}  // namespace

std::optional<std::string> wrong_responder(const ServerId& addressee, const Sender& from) {
    if (from.id.empty() || from.id == addressee) return std::nullopt;
    return "this is " + from.id.text();
}

Admission::Admission(Identity identity, const StoredState& stored, std::uint64_t random)
    : identity_{std::move(identity)},
      had_data_{!stored.entries.empty() || stored.snapshot || stored.hard_state.acked_end != Position{}},
      random_{random} {
    if (had_data_) return;
    // The id was written ahead of entries that never followed, or the log was deleted.
    unsaved_ = !identity_.cluster.empty() || !identity_.former.empty();
    identity_ = {identity_.member};
}

bool Admission::has_data(const Raft& raft) const {
    return had_data_ || raft.last() != Position{};
}

ClusterId Admission::mark(const Raft& raft) const {
    return has_data(raft) ? identity_.cluster : ClusterId{};
}

std::optional<Identity> Admission::take_unsaved() {
    if (!std::exchange(unsaved_, false)) return std::nullopt;
    return identity_;
}

void Admission::bind(const ClusterId& cluster) {
    if (std::exchange(identity_.cluster, cluster) != cluster) unsaved_ = true;
}

// ---- requests ----

std::optional<std::string> Admission::check_request(const Raft& raft, const Sender& from,
                                                    const Message& request) {
    const auto own = mark(raft);
    if (!own.empty() && from.cluster == own) return std::nullopt;
    if (has_data(raft) && is_stranger(raft, from, request))
        return raft.is_sole_voter() ? only_voter_elsewhere : other_cluster(identity_.member, own);
    if (own.empty()) follow(raft, from, request);
    return std::nullopt;
}

// This member has data, and the sender has not shown this member's id.
bool Admission::is_stranger(const Raft& raft, const Sender& from, const Message& request) const {
    const auto& own = identity_.cluster;
    const auto theirs = from.cluster.value_or(ClusterId{});
    if (!own.empty() && !theirs.empty()) return true;

    // Every member of a recovered cluster has reached the term of the recovery. If one that was left behind
    // learned that term, it could win a later one among its kind and overwrite the survivor.
    const auto term = term_of_request(request);
    if (term && *term < own.recovered_in) return true;
    if (raft.term() < theirs.recovered_in) return true;

    const auto& members = raft.latest_configuration();
    if (find_server(members, from.id) != nullptr) return false;
    if (std::ranges::find(identity_.former, from.id) != identity_.former.end()) return true;
    // Only one side has an id, and nothing else shows that both belong together. A sender without a mark, or a
    // cluster without an id, must pass: its leader may have joined while this member was away.
    const bool one_has_id = from.cluster && own != theirs;
    return one_has_id && !members.servers.empty() && from.id != raft.leader().id;
}

// A deposed leader must not pass on its id: its successor may have found that no member knows one.
void Admission::follow(const Raft& raft, const Sender& leader, const Message& request) {
    const auto term = term_of_request(request);
    if (!term || std::holds_alternative<VoteRequest>(request) || *term < raft.term()) return;
    const bool takes_id = has_data(raft) ? !raft.is_sole_voter() : begins_a_log(request);
    if (takes_id) bind(leader.cluster.value_or(ClusterId{}));
}

// ---- answers ----

std::optional<std::string> Admission::check_answer(const Raft& raft, Instant now, const ServerId& addressee,
                                                   const Sender& from, const Message& answer) {
    if (auto refusal = wrong_responder(addressee, from)) return refusal;
    if (!from.cluster) return std::nullopt;
    const auto own = mark(raft);
    if (!own.empty()) {
        if (from.cluster->empty() || *from.cluster == own) return std::nullopt;
        return other_cluster(addressee, *from.cluster);
    }
    if (raft.term() < from.cluster->recovered_in) return other_cluster(addressee, *from.cluster);

    const auto* append = std::get_if<AppendReply>(&answer);
    const bool follows = append != nullptr && raft.role() == Role::leader && append->term == raft.term() &&
                         find_server(raft.latest_configuration(), addressee) != nullptr;
    if (!follows) return std::nullopt;
    bind(*from.cluster);  // an earlier leader may have created an id and reached only this member
    if (std::exchange(asked_in_, raft.term()) != raft.term()) without_id_.clear();
    without_id_.insert(addressee);
    create_id_if_none_exists(raft, now);
    return std::nullopt;
}

// ---- new ids ----

void Admission::found(const Raft& raft) {
    if (!has_data(raft)) bind(ClusterId::from(random_));
}

void Admission::elected(const Raft& raft, Instant now) {
    create_id_if_none_exists(raft, now);
}

// Two ids would split the cluster for good. A majority is therefore not enough: every member must have said in
// this term that it knows none, after which it takes none from an earlier leader. The configuration must be
// committed, or a member that was not asked could come back.
void Admission::create_id_if_none_exists(const Raft& raft, Instant now) {
    if (!identity_.cluster.empty() || !raft.holds_lease(now)) return;
    if (raft.latest_configuration_index() > raft.commit_index()) return;
    const auto knows_none = [&](const Server& server) {
        return server.id == identity_.member || (asked_in_ == raft.term() && without_id_.contains(server.id));
    };
    if (std::ranges::all_of(raft.latest_configuration().servers, knows_none)) bind(ClusterId::from(random_));
}

}  // namespace conductor::consensus
