#include "core/conductor/member/commit_judge.hpp"

#include <algorithm>

namespace conductor::member {

namespace {

using control::CommitError;
using control::Descent;
using control::Holding;

// A refused sequencer stays on its parent, so each takes one place, and none can keep the own node from its
// turn.
constexpr std::size_t most_waiting_offers = 8;

constexpr const char* contested = "another member may have published a block of this number";
constexpr const char* foreign =
    "this conductor's node lacks the parent of this block: check that the caller has its own conductor's URL";
constexpr const char* unanswered =
    "this conductor's node does not say whether this block is on its chain: check execution.rpc";

control::Link link_of(const payload::Envelope& envelope) {
    return {{envelope.number, envelope.hash}, envelope.parent};
}

}  // namespace

void CommitJudge::commit(const payload::Envelope& envelope, const std::string& caller,
                         const control::CommitDone& done) {
    if (control::is_linked(link_of(envelope), deps_.logged_chain())) return judge(envelope, done, std::nullopt);
    const auto error = deps_.refusal(envelope);
    if (!error) return await_parent({envelope, caller, done});
    // A follower asks too, because a node that offers rivals must not be given leadership.
    done(*error);
    await_parent({envelope, caller, {}});
}

// A node repeats a commit only after it has given up on the last one.
void CommitJudge::await_parent(Offer offer) {
    const auto same = std::ranges::find_if(waiting_, [&](const Offer& other) {
        return other.envelope.parent == offer.envelope.parent && other.envelope.number == offer.envelope.number;
    });
    if (same == waiting_.end() && waiting_.size() < most_waiting_offers) {
        waiting_.push_back(std::move(offer));
        if (waiting_.size() == 1) ask_for_parent();
        return;
    }
    if (same != waiting_.end()) std::swap(*same, offer);
    if (offer.done) offer.done(CommitError{unanswered});
}

void CommitJudge::ask_for_parent() {
    const BlockNumber parent{waiting_.front().envelope.number.value() - 1};
    deps_.read_block(parent, [this](const control::Answer& answer) {
        const auto offer = std::move(waiting_.front());
        waiting_.pop_front();
        if (!waiting_.empty()) ask_for_parent();
        parent_read(offer, answer);
    });
}

// Silence is no consent, because one block of another chain in the log stops this one for good. The own node
// loses nothing: it offers its block again, and cannot build while its engine is away anyway.
void CommitJudge::parent_read(const Offer& offer, const control::Answer& parent) {
    const auto& envelope = offer.envelope;
    const auto holding = control::holding_of(envelope.parent, parent);
    if (holding == Holding::has || holding == Holding::cannot_tell)
        return judge(envelope, offer.done, std::nullopt);
    if (holding != Holding::silent) deps_.parent_denied(offer.caller);
    if (!offer.done) return;
    offer.done(deps_.refusal(envelope).value_or(holding == Holding::silent
                                                    ? CommitError{unanswered}
                                                    : CommitError{.text = foreign, .of_other_chain = true}));
}

void CommitJudge::judge(const payload::Envelope& envelope, const control::CommitDone& done,
                        const std::optional<control::Head>& held) {
    const auto chain = deps_.logged_chain();
    const auto descent = control::judge_commit(link_of(envelope), chain);
    const bool unproven = descent == Descent::skips && chain.head != held;
    if (!unproven) deps_.offered(descent == Descent::rival);
    if (!done) return;
    if (const auto error = deps_.refusal(envelope)) return done(*error);
    if (descent == Descent::rival) return done(CommitError{control::conflict_error});
    if (unproven && chain.head) return check_skip(envelope, done, *chain.head);
    if (!deps_.admits(link_of(envelope).block, chain.head)) return done(CommitError{contested});
    deps_.append(envelope, done);
}

// The log may grow meanwhile, so a block that passes is judged anew.
void CommitJudge::check_skip(const payload::Envelope& envelope, const control::CommitDone& done,
                             const control::Head& newest) {
    deps_.read_block(newest.number, [this, envelope, done, newest](const control::Answer& answer) {
        const auto holding = control::holding_of(newest.hash, answer);
        if (control::may_skip(holding)) return judge(envelope, done, newest);
        if (holding == Holding::silent) return done(CommitError{unanswered});
        deps_.offered(true);
        done(CommitError{control::conflict_error});
    });
}

}  // namespace conductor::member
