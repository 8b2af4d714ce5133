#include "core/conductor/member/reorganisation_follower.hpp"

#include <algorithm>
#include <utility>

namespace conductor::member {

namespace {

// The nodes notice a reorganisation at about the same time, and no block comes until the second has reported.
constexpr Duration eager_poll_period = std::chrono::milliseconds{100};
constexpr Duration eager_polls_last = std::chrono::seconds{3};

}  // namespace

std::optional<ReorganisationFollower::Reset> ReorganisationFollower::due() const {
    const auto& node = deps_.watch.standing();
    const auto departure = node.proven_departure();
    if (!departure || !node.stored_head() || !deps_.raft.holds_lease()) return std::nullopt;
    const auto peers = deps_.peers();
    const auto& stored = *node.stored_head();
    const auto own_word =
        node.on_abandoned_branch() ? control::OwnNode::left_for_abandoned : control::OwnNode::left;
    if (!control::protocol_overrules(peers, departure->first(), stored, own_word)) return std::nullopt;
    const auto own = *node.node_head();
    // The second node has confirmed nothing below the first dropped block.
    if (departure->exact && own.number < departure->common) return std::nullopt;
    // Nodes that have already derived the next blocks would overrule those of this node again. If they are
    // enough, one of them gets leadership, and resets to its own head.
    const bool others_are_further = std::ranges::all_of(peers.rows, [&](const peer_status::PeerEntry& row) {
        return !row.status.first_left || (row.status.head && row.status.head->number > own.number);
    });
    if (!departure->replaced && others_are_further &&
        !control::followers_of_l1(peers, stored, control::OwnNode::undecided).empty())
        return std::nullopt;
    return Reset{stored, own, departure->replaced, std::min(departure->common, own.number)};
}

void ReorganisationFollower::consider() {
    if (resetting_) return;
    if (!due()) return poll_again_soon();
    resetting_ = true;
    // The evidence may be a second old, and a node that derives blocks moves on.
    deps_.watch.look([this] {
        const auto reset = due();
        if (!reset) return void(resetting_ = false);
        fetch(*reset);
    });
}

void ReorganisationFollower::poll_again_soon() {
    const auto departure = deps_.watch.standing().proven_departure();
    if (!departure || deps_.clock.now() > departure->since + eager_polls_last) return;
    if (!deps_.raft.holds_lease() || std::exchange(poll_due_, true)) return;
    deps_.poller.poll_again();
    deps_.clock.after(eager_poll_period, [this] {
        poll_due_ = false;
        consider();
    });
}

void ReorganisationFollower::fetch(const Reset& reset) {
    deps_.node.read_payload(reset.to, [this, reset](const Result<payload::Envelope, ErrorText>& head) {
        head ? commit(reset, *head) : fail(head.error().text);
    });
}

void ReorganisationFollower::commit(const Reset& reset, const payload::Envelope& head) {
    // Leadership, the log or the reports may have changed while the node was asked.
    if (const auto still = due(); !still || still->from != reset.from) return void(resetting_ = false);
    deps_.raft.reset_head(head, [this, reset](const Result<void, control::CommitError>& stored) {
        if (!stored) return fail(stored.error().text);
        resetting_ = false;
        announce(reset);
    });
}

void ReorganisationFollower::announce(const Reset& reset) {
    errors_.reset();
    const auto depth = reset.from.number.value() - reset.common.value();
    const auto* cause = reset.replaced ? "replaced" : "dropped";
    deps_.observer.write_log({control::Level::warn,
                              "the chain has reorganised, giving up stored blocks",
                              "reorganisation",
                              {{"depth", depth},
                               {"cause", std::string{cause}},
                               {"number", reset.to.number.value()},
                               {"hash", to_hex(reset.to.hash)}},
                              control::Milestone::reorganised,
                              "the protocol has " + std::string{cause} + " " + std::to_string(depth) +
                                  (depth == 1 ? " stored block" : " stored blocks") +
                                  "; the chain continues from block " +
                                  std::to_string(reset.to.number.value())});
    deps_.observer.count({.counter = control::Counter::reorganisations, .reason = cause, .depth = depth});
}

// The next look tries again.
void ReorganisationFollower::fail(const std::string& error) {
    resetting_ = false;
    if (!errors_.pass(deps_.clock.now(), error)) return;
    deps_.observer.write_log({control::Level::error,
                              "failed to follow a reorganisation",
                              "reorganisation_failed",
                              {{"err", error}}});
}

}  // namespace conductor::member
