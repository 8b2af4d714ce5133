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
    if (!control::protocol_overrules(peers, *node.stored_head())) return std::nullopt;
    Reset reset{*node.stored_head(), *node.node_head(), departure->replaced};
    const auto chain = deps_.raft.applied_chain();
    const auto own = reset.to.number;
    // A node that has derived other blocks may have gone back into the log since.
    if (reset.replaced && chain.hash_at(own) != reset.to.hash) return reset;
    // The second node confirms only the blocks that it has left itself. If this node has gone back further, it
    // may be wrong about the rest. A higher head on another branch does not show where that node has left the
    // log. If all reports are of that kind, one of those members must lead, and reset to its own head.
    bool reported = false, confirmed = false;
    for (const auto& row : peers.rows) {
        if (row.status.left != reset.from) continue;
        const auto& head = row.status.head;
        const bool higher = head && head->number > own;
        const bool in_log =
            higher && head->number < reset.from.number && chain.hash_at(head->number) == head->hash;
        reported = true;
        confirmed = confirmed || !higher || in_log;
        if (in_log && head->number > reset.to.number) reset.to = *head;
    }
    if (reported && !confirmed) return std::nullopt;
    return reset;
}

void ReorganisationFollower::consider() {
    if (resetting_) return;
    if (!due()) return poll_again_soon();
    resetting_ = true;
    // The evidence may be a second old, and a node that derives blocks moves on.
    deps_.watch.look([this] {
        const auto reset = due();
        if (!reset) return void(resetting_ = false);
        find_common_block(*reset, std::min(reset->from.number, reset->to.number).next());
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

// A binary search, only for the depth that is reported. A block that either side cannot show counts as common.
void ReorganisationFollower::find_common_block(Reset reset, BlockNumber differs) {
    if (deps_.raft.applied_chain().hash_at(reset.to.number) == reset.to.hash) reset.common = reset.to.number;
    if (reset.common.next() >= differs) return fetch(reset);
    const BlockNumber middle{reset.common.value() + (differs.value() - reset.common.value()) / 2};
    deps_.node.read_block(middle, [this, reset, middle, differs](const control::Answer& answer) mutable {
        const auto* block = std::get_if<control::HeadIs>(&answer);
        const auto stored = deps_.raft.applied_chain().hash_at(middle);
        const bool same = block == nullptr || !stored || *stored == block->head.hash;
        if (same) reset.common = middle;
        find_common_block(reset, same ? differs : middle);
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
                                  "; the chain goes on from block " + std::to_string(reset.to.number.value())});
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
