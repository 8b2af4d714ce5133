#include "core/conductor/control/sequencer_start.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/control/other_sequencer.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::control {

namespace {

constexpr const char* mismatch = "unsafe head mismatch";

const Failed* failure_in(const Answer& answer) {
    return std::get_if<Failed>(&answer);
}

// The result of a successful call. Its type follows from the call (action.hpp).
template <class T>
const T& result_in(const Answer& answer) {
    CONDUCTOR_CHECK(std::holds_alternative<T>(answer));
    return std::get<T>(answer);
}

// True if the node responded with an error, so it has certainly not started.
bool certain(FailureKind kind) {
    return kind == FailureKind::remote_error || kind == FailureKind::refused ||
           kind == FailureKind::bad_config || kind == FailureKind::unsupported;
}

// The voter whose node has the highest block above `floor`; null if there is none.
const peer_status::PeerEntry* highest_voter_above(const peer_status::View& peers, BlockNumber floor) {
    const peer_status::PeerEntry* highest = nullptr;
    for (const auto& row : peers.rows) {
        if (!row.member.voter || !row.status.head || row.status.head->number <= floor) continue;
        highest = &row;
        floor = row.status.head->number;
    }
    return highest;
}

}  // namespace

StartStep SequencerStart::begin(const StartInputs& inputs) {
    replicated_.reset();
    postable_from_.reset();
    const auto held = peer_obstacle(inputs);
    return {held ? refuse(*held) : confirm(), {}};
}

StartStep SequencerStart::answered(Instant now, const Answer& answer, const StartInputs& inputs) {
    auto action = next_step(now, answer, inputs);
    return {std::move(action), std::exchange(lines_, {})};
}

StartAction SequencerStart::next_step(Instant now, const Answer& answer, const StartInputs& inputs) {
    switch (phase_) {
        case Phase::confirming:
        case Phase::confirming_repair:
            return confirmed(now, answer, inputs);
        case Phase::reading_head:
            return head_read(now, answer, inputs);
        case Phase::reading_block:
            return block_read(answer, inputs);
        case Phase::reading_unstored:
            return unstored_read(answer);
        case Phase::posting:
            return posted(now, answer, inputs);
        case Phase::inserting:
            return inserted(now, answer, inputs);
        case Phase::fetching:
            return fetched(answer);
        case Phase::committing:
            return committed(answer);
        case Phase::starting:
            return started(answer);
        case Phase::idle:
        case Phase::awaiting_opinions:
            break;
    }
    CONDUCTOR_CHECK(phase_ != Phase::idle);  // every response belongs to an attempt
    return {};
}

StartStep SequencerStart::waited() {
    if (phase_ == Phase::awaiting_opinions) return {confirm(), {}};
    CONDUCTOR_CHECK(phase_ == Phase::inserting);
    return {Task{AskHead{}}, {}};
}

// Confirms leadership and the replicated head. This is repeated after every repair, because both may have
// changed meanwhile.
StartAction SequencerStart::confirm() {
    phase_ = Phase::confirming;
    return Task{ConfirmLeadership{}};
}

StartAction SequencerStart::confirmed(Instant now, const Answer& answer, const StartInputs& inputs) {
    const std::string prefix = "unable to retrieve unsafe head from consensus: ";
    if (const auto* failed = failure_in(answer))
        return refuse(
            {.why = WaitReason::unconfirmed, .text = prefix + "failed to apply barrier: " + failed->text});
    const auto& confirmed = result_in<Confirmed>(answer);
    if (confirmed.term != inputs.term)
        return refuse({.why = WaitReason::unconfirmed, .text = prefix + "leadership changed meanwhile"});
    replicated_ = confirmed.head;
    postable_from_ = confirmed.postable_from;
    if (!replicated_ && !settings_.waits_for_peers)
        return refuse({.why = WaitReason::no_unsafe_head, .text = "no unsafe head"});
    // A slow node would need seconds to say once more what it has just said.
    if (phase_ == Phase::confirming_repair && replicated_ == node_)
        return head_read(now, HeadIs{node_}, inputs);
    phase_ = Phase::reading_head;
    return Task{AskHead{}};
}

