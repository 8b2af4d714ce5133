#include "core/conductor/member/node_watch.hpp"

#include <algorithm>
#include <utility>

namespace conductor::member {

namespace {

// The commit of a program's last block may still be on its way when that program fails.
constexpr Duration last_commit_time = std::chrono::milliseconds{250};

}  // namespace

NodeWatch::NodeWatch(Dependencies deps, Duration limit, Duration grace)
    : deps_{std::move(deps)}, limit_{limit}, standing_{deps_.clock.now()}, hearing_{grace} {}

void NodeWatch::open(bool unstored) {
    saved_unstored_ = unstored;
    if (unstored) standing_.restore_unstored();
    pass_on();
}

void NodeWatch::stored_moved(const control::Head& head) {
    standing_.stored_moved(deps_.clock.now(), head);
    const auto& situation = deps_.loop.policy().situation();
    if (situation.leads && situation.sequencer.active() != control::Active::no) built_at_ = deps_.clock.now();
    hearing_.block_stored(deps_.clock.now(), head,
                          !situation.leads && situation.sequencer.active() != control::Active::yes);
    note_hearing();
    if (passed_on_.forked_at || passed_on_.silent_since) pass_on();
}

void NodeWatch::offered(bool rival) {
    const bool report = standing_.offered(deps_.clock.now(), rival);
    if (rival || passed_on_.offers_rival) pass_on();
    if (!report) return;
    deps_.loop.sibling_refused();
    look([] {});  // the rival may be the first block after a reorganisation
}

void NodeWatch::glance(std::function<void()> done) {
    glances_.push_back(std::move(done));
    if (glances_.size() > 1) return;
    deps_.clock.after(limit_, [this] {
        pass_on();
        for (const auto& waiting : std::exchange(glances_, {})) waiting();
    });
    look({});
}

void NodeWatch::look(std::function<void()> done) {
    if (done) looks_.push_back(std::move(done));
    if (look_began_) return;
    look_began_ = deps_.clock.now();
    ask(head_);
    deps_.node.read_head([this](const auto& head) {
        head_.end(deps_.clock.now(), head ? std::nullopt : std::optional{head.error()});
        if (head) return head_read(*head);
        head_lost();
        end_look();
    });
}

// The last answer counts until the program has been silent for too long. The question stays open even then.
void NodeWatch::ask(Questions& questions) {
    questions.open = deps_.clock.now();
    if (!questions.unanswered_since) questions.unanswered_since = deps_.clock.now();
    if (!questions.missed_from) questions.missed_from = deps_.clock.now() + questions.usual;
    deps_.clock.after(control::silence_limit, [this] {
        if (is_silent(head_)) head_lost();
        if (!node_hangs()) return pass_on();
        standing_.evidence_failed();
        end_look();
    });
}

// A port whose answers all come late is in one long silence. If it begins to refuse connections, that is a new
// one.
void NodeWatch::Questions::end(Instant now, const std::optional<control::Failed>& failure) {
    const auto took = now - std::exchange(open, {}).value_or(now);
    const bool had_refused =
        std::exchange(refused, failure && failure->kind == control::FailureKind::unreachable);
    if (refused && !had_refused) missed_from = now;
    if (failure) return;
    unanswered_since.reset();
    if (took >= control::silence_limit) return;
    missed_from.reset();
    usual = took;
}

bool NodeWatch::is_silent(const Questions& questions) const {
    return questions.unanswered_since && (questions.refused || is_old(*questions.unanswered_since));
}

void NodeWatch::head_lost() {
    if (genesis_) genesis_tries_ = 1;  // the engine may return with another chain
    (void)standing_.node_seen(deps_.clock.now(), std::nullopt, {});
    deps_.loop.node_seen({.head = {}, .silent = !head_.refused});
}

void NodeWatch::head_read(const control::Link& head) {
    // Beside a fork the genesis block decides whether the node is foreign, and a proxy may have been corrected.
    if (genesis_ && passed_on_.forked_at) genesis_tries_ = 1;
    const auto stored = standing_.node_seen(deps_.clock.now(), head, deps_.applied_chain());
    deps_.loop.node_seen({standing_.node_head()->number, deps_.clock.now() - *look_began_});
    if (!stored) return ask_for_evidence(head);
    ask(head_);
    deps_.node.read_block(stored->number, [this, head, stored](const control::Answer& block) {
        head_.end(deps_.clock.now(), {});
        standing_.block_read(*stored, block);
        ask_for_evidence(head);
    });
}

// A consensus node that hangs must not delay every report of the head, so no look waits for an older question.
void NodeWatch::ask_for_evidence(const control::Link& newest) {
    note_hearing();
    if (!deps_.loop.policy().added_rules().judges_ancestry || evidence_.open) return end_look();
    ask(evidence_);
    const auto stored = standing_.stored_head();
    deps_.node.read_evidence(newest, [this, newest, stored, began = *look_began_](const auto& evidence) {
        evidence_.end(deps_.clock.now(), evidence ? std::nullopt : std::optional{evidence.error()});
        const auto before = standing_.node_head();
        const auto chain = deps_.applied_chain();
        // After a reset, the evidence may be about blocks that the log has given up.
        const bool current = !stored || !chain.head || chain.hash_at(stored->number) == stored->hash;
        if (evidence) seen_at_ = began;
        read_genesis();
        if (evidence && current) standing_.evidence_read(deps_.clock.now(), newest.block, *evidence, chain);
        if (!evidence) {
            const auto& failed = evidence.error();
            if (failed.kind == control::FailureKind::remote_error)
                standing_.evidence_refused(deps_.clock.now(), failed.text);
            else
                standing_.evidence_failed(failed.kind == control::FailureKind::bad_config ? failed.text : "");
        }
        if (const auto own = standing_.node_head(); own != before) deps_.loop.node_seen({own->number});
        find_first_left();
    });
}

void NodeWatch::read_genesis() {
    const auto tries = std::exchange(genesis_tries_, 0);
    if (tries == 0) return;
    deps_.node.read_block(BlockNumber{}, [this, tries](const control::Answer& answer) {
        if (const auto* block = std::get_if<control::HeadIs>(&answer)) genesis_ = block->head;
        // Only a node that has pruned the block uses up a try.
        if (const auto* failed = std::get_if<control::Failed>(&answer))
            genesis_tries_ = failed->kind == control::FailureKind::not_found ? tries - 1 : tries;
    });
}

// If the node does not answer, the next look goes on with the search. A block that it has pruned counts as
// common.
void NodeWatch::find_first_left() {
    const auto stored = standing_.next_to_compare(deps_.applied_chain());
    evidence_.open = stored ? std::optional{deps_.clock.now()} : std::nullopt;
    if (!stored) return end_look();
    deps_.node.read_block(stored->number, [this, stored](const control::Answer& answer) {
        const auto* failed = std::get_if<control::Failed>(&answer);
        if (failed != nullptr && failed->kind != control::FailureKind::not_found) {
            evidence_.open.reset();
            return end_look();
        }
        standing_.compared(*stored, failed != nullptr || std::get<control::HeadIs>(answer).head == *stored);
        find_first_left();
    });
}

// Gossip often outruns the log, so the node may be above the stored block.
void NodeWatch::note_hearing() {
    if (deps_.loop.policy().situation().leads) return;  // a leader posts without a grace
    hearing_.node_has(deps_.clock.now(),
                      standing_.has_stored_head() ? standing_.stored_head() : standing_.node_head());
}

void NodeWatch::end_look() {
    pass_on();
    if (head_.open) return;  // the waiting callers need that newer answer
    look_began_.reset();
    for (const auto& waiting : {std::exchange(looks_, {}), std::exchange(glances_, {})})
        for (const auto& done : waiting) done();
    deps_.looked();
}

void NodeWatch::pass_on() {
    standing_.follow(deps_.loop.policy().situation());
    if (deps_.loop.policy().situation().sequencer.active() == control::Active::no) built_at_ = Instant::min();
    auto current = standing_.standing(deps_.clock.now());
    current.heard_at = hearing_.heard_at();
    for (const auto* questions : {&evidence_, &head_}) {
        if (current.refuses || !is_silent(*questions)) continue;
        // The question for evidence may wait for the engine too, so its silence can be part of the engine's.
        auto missed_from = *questions->missed_from;
        if (!questions->refused) missed_from = std::min(missed_from, head_.missed_from.value_or(missed_from));
        if (built_at_ > missed_from + last_commit_time) continue;
        current.silent_since = questions->unanswered_since;
        current.refuses = questions->refused;
        current.engine_silent = questions == &head_;
    }
    if (std::exchange(passed_on_, current) != current) deps_.loop.node_judged(current);
    if (saved_unstored_ && std::exchange(*saved_unstored_, current.unstored) != current.unstored)
        deps_.save_unstored(current.unstored);
}

}  // namespace conductor::member
