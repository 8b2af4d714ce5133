#include "core/conductor/member/node_watch.hpp"

#include <utility>

namespace conductor::member {

NodeWatch::NodeWatch(Dependencies deps, Duration limit)
    : deps_{std::move(deps)}, limit_{limit}, standing_{deps_.clock.now()} {}

void NodeWatch::open(bool unstored) {
    saved_unstored_ = unstored;
    if (unstored) standing_.restore_unstored();
    pass_on();
}

void NodeWatch::stored_moved(const control::Head& head) {
    standing_.stored_moved(deps_.clock.now(), head);
    if (passed_on_.forked_at) pass_on();
}

void NodeWatch::offered(bool rival) {
    const bool report = standing_.offered(deps_.clock.now(), rival);
    if (rival || passed_on_.offers_rival) pass_on();
    if (!report) return;
    deps_.loop.sibling_refused();
    look([] {});  // the rival may be the first block after a reorganisation
}

void NodeWatch::check_skip(const control::Head& stored, std::function<void(bool)> done) {
    deps_.node.read_block(stored.number, [this, stored, done = std::move(done)](const control::Answer& block) {
        done(control::may_skip(stored, block, deps_.loop.policy().situation().active));
    });
}

void NodeWatch::look(std::function<void()> done) {
    waiting_.push_back(std::move(done));
    if (waiting_.size() > 1) return;
    ++looks_;
    reading_head_ = true;
    deps_.node.read_head(limit_, [this, until = deps_.clock.now() + limit_](const auto& head) {
        reading_head_ = false;
        head_read(head, until);
    });
}

// If the further questions take too long, the callers get the head alone, and a later one gets the judgement.
void NodeWatch::head_read(const std::optional<control::Link>& head, Instant until) {
    const auto stored = standing_.node_seen(deps_.clock.now(), head, deps_.applied_chain());
    deps_.loop.node_seen(standing_.node_head());
    if (!head) return end_look();
    deps_.clock.after(until - deps_.clock.now(), [this, look = looks_] {
        if (look == looks_ && !waiting_.empty()) end_look();
    });
    if (!stored) return ask_for_evidence(*head);
    if (std::exchange(reading_ancestor_, true)) return;
    deps_.node.read_block(stored->number, [this, head, stored](const control::Answer& block) {
        reading_ancestor_ = false;
        standing_.block_read(*stored, block);
        ask_for_evidence(*head);
    });
}

// A consensus node that hangs must not delay every report of the head, so no look waits for an older question.
void NodeWatch::ask_for_evidence(const control::Link& newest) {
    if (!deps_.loop.policy().goes_by_ancestry() || std::exchange(reading_evidence_, true)) return end_look();
    deps_.node.read_evidence(newest, [this, newest](const std::optional<Evidence>& evidence) {
        if (evidence && evidence->obstacle.empty())
            standing_.evidence_read(deps_.clock.now(), newest.block, *evidence, deps_.applied_chain());
        else
            standing_.evidence_failed(evidence ? evidence->obstacle : "");
        deps_.loop.node_seen(standing_.node_head());
        find_first_left();
    });
}

// If the node does not answer, the next look goes on with the search. A block that it has pruned counts as
// common.
void NodeWatch::find_first_left() {
    const auto stored = standing_.next_to_compare(deps_.applied_chain());
    reading_evidence_ = stored.has_value();
    if (!stored) return end_look();
    deps_.node.read_block(stored->number, [this, stored](const control::Answer& answer) {
        const auto* failed = std::get_if<control::Failed>(&answer);
        if (failed != nullptr && failed->kind != control::FailureKind::not_found) {
            reading_evidence_ = false;
            return end_look();
        }
        standing_.compared(*stored, failed != nullptr || std::get<control::HeadIs>(answer).head == *stored);
        find_first_left();
    });
}

void NodeWatch::end_look() {
    pass_on();
    if (reading_head_) return;  // the waiting callers need that newer read
    for (const auto& done : std::exchange(waiting_, {})) done();
    deps_.looked();
}

void NodeWatch::pass_on() {
    standing_.follow(deps_.loop.policy().situation());
    const auto current = standing_.standing(deps_.clock.now());
    if (std::exchange(passed_on_, current) != current) deps_.loop.node_judged(current);
    if (saved_unstored_ && std::exchange(*saved_unstored_, current.unstored) != current.unstored)
        deps_.save_unstored(current.unstored);
}

}  // namespace conductor::member