StartAction SequencerStart::head_read(Instant now, const Answer& answer, const StartInputs& inputs) {
    if (const auto* failed = failure_in(answer))
        return refuse({.why = WaitReason::head_unreadable,
                       .text = "failed to get latest unsafe block from EL during compareUnsafeHead phase: " +
                               failed->text,
                       .alarm = failed->kind == FailureKind::bad_config});
    if (replicated_ && inputs.newest && inputs.newest->number > replicated_->number) return confirm();
    node_ = inputs.node.own_head(result_in<HeadIs>(answer).head);
    if (replicated_ && inputs.node.left_since) {
        // If an override has built on the new branch and no reset has come, the rules for its blocks decide.
        const auto has_overridden = [this](const peer_status::PeerEntry& row) {
            return row.status.unstored == peer_status::Tristate::yes && row.status.head == node_;
        };
        const bool by_override =
            node_.number > replicated_->number && std::ranges::any_of(inputs.peers.rows, has_overridden);
        if (!by_override || now < *inputs.node.left_since + settings_.second_opinion_limit)
            return on_departure(now, inputs);
    }
    if (settings_.waits_for_peers && !inputs.waived)
        if (auto held = other_sequencer(now, {replicated_, node_}, inputs)) return refuse(*held);
    if (settings_.waits_for_peers) warn_unknown(inputs);
    return replicated_ ? compare(inputs) : from_empty(inputs);
}

StartAction SequencerStart::compare(const StartInputs& inputs) {
    const auto& head = *replicated_;
    lines_.push_back({Level::debug,
                      "comparing unsafe head",
                      "",
                      {{"consensus", head.number.value()}, {"node", node_.number.value()}}});

    // A voter can be above the replicated head only after an override, and those blocks must not be lost
    // (docs/design/control-loop.md#override-and-start). If this node is as high, this member commits its head
    // itself.
    if (settings_.waits_for_peers && !inputs.waived) {
        const auto* highest = member_ahead(inputs.peers, head, head.hash == node_.hash);
        if (highest && highest->status.head && highest->status.head->number > node_.number) {
            const StartFailure because{.why = WaitReason::peer_ahead,
                                       .text = (highest->member.voter ? "voter " : "nonvoter ") +
                                               highest->member.id.text() + " is above the replicated head",
                                       .blocked_by = {highest->member.id},
                                       .hold = true,
                                       .alarm = true};
            return defer_to(*highest, inputs, because);
        }
    }

    if (head.hash == node_.hash) return start(inputs, head);
    lines_.push_back({Level::warn,
                      "latest unsafe block in consensus is not the same as the one in " + settings_.node_name,
                      "head_mismatch",
                      {{"consensus_hash", to_hex(head.hash)},
                       {"consensus_num", head.number.value()},
                       {"node_hash", to_hex(node_.hash)},
                       {"node_num", node_.number.value()}}});
    // No posted payload can extend a node that is below the head on another branch.
    if (node_.number < head.number && inputs.node.forked_at == node_) return on_fork();
    if (node_.number < head.number && inputs.drops_posted) return on_fork(WaitReason::left);
    if (node_.number < head.number) return repair_gap();
    if (!settings_.repairs) return refuse({.why = WaitReason::behind, .text = mismatch});
    if (node_.number == head.number) return on_fork();
    phase_ = Phase::reading_block;
    return Task{AskBlock{head.number}};
}

