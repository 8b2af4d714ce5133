#include "core/conductor/member/operator_moves.hpp"

#include "core/lib/base/text.hpp"

namespace conductor::member {

namespace {

constexpr Duration successor_poll = std::chrono::milliseconds{5};
constexpr const char* shut_down_error = "raft is already shutdown";

}  // namespace

bool OperatorMoves::leads() const {
    return deps_.raft.runs() && deps_.raft.raft().role() == consensus::Role::leader;
}

std::string OperatorMoves::transfer_refusal(const std::optional<ServerId>& target) const {
    if (target == self_) return "cannot transfer leadership to itself";
    return !stopped_ && leads() ? "" : control::not_leader_error;
}

void OperatorMoves::transfer(const std::optional<ServerId>& target, const std::string& by,
                             const control::OperatorDone& done) {
    if (const auto refusal = transfer_refusal(target); !refusal.empty()) return done(refusal);
    // An empty id would let Raft choose. An unset variable in a script must not do that.
    if (target && target->empty()) return done("cannot find replication state for \"\"");
    const auto chosen = [this, target, by, done](const ServerId& successor, const std::string& why) {
        const auto ask_raft = [this, target, by, done, successor, why] {
            if (stopped_) return done(shut_down_error);
            begin({target, deps_.raft.raft().last().index, deps_.clock.now() + transfer_limit_, done},
                  successor, why, by);
        };
        // The preparation may stop the sequencer. A script that repeats a refused call would stop the chain.
        if (stopped_ || deps_.raft.raft().transfer_refusal(successor)) return ask_raft();
        deps_.prepare_transfer(ask_raft);
    };
    target ? chosen(*target, {}) : deps_.choose(chosen);
}

void OperatorMoves::begin(const Transfer& transfer, const ServerId& target, const std::string& why,
                          const std::string& by) {
    const auto ended = std::make_shared<bool>(false);
    deps_.raft.transfer(
        target, transfer.named.has_value(), [this, transfer, ended](const RaftPort::TransferResult& result) {
            using enum consensus::RejectReason;
            *ended = true;
            const bool began = result.error.empty() || result.why == transfer_timeout ||
                               result.why == timeout_now_failed || result.why == leadership_lost;
            if (!began) return transfer.done(result.error);
            await_successor(transfer, result.error.empty() ? "leadership transfer failed" : result.error);
        });
    if (!*ended) deps_.transfer_began(target, why, by);
}

// Raft reports success when this member steps down, but any member may win the election. After a timeout the
// target may still win, until this member holds its lease again. So the result depends on the next leader.
void OperatorMoves::await_successor(const Transfer& transfer, const std::string& error) {
    deps_.clock.after(successor_poll, [this, transfer, error] {
        if (stopped_) return transfer.done(shut_down_error);
        const auto leader = deps_.raft.leader();
        const bool decided = leads() ? deps_.raft.holds_lease()
                                     : !leader.id.empty() && deps_.raft.raft().commit_index() > transfer.last;
        if (!decided && deps_.clock.now() < transfer.until) return await_successor(transfer, error);
        if (leader.id.empty()) return transfer.done(error + ": no leader is known");
        if (transfer.named ? leader.id != transfer.named : leader.id == self_)
            return transfer.done(error + ": the leader is " + leader.id.text());
        deps_.log({control::Level::info,
                   "leadership was transferred",
                   "handed_over",
                   {{"leader_id", leader.id.text()}, {"addr", leader.address}}});
        transfer.done({});
    });
}

std::string OperatorMoves::reset_refusal() const {
    if (stopped_ || !deps_.raft.holds_lease()) return control::not_leader_error;
    // op-conductor ignores the reset, and keeps the old head until the new branch has passed it. That is better
    // than a chain that no node can continue.
    if (deps_.stranded()) return {};
    const auto peers = deps_.peers();
    std::vector<std::string> others;
    for (const auto& server : deps_.raft.membership().servers) {
        const auto* row = peers.find(server.id);
        const bool conductord =
            row != nullptr && row->known && row->status.protocol == peer_status::Protocol::conductord;
        if (server.id != self_ && !conductord) others.push_back(server.id.text());
    }
    return others.empty() ? ""
                          : "cannot reset: not every member is known to be conductord: " + text::join(others);
}

void OperatorMoves::reset_head(BlockHash hash, const control::OperatorDone& done) {
    if (const auto refusal = reset_refusal(); !refusal.empty()) return done(refusal);
    if (std::exchange(resetting_, true)) return done("cannot reset: another reset is under way");
    deps_.read_head(hash, [this, hash, done](const Result<payload::Envelope, ErrorText>& head) {
        resetting_ = false;
        if (!head) return done("cannot reset: " + head.error().text);
        // Membership and leadership may have changed meanwhile.
        if (const auto refusal = reset_refusal(); !refusal.empty()) return done(refusal);
        deps_.raft.reset_head(
            *head, [this, number = head->number, hash, done](const Result<void, control::CommitError>& stored) {
                if (!stored) return done("failed to apply payload envelope: " + stored.error().text);
                deps_.log({control::Level::warn,
                           "the unsafe head was reset by an operator",
                           "head_reset",
                           {{"number", number.value()}, {"hash", to_hex(hash)}}});
                done({});
            });
    });
}

}  // namespace conductor::member
