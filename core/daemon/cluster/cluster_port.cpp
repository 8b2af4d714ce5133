#include "core/daemon/cluster/cluster_port.hpp"

#include <algorithm>
#include <utility>

#include "core/daemon/node/node_port.hpp"
#include "core/lib/base/check.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"

namespace conductor::daemon {

using control::Failed;
using control::FailureKind;

namespace {

FailureKind kind_of(const std::optional<consensus::RejectReason>& why) {
    if (!why) return FailureKind::other;
    switch (*why) {
        case consensus::RejectReason::not_leader:
        case consensus::RejectReason::leadership_lost:
            return FailureKind::not_leader;
        case consensus::RejectReason::transfer_in_progress:
            return FailureKind::transfer_in_progress;
        case consensus::RejectReason::timed_out:
        case consensus::RejectReason::transfer_timeout:
            return FailureKind::timed_out;
        default:
            return FailureKind::other;
    }
}

Failed failed(const raft_node::RequestError& error) {
    return {kind_of(error.why), error.text};
}

control::RoundRobin round_robin(const std::vector<ServerId>& targets,
                                const std::vector<plugin::TransferMember>& members) {
    control::RoundRobin out;
    out.voters = static_cast<std::size_t>(std::ranges::count(members, true, &plugin::TransferMember::voter));
    for (const auto& target : targets)
        for (const auto& member : members)
            if (member.id == target) out.addresses.push_back(member.address);
    return out;
}

}  // namespace

void ClusterPort::open(chain_log::ChainLog& raft_node) {
    raft_node_ = &raft_node;
    if (eligibility_) raft_node_->set_eligibility(*eligibility_);
}

void ClusterPort::set_eligibility(const control::Eligibility& eligibility) {
    eligibility_ = {eligibility.eligible, eligibility.other_eligible, eligibility.why};
    if (raft_node_ != nullptr) raft_node_->set_eligibility(*eligibility_);
}

void ClusterPort::set_strategy(plugin::LeaderTransfer& strategy, std::function<peer_status::View()> peers) {
    strategy_ = &strategy;
    peers_ = std::move(peers);
}

void ClusterPort::make(const control::Action& action, Done done) {
    if (const auto* task = std::get_if<control::RankTargets>(&action.task))
        return rank(*task, action.limit, std::move(done));
    if (raft_node_ == nullptr) return done(Failed{FailureKind::not_leader, control::not_leader_error});
    if (std::holds_alternative<control::ConfirmLeadership>(action.task)) return confirm(std::move(done));
    if (const auto* task = std::get_if<control::CommitPayload>(&action.task))
        return commit(task->block, std::move(done));
    const auto* task = std::get_if<control::TransferLeadership>(&action.task);
    CONDUCTOR_CHECK(task != nullptr);  // all other tasks go to NodePort
    transfer(*task, std::move(done));
}

void ClusterPort::confirm(Done done) {
    raft_node_->confirm(
        [done = std::move(done)](Result<chain_log::ConfirmedHead, raft_node::RequestError> head) {
            if (!head) return done(failed(head.error()));
            control::Confirmed confirmed;
            confirmed.term = head->term;
            if (head->head) confirmed.head = control::Head{head->head->number, head->head->hash};
            confirmed.postable_from = head->postable_from;
            done(confirmed);
        });
}

void ClusterPort::commit(const peer_status::Head& block, Done done) {
    auto envelope = fetched_payload_.take(block);
    if (!envelope) return done(Failed{FailureKind::other, "the payload that was fetched is gone"});
    raft_node_->commit_compared(*envelope,
                                [done = std::move(done)](const Result<void, control::CommitError>& stored) {
                                    if (stored) return done(control::Done{});
                                    done(Failed{FailureKind::other, stored.error().text});
                                });
}

void ClusterPort::transfer(const control::TransferLeadership& task, Done done) {
    raft_node_->transfer(task.target,
                         [done = std::move(done)](const Result<void, raft_node::RequestError>& result) {
                             if (result) return done(control::Done{});
                             done(failed(result.error()));
                         });
}

// If the strategy names no target or fails, consensus chooses one.
void ClusterPort::rank(const control::RankTargets& task, Duration limit, Done done) {
    auto request = strategy_ != nullptr ? request_of(task) : plugin::TransferRequest{};
    const bool member =
        std::ranges::find(request.members, self_, &plugin::TransferMember::id) != request.members.end();
    if (!member) return done(control::Ranked{});
    auto respond = [done = std::move(done), members = request.members, view = peers_(),
                    is_round_robin = strategy_->id() == opstack::round_robin_id](
                       Result<std::vector<ServerId>, plugin::CallError> order) {
        if (!order) return done(failure_of(order.error()));
        control::Ranked ranked{std::move(*order)};
        // A strategy may ignore health, as round robin does.
        std::erase_if(ranked.targets, [&](const ServerId& id) {
            const auto* row = view.find(id);
            return row != nullptr && (!row->member.voter || !control::may_lead(row->status));
        });
        if (is_round_robin) ranked.round_robin = round_robin(ranked.targets, members);
        done(std::move(ranked));
    };
    strategy_->rank(std::move(request), limit, std::move(respond));
}

plugin::TransferRequest ClusterPort::request_of(const control::RankTargets& task) const {
    plugin::TransferRequest request;
    request.cause = task.cause;
    request.own = self_;
    if (raft_node_ == nullptr) return request;
    if (const auto& head = raft_node_->head().head()) request.head = head->number;
    const auto view = peers_();
    for (const auto& server : raft_node_->membership().servers) {
        plugin::TransferMember member;
        member.id = server.id;
        member.address = server.address;
        member.voter = server.suffrage == consensus::Suffrage::voter;
        if (const auto* row = view.find(server.id)) {
            member.health = row->status.health;
            member.paused = row->status.paused;
            member.overridden = row->status.overridden;
            member.ready = row->status.ready;
            if (row->status.head) member.head = row->status.head->number;
            member.heard_age = row->age;
        }
        const auto failure =
            std::ranges::find_if(task.failed, [&](const auto& each) { return each.id == server.id; });
        if (failure != task.failed.end()) member.failure_age = failure->age;
        request.members.push_back(std::move(member));
    }
    return request;
}

}  // namespace conductor::daemon