// No payload was ever committed, so only the members know where the chain stands. Every voter must have
// reported, unless the operator has waived the check (docs/design/control-loop.md#empty-log).
StartAction SequencerStart::from_empty(const StartInputs& inputs) {
    StartFailure refusal{
        .why = WaitReason::no_unsafe_head, .text = "no unsafe head", .hold = true, .alarm = true};
    if (node_.hash == BlockHash{}) return refuse(refusal);  // the node is not initialized yet

    std::vector<ServerId> silent;
    std::vector<ServerId> active;
    for (const auto& row : inputs.peers.rows) {
        if (!row.member.voter) continue;
        const auto& status = row.status;
        if (status.active == peer_status::Tristate::yes) active.push_back(row.member.id);
        if (!status.head || status.active == peer_status::Tristate::unknown ||
            status.overridden == peer_status::Tristate::unknown)
            silent.push_back(row.member.id);
        if (status.head && status.head->number == node_.number && status.head->hash != node_.hash)
            refusal.blocked_by.push_back(row.member.id);
    }
    if (!active.empty()) {
        refusal.why = WaitReason::peer_active;
        refusal.blocked_by = active;
        return refuse(refusal);
    }
    if (const auto* highest = highest_voter_above(inputs.peers, node_.number)) {
        refusal.why = WaitReason::peer_ahead;
        refusal.blocked_by = {highest->member.id};
        return defer_to(*highest, inputs, refusal);
    }
    if (!silent.empty() && !inputs.waived) {
        refusal.blocked_by = silent;
        return refuse(refusal);
    }
    if (!refusal.blocked_by.empty()) return refuse(refusal);
    return start(inputs, node_);
}

// Posts the missing payloads in ascending order, however many they are. Gossip is no alternative, because a
// node fetches nothing while the chain stands. If a ready member is better, the policy abandons this attempt.
StartAction SequencerStart::repair_gap() {
    const auto next = node_.number.next();
    const bool in_log = postable_from_ && *postable_from_ <= next;
    if (settings_.repairs && settings_.posts_gaps ? in_log : next == replicated_->number)
        return post_next(next);
    return refuse({.why = WaitReason::behind, .text = mismatch});
}

StartAction SequencerStart::post_next(BlockNumber number) {
    phase_ = Phase::posting;
    posting_ = number;
    return Task{PostPayload{number}};
}

StartAction SequencerStart::posted(Instant now, const Answer& answer, const StartInputs& inputs) {
    if (const auto* failed = failure_in(answer)) {
        lines_.push_back({Level::error,
                          "failed to post unsafe head payload envelope to " + settings_.node_name,
                          "post_failed",
                          {{"err", failed->text}}});
        if (failed->kind == FailureKind::corrupt)
            return refuse({.why = WaitReason::payload_corrupt, .text = failed->text, .alarm = true});
        if (failed->kind != FailureKind::refused)
            return refuse({.why = WaitReason::post_failed, .text = failed->text});
        return refuse({.why = WaitReason::post_too_large, .text = mismatch, .alarm = true});
    }
    // op-conductor starts at once, although the node usually refuses because the payload is not its head yet.
    if (!settings_.repairs) return start(inputs, *replicated_);
    phase_ = Phase::inserting;
    insert_until_ = now + settings_.insert_limit;
    asked_at_ = now;
    return Task{AskHead{}};
}

StartAction SequencerStart::inserted(Instant now, const Answer& answer, const StartInputs& inputs) {
    if (const auto* head = std::get_if<HeadIs>(&answer)) {
        node_ = inputs.node.own_head(head->head);
        if (node_.number >= replicated_->number) {
            phase_ = Phase::confirming_repair;
            return Task{ConfirmLeadership{}};
        }
        if (node_.number >= posting_) return repair_gap();
    }
    if (asked_at_ >= insert_until_) return refuse({.why = WaitReason::not_inserted, .text = mismatch});
    asked_at_ = std::clamp(insert_until_, now, now + settings_.poll_period);
    return WaitUntil{asked_at_};
}

