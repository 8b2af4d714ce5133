// What a member gives to OperatorMoves: the best successor, and the head of its node.
#include "core/conductor/member/member.hpp"

namespace conductor::member {

OperatorMoves::Dependencies Member::move_dependencies() {
    return {ports_.clock,
            ports_.raft,
            [this] { return peers(); },
            [this](std::function<void()> then) { loop_.prepare_transfer(ports_.relays(), std::move(then)); },
            std::bind_front(&Member::choose_successor, this),
            std::bind_front(&LeadershipHistory::operator_transfer, &history_),
            std::bind_front(&Member::read_own_head, this),
            [this] { return stranded(); },
            [this](const control::Line& line) { write_log(line); }};
}

void Member::choose_successor(const OperatorMoves::Chosen& done) {
    const auto& policy = settings_.policy;
    auto view = peers();
    // There is only one try, so the successor must have answered just now.
    control::mark_contacts(view, contacts_within(settings_.peers.lease_timeout));
    const auto successors = control::best_members(view, peer_status::Continuation::behind);
    if (!policy.added.chooses_target) return done({}, "it has compat=go");
    if (successors.empty()) return done({}, "no member is known to be ready to lead");
    const control::HandOverRequest request{.successors = successors,
                                           .strategy_binds = policy.strategy_binds,
                                           .merit = control::merit_of_best(view, successors)};
    ports_.raft.raft_calls().make(
        {{}, control::RankTargets{control::Cause::operator_asked, {}}, policy.rank_limit},
        [this, request, done](const control::Answer& answer) {
            const auto* ranked = std::get_if<control::Ranked>(&answer);
            const auto order = ranked != nullptr ? *ranked : control::Ranked{};
            const auto first = targets_in_order(self_, request, order).front();
            done(first, reason_for_first(request, order, first));
        });
}

// The head of a node that has dropped blocks is not the newest block of its execution client.
void Member::read_own_head(BlockHash hash, const NodeQueries::PayloadDone& done) {
    if (const auto head = node().node_head(); settings_.policy.witness || (head && head->hash == hash))
        return ports_.node.read_payload(head.value_or(control::Head{}), done);
    ports_.node.read_head([this, hash, done](const auto& newest) {
        if (!newest) return done(ErrorText{"the execution layer does not report its newest block"});
        if (newest->block.hash == hash) return ports_.node.read_payload(newest->block, done);
        done(ErrorText{"the newest block of the execution layer is " + to_hex(newest->block.hash) + ", not " +
                       to_hex(hash)});
    });
}

void Member::hand_over(const ServerId& target) {
    if (loop_.stopped()) return;
    moves_.transfer(target, {}, [this, target](const std::string& error) {
        if (error.empty() || error == control::not_leader_error) return;
        write_log({control::Level::error,
                   "failed to transfer leadership to server",
                   "",
                   {{"id", target.text()}, {"err", error}}});
    });
}

}  // namespace conductor::member