// The node is above the replicated head. Its newest block may be committed if the replicated head is an
// ancestor of it.
StartAction SequencerStart::block_read(const Answer& answer, const StartInputs& inputs) {
    if (const auto* failed = failure_in(answer)) {
        if (failed->kind == FailureKind::not_found) return on_fork();
        return refuse({.why = WaitReason::head_unreadable,
                       .text = "failed to get block of the replicated head from EL: " + failed->text});
    }
    if (result_in<HeadIs>(answer).head.hash != replicated_->hash) {
        if (!override_replaced_head(inputs)) return on_fork();
        lines_.push_back({Level::warn,
                          "no voter's node has the replicated head, continuing on the head that all have",
                          "head_superseded",
                          {{"consensus_hash", to_hex(replicated_->hash)},
                           {"consensus_num", replicated_->number.value()},
                           {"node_hash", to_hex(node_.hash)},
                           {"node_num", node_.number.value()}}});
    }
    return check_unstored(inputs);
}

// Two branches can both descend from the replicated head. The one of the override was published, so a longer
// branch must not replace it.
StartAction SequencerStart::check_unstored(const StartInputs& inputs) {
    const auto* overrider = member_with_unstored(inputs.peers, replicated_->number, node_.number);
    if (overrider == nullptr || !settings_.waits_for_peers || inputs.waived) return fetch_head();
    overrider_ = overrider->member.id;
    unstored_ = *overrider->status.head;
    if (unstored_.number == node_.number) return unstored_read(HeadIs{node_});
    phase_ = Phase::reading_unstored;
    return Task{AskBlock{unstored_.number}};
}

StartAction SequencerStart::unstored_read(const Answer& answer) {
    if (const auto* failed = failure_in(answer))
        return refuse({.why = WaitReason::head_unreadable,
                       .text = "failed to get the last block of an override from EL: " + failed->text});
    if (result_in<HeadIs>(answer).head == unstored_) return fetch_head();
    return refuse({.why = WaitReason::rival_of_override,
                   .text = "the node is on another branch than the blocks that " + overrider_.text() +
                           " has published under its override",
                   .blocked_by = {overrider_},
                   .hold = true,
                   .alarm = true});
}

StartAction SequencerStart::fetch_head() {
    phase_ = Phase::fetching;
    return Task{FetchPayload{node_}};
}

// A commit that failed when the majority was lost stays in the log, and is committed when the majority returns.
// By then an overridden sequencer may have replaced that block. All voters must agree on the new head, because
// this node alone could belong to another chain. Without an override the replicated blocks were published, and
// only an operator may discard them. op-conductor cannot tell whether it was overridden.
bool SequencerStart::override_replaced_head(const StartInputs& inputs) const {
    const auto& rows = inputs.peers.rows;
    const auto overridden = [](const peer_status::PeerEntry& row) {
        return row.status.unstored == peer_status::Tristate::yes ||
               (row.member.voter && row.status.unstored == peer_status::Tristate::unknown);
    };
    if (!inputs.node.unstored && std::ranges::none_of(rows, overridden)) return false;
    const auto agrees = [&](const peer_status::PeerEntry& row) {
        return !row.member.voter || row.status.head == node_;
    };
    // No other node can confirm the head of a sole voter, so it must have seen its own node build those blocks.
    const auto votes = [](const peer_status::PeerEntry& row) { return row.member.voter; };
    return (inputs.node.unstored || std::ranges::any_of(rows, votes)) && std::ranges::all_of(rows, agrees);
}

StartAction SequencerStart::fetched(const Answer& answer) {
    if (const auto* failed = failure_in(answer))
        return refuse({.why = WaitReason::payload_unavailable,
                       .text = "the local head is ahead and its payload cannot be read: " + failed->text,
                       .alarm = true});
    phase_ = Phase::committing;
    return Task{CommitPayload{node_}};
}

StartAction SequencerStart::committed(const Answer& answer) {
    if (const auto* failed = failure_in(answer))
        return refuse(
            {.why = WaitReason::commit_failed, .text = "failed to commit the local head: " + failed->text});
    return confirm();
}

// op-node would take the blocks that it has dropped, and drop them again. If the other nodes have left them
// too, the head is reset in a moment. If not, another node is the second opinion: it either continues the
// chain, or leaves it as well once it builds.
StartAction SequencerStart::on_departure(Instant now, const StartInputs& inputs) {
    if (now >= *inputs.node.left_since + settings_.second_opinion_limit) return on_fork(WaitReason::left);
    phase_ = Phase::awaiting_opinions;
    return WaitUntil{now + 5 * settings_.poll_period};
}

StartAction SequencerStart::on_fork(WaitReason why) {
    return refuse({.why = why, .text = mismatch, .alarm = true});
}

StartAction SequencerStart::start(const StartInputs& inputs, const Head& head) {
    // A member may have reported an override since this attempt began.
    if (const auto held = peer_obstacle(inputs)) return refuse(*held);
    if (inputs.newest && (!replicated_ || inputs.newest->number > replicated_->number)) return confirm();
    phase_ = Phase::starting;
    return Task{StartSequencer{head.hash}};
}

StartAction SequencerStart::started(const Answer& answer) {
    if (const auto* failed = failure_in(answer))
        return refuse({.why = WaitReason::start_failed,
                       .text = "failed to start sequencer: " + failed->text,
                       .alarm = failed->kind == FailureKind::bad_config,
                       .outcome_unknown = !certain(failed->kind)});
    const Started started{result_in<Done>(answer).already, replicated_ ? replicated_->hash : node_.hash};
    phase_ = Phase::idle;
    warned_unknown_ = false;
    return started;
}

std::optional<StartFailure> SequencerStart::peer_obstacle(const StartInputs& inputs) const {
    if (settings_.waits_for_peers && !inputs.peers.first_poll_ended())
        return StartFailure{.why = WaitReason::no_first_poll,
                            .text = "peers have not been asked yet whether they are overridden",
                            .hold = true};
    return override_obstacle(settings_, inputs.peers);
}

// An overridden member prevents the start. A member that does not respond does not, because in most failovers
// the old leader is down. warn_unknown() logs it.
std::optional<StartFailure> override_obstacle(const StartSettings& settings, const peer_status::View& peers) {
    if (!settings.waits_for_peers) return std::nullopt;
    std::vector<ServerId> overridden;
    std::string names;
    for (const auto& row : peers.rows) {
        if (row.status.overridden != peer_status::Tristate::yes) continue;
        overridden.push_back(row.member.id);
        names += " " + row.member.id.text();
    }
    if (overridden.empty()) return std::nullopt;
    return StartFailure{.why = WaitReason::peer_overridden,
                        .text = "another conductor is overridden:" + names,
                        .blocked_by = std::move(overridden),
                        .hold = true,
                        .alarm = true};
}

void SequencerStart::warn_unknown(const StartInputs& inputs) {
    std::string names;
    for (const auto& row : inputs.peers.rows)
        if (row.status.overridden == peer_status::Tristate::unknown)
            names += (names.empty() ? "" : ",") + row.member.id.text();
    if (names.empty() || warned_unknown_) return;
    warned_unknown_ = true;
    lines_.push_back({Level::warn,
                      "override state of some conductors is unknown, starting anyway",
                      "peers_unknown",
                      {{"unknown", names}}});
}

// The ranking does not apply here: those blocks were published, and only that member can store them.
StartAction SequencerStart::defer_to(const peer_status::PeerEntry& ahead, const StartInputs& inputs,
                                     StartFailure because) {
    const auto& status = ahead.status;
    const bool can_take_over = ahead.member.voter && status.paused == peer_status::Tristate::no &&
                               status.ready != peer_status::Tristate::no &&
                               status.offers_rival != peer_status::Tristate::yes;
    if (!can_take_over || !inputs.may_transfer) return refuse(std::move(because));
    phase_ = Phase::idle;
    return HandOver{ahead.member.id, std::move(because)};
}

StartAction SequencerStart::refuse(StartFailure refusal) {
    phase_ = Phase::idle;
    return refusal;
}

}  // namespace conductor::control
