#include "core/conductor/control/succession.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace conductor::control {

namespace {

using peer_status::Bar;
using peer_status::Candidate;
using peer_status::Continuation;
using peer_status::PeerEntry;
using peer_status::Tristate;

// It is longer than a report counts, so the reports from before a reset cause no transfer.
constexpr Duration time_to_notice_l1 = std::chrono::seconds{3};

// The look for a report begins after the report was asked for, so its age makes it seem older than it is.
constexpr Duration look_time = std::chrono::milliseconds{250};

// From a member's last report. It may die a poll later, and then counts as in contact for two seconds.
constexpr Duration time_to_miss_in_raft = std::chrono::seconds{4};

// A member notices up to so much later that its node has got a block by gossip.
constexpr Duration time_to_hear = std::chrono::seconds{2};

// `order` maps a member to its key, where the greater is better, or to nothing if it is no candidate.
template <class Order>
Successors grouped(const peer_status::View& peers, const Order& order) {
    using Key = typename std::invoke_result_t<Order, const Candidate&>::value_type;
    std::map<Key, std::vector<ServerId>, std::greater<>> groups;
    for (const auto& member : candidates(peers)) {
        if (member.bar != Bar::none) break;
        if (const auto key = order(member)) groups[*key].push_back(member.id());
    }
    Successors out;
    for (auto& [key, ids] : groups) out.push_back(std::move(ids));
    return out;
}

bool has_failed(const LeaderFacts& facts, const PeerEntry& row) {
    return std::ranges::count(facts.failed, row.member.id) > 0;
}

// Nothing else tells that a member without reports cannot produce.
bool was_tried_in_vain(const LeaderFacts& facts, const PeerEntry& row) {
    return !row.known && has_failed(facts, row);
}

// A member that has restarted no longer reports that, and op-conductor never does.
bool has_led_in_vain(const LeaderFacts& facts, const Candidate& member) {
    return !member.rank.trusted || facts.turns.place_of(*member.row) != Term{};
}

// A report from before this leader's failure cannot show that the cause has hit that member too. A member
// without any report waits for those of the others, which may be better.
bool awaits_report(const LeaderFacts& facts, const Candidate& member) {
    const auto outdated = [&](const PeerEntry& row) {
        return row.known && row.asked_at && row.asked_at < facts.failing_since;
    };
    return member.row->known ? outdated(*member.row) : std::ranges::any_of(facts.peers.rows, outdated);
}

// The member whose last turn is longest ago comes first, whatever its rank. Otherwise the two best would take
// turns for ever, while only a third one can produce.
Successors next_in_turn(const LeaderFacts& facts) {
    return grouped(facts.peers, [&](const Candidate& member) {
        const auto& row = *member.row;
        const auto& rank = member.rank;
        const auto turn = facts.turns.place_of(row);
        const std::tuple key{!was_tried_in_vain(facts, row), !has_led_in_vain(facts, member),
                             UINT64_MAX - turn.value(), rank};
        return rank.continuation != Continuation::cannot ? std::optional{key} : std::nullopt;
    });
}

bool is_out_of_reach(const peer_status::View& peers, const ServerId& id) {
    const auto* row = peers.find(id);
    return row != nullptr && row->in_raft == Tristate::no;
}

// The earliest turn of that member, and of those that only it can reach. The latter count only after an
// election, because a leader that hands over has weighed them already. A member that reports no turns would not
// pass one on.
Term earliest_turn_through(const LeaderFacts& facts, const PeerEntry& row) {
    auto earliest = facts.turns.of(row);
    const auto& told = row.status.turns;
    if (!facts.won_at || told.empty()) return earliest;
    for (const auto& id : row.status.successors)
        if (is_out_of_reach(facts.peers, id))
            earliest = std::min(earliest, told.contains(id) ? told.at(id) : Term{});
    return earliest;
}

// The members whose last turn is longer ago than this leader's.
Successors due_before_leader(const LeaderFacts& facts) {
    return grouped(facts.peers, [&](const Candidate& member) {
        const auto& row = *member.row;
        const auto turn = earliest_turn_through(facts, row);
        // A member that does not report its node does not report its turns either. One whose sequencer runs
        // has just had its turn.
        const auto told = row.status.continuation;
        const bool due = turn < facts.turns.own() && row.status.active != Tristate::yes &&
                         (told == Continuation::ready || told == Continuation::behind);
        const std::tuple key{UINT64_MAX - turn.value(), member.rank};
        return due && !facts.turns.was_offered_in_vain(row) ? std::optional{key} : std::nullopt;
    });
}

// If the last leader has given up, it has passed over those members, as beyond a cut link. So has an election
// after its crash, and a leader that has passed its own turn on. A second turn here would break the bound of
// the halt. This leader keeps its place, because it may have been repaired. An operator's transfer is not
// passed on, because no member has given up for it. Only new reports tell the two apart, and the start waits
// for them: op-node would stay busy with a discarded block in its own next turn.
std::optional<Verdict> out_of_turn(const LeaderFacts& facts) {
    if (facts.term == Term{}) return std::nullopt;
    auto due = due_before_leader(facts);
    if (due.empty()) return std::nullopt;
    const auto has_just_given_way = [&](const PeerEntry& row) {
        // A member that reports no turns may have returned the one that this leader has just given it.
        const bool returned =
            row.status.protocol != peer_status::Protocol::conductord && has_failed(facts, row);
        const auto term =
            returned ? facts.turns.place_of(row) : std::max(row.status.gave_up_in, row.status.passed_on_in);
        return term != Term{} && term.next() == facts.term;
    };
    if (facts.won_at || std::ranges::any_of(facts.peers.rows, has_just_given_way))
        return Verdict{Motive::out_of_turn, std::move(due)};
    const auto outdated = [&](const PeerEntry& row) { return row.known && row.asked_at < facts.elected_at; };
    return std::ranges::any_of(facts.peers.rows, outdated) ? std::optional{Verdict{.awaits_turn = true}}
                                                           : std::nullopt;
}

// A sequencer that this leader cannot reach may still reach a member that cannot produce, such as a witness.
// That one passes leadership on, unless it is paused beside a sequencer that may produce.
Successors relays(const peer_status::View& peers) {
    const auto out_of_reach = [&](const ServerId& id) { return is_out_of_reach(peers, id); };
    const auto is_run_by_hand = [](const peer_status::Status& status) {
        return status.paused == Tristate::yes && status.active == Tristate::yes &&
               status.offers_rival != Tristate::yes;
    };
    std::vector<ServerId> ids;
    for (const auto& row : peers.rows)
        if ((row.member.voter || row.witness) && row.in_raft == Tristate::yes && !is_run_by_hand(row.status) &&
            std::ranges::any_of(row.status.successors, out_of_reach))
            ids.push_back(row.member.id);
    return ids.empty() ? Successors{} : Successors{ids};
}

// All nodes may pause at once, and a transfer would then only discard a block. So a node that may still be at
// work gives way before the end of its turn only to one that is ready and answers now: the same fault may reach
// the hosts one after the other, and no node could then be started. If the failure is certain, a new report is
// enough, because a slow node would need several calls to answer.
bool has_answered_since(const LeaderFacts& facts, const Candidate& member) {
    const auto& row = *member.row;
    // op-conductor's health is that of its last check, so it does not show that its node answers now.
    if (facts.suspected_at && (member.rank.continuation != Continuation::ready || !row.status.node_seen))
        return false;
    if (!facts.suspected_at && !awaits_report(facts, member)) return true;
    const auto since = facts.suspected_at ? *facts.suspected_at - look_time : facts.dead_since;
    return !since || !row.asked_at || *row.asked_at - row.status.node_seen.value_or(Duration::zero()) >= *since;
}

// No block comes anyway, so any member that might produce is worth a try.
Verdict without_blocks(const LeaderFacts& facts) {
    const bool unable = facts.own.continuation == Continuation::cannot;
    const auto able = [&](const Candidate& member) {
        // An op-node whose engine has lost blocks refuses the first post, and takes the next after its reset.
        // So a new leader whose node answers tries again, unless something speaks for the other member.
        const bool doubtful = member.rank.continuation != Continuation::ready || has_led_in_vain(facts, member);
        const bool tries_again = facts.term != Term{} && !facts.dead_since && doubtful;
        const bool lives =
            facts.overdue == Overdue::commit || (has_answered_since(facts, member) && !tries_again);
        // Otherwise leadership would go straight back to the member that has just given it up in vain, and two
        // members that only look fit would keep it from the third.
        const auto turn = facts.has_produced ? Term{} : facts.turns.place_of(*member.row);
        const std::tuple key{!was_tried_in_vain(facts, *member.row),
                             facts.has_produced || !has_led_in_vain(facts, member), UINT64_MAX - turn.value(),
                             member.order()};
        return lives && member.rank.continuation != Continuation::cannot ? std::optional{key} : std::nullopt;
    };
    auto successors = unable ? grouped(facts.peers, able) : next_in_turn(facts);
    if (successors.empty()) successors = relays(facts.peers);
    if (successors.empty()) return {};
    return {unable ? Motive::unable : Motive::overdue, std::move(successors)};
}

// Standbys that refuse a sound leader's blocks look like a mute leader, and may be mute themselves. So a round
// without success goes back to the member with which it began, and that one stays.
bool is_earlier_in_round(const LeaderFacts& facts, const peer_status::Status& other) {
    return facts.overdue == Overdue::gossip && other.gossip_lost_in != Term{} &&
           (facts.gossip_lost_in == Term{} || other.gossip_lost_in < facts.gossip_lost_in);
}

// Another try would cost the users of a sound leader a further turn without blocks.
bool has_had_turn(const LeaderFacts& facts, const Candidate& member) {
    return facts.overdue == Overdue::gossip && facts.had_turn.contains(member.id());
}

// If every node is slow or lacks gossip, each member tries once. Of slow ones the last keeps producing. If this
// leader has worked well before, the fault is new, and earlier turns tell nothing about it.
Verdict while_impaired(const LeaderFacts& facts) {
    const bool slow = facts.overdue == Overdue::slow || facts.overdue == Overdue::slowed;
    const bool is_new = facts.overdue == Overdue::gossip_ended || facts.overdue == Overdue::slowed;
    auto successors = grouped(facts.peers, [&](const Candidate& member) {
        const auto& row = *member.row;
        const auto& rank = member.rank;
        // A gate that fails on all members must not keep a leader under which the chain falls behind.
        const bool no_worse = rank.passes || (slow && !facts.own.passes);
        const bool untried = is_new || (rank.trusted && !has_had_turn(facts, member));
        const bool goes_back = !untried && is_earlier_in_round(facts, row.status);
        const bool fit = rank.continuation == Continuation::ready && no_worse && (untried || goes_back);
        // Beside an old head, op-conductor's report says nothing about its node.
        const bool worth_a_try = facts.overdue == Overdue::slowed && rank.continuation == Continuation::unknown;
        const auto turn = goes_back ? row.status.gossip_lost_in : row.status.gave_up_in;
        const std::tuple key{fit, fit && rank.passes, !goes_back, UINT64_MAX - turn.value(), rank};
        return (fit || worth_a_try) && !has_failed(facts, row) ? std::optional{key} : std::nullopt;
    });
    return {slow ? Motive::slow : Motive::gossip, std::move(successors), facts.overdue};
}

// If all certificates expire together, only this leader's node still has a connection to the signer. The others
// notice the expiry up to a check interval later, so a new report is not enough. A member that reports no such
// gate can never show more, and must not keep a leader whose own signer is dead.
bool awaits_certificate(const LeaderFacts& facts, const PeerEntry& row) {
    const auto age = row.status.certificates_passed;
    const bool goes_on = facts.own.continuation == Continuation::ready || facts.unimported;
    if (!facts.fails_by_certificate || !goes_on) return false;
    if (!row.known) return row.has_certificate_gate;
    return age && !(row.asked_at && *row.asked_at - *age > facts.failing_since);
}

// The import may end at any moment, and a transfer to an unfit member would cost more than it. A member that
// has given up before has shown that its imports are no faster.
bool relieves_hung_import(const LeaderFacts& facts, const Candidate& member) {
    const auto& rank = member.rank;
    return member.row->status.contains == facts.unimported && rank.trusted && rank.passes >= facts.own.passes &&
           rank.complete >= facts.own.complete;
}

bool has_heard_since(const PeerEntry& row, Instant time) {
    const auto& status = row.status;
    if (!status.unheard)
        return status.head && status.continuation == Continuation::ready && !status.gossip_missing;
    return row.asked_at && *row.asked_at - *status.unheard > time + time_to_hear;
}

// Both are unhealthy, so their ranks are equal. But this leader's node has no peers. Or no node hears it, and
// it fails a gate that the member passes, as when it has lost its signer. Leadership moves only to a node with
// peers, and then to fewer failures, to an older one, or away from a deaf node. So it makes no circle.
bool relieves_mute_leader(const LeaderFacts& facts, const Candidate& member) {
    const auto& status = member.row->status;
    if (facts.own.passes || !facts.gate_failed_at || status.has_peers == Tristate::no) return false;
    // No successor can reach fewer users now. This also undoes a transfer to a member that was cut off
    // unnoticed.
    if (facts.peers.own_node_has_peers == Tristate::no && status.has_peers == Tristate::yes) return true;
    if (!status.gossip_missing || !status.unheard) return false;
    if (std::ranges::includes(status.failing_gates, facts.failing_gates)) return false;
    const auto failed_at = *facts.gate_failed_at;
    const auto hears_leader = [&](const PeerEntry& row) {
        return has_heard_since(row, std::max(failed_at, facts.elected_at));
    };
    if (std::ranges::any_of(facts.peers.rows, hears_leader)) return false;
    // If this failure has left both nodes hearing, and they are apart now, the member is probably cut off.
    const bool both_heard =
        facts.heard_at > failed_at + time_to_hear && has_heard_since(*member.row, failed_at);
    if (both_heard && !member.row->node_link) return false;
    // A further failure of that member may be the loss of its peers, unless it has heard a block since.
    return std::ranges::includes(facts.failing_gates, status.failing_gates) ||
           status.failing > *status.unheard + time_to_hear;
}

// Its priority would otherwise take leadership back from the member that has just relieved it.
bool may_be_mute(const LeaderFacts& facts, const peer_status::Status& member) {
    return member.has_peers == Tristate::no ||
           !std::ranges::includes(facts.failing_gates, member.failing_gates);
}

// This leader may be the only one that can produce, so it gives way only to a member that is ready and better.
bool outranks(const LeaderFacts& facts, const Candidate& member) {
    const auto& rank = member.rank;
    if (facts.unimported && !relieves_hung_import(facts, member)) return false;
    if (facts.own.continuation == Continuation::ready) {
        // Such a member passes by its report, even where the same fault fails this leader's gate.
        if (facts.lacks_builder && member.row->status.health == peer_status::Health::degraded) return false;
        // A member that has led in vain must not take away the turn of the only node that may build. Nor may it
        // come back after each block of that node.
        if (has_led_in_vain(facts, member) && !(facts.has_produced && member.rested)) return false;
        // The transfer to a member that has just died would fail, after the stop of this sequencer.
        if (!member.row->known && member.row->age && member.row->age < time_to_miss_in_raft) return false;
    }
    const bool works = facts.own.continuation == Continuation::ready || facts.has_produced;
    if (works && !facts.own.passes && awaits_report(facts, member)) return false;
    if (rank.continuation == Continuation::unknown) return facts.tries_unknown;
    const bool both_fail = facts.own.continuation == Continuation::ready && !facts.own.passes && !rank.passes;
    const bool is_better = rank > facts.own && !(both_fail && may_be_mute(facts, member.row->status));
    return rank.continuation == Continuation::ready && (is_better || relieves_mute_leader(facts, member));
}

// The criteria have the order of Candidate::order().
const char* shortcoming(const Candidate& member, const Candidate& chosen) {
    switch (member.bar) {
        case Bar::witness:
            return "is a witness";
        case Bar::nonvoter:
            return "is not a voter";
        case Bar::overridden:
            return "is overridden";
        case Bar::paused:
            return "is paused";
        case Bar::unready:
            return "is not ready";
        case Bar::out_of_reach:
            return "does not answer";
        case Bar::none:
            break;
    }
    const auto& rank = member.rank;
    if (member.order() >= chosen.order())
        return member.row->status.gave_up_in > chosen.row->status.gave_up_in
                   ? "has recently given up leadership"
                   : "has not shown that it can take over now";
    if (rank.continuation == Continuation::unknown) return "does not report the state of its node";
    if (rank.continuation != chosen.rank.continuation)
        return rank.continuation == Continuation::behind ? "is behind" : "cannot continue the chain";
    if (rank.passes != chosen.rank.passes) return "fails a health check";
    if (rank.trusted != chosen.rank.trusted) return "has recently given up leadership";
    if (rank.complete != chosen.rank.complete) return "is degraded";
    return member.rested != chosen.rested ? "has lately failed as leader" : "has a lower priority";
}

}  // namespace

void mark_contacts(peer_status::View& peers, const std::vector<Contact>& contacts) {
    for (auto& row : peers.rows) {
        const auto found = std::ranges::find(contacts, row.member.id, &Contact::id);
        row.in_raft = peer_status::tristate(found != contacts.end());
        row.log_lags = found != contacts.end() && found->log_lags;
    }
}

Successors best_members(const peer_status::View& peers, Continuation least) {
    return grouped(peers, [&](const Candidate& member) {
        return member.rank.continuation >= least ? std::optional{member.order()} : std::nullopt;
    });
}

std::string merit_of_best(const peer_status::View& peers, const Successors& successors) {
    if (successors.empty()) return {};
    const auto all = candidates(peers);
    const auto best = std::ranges::find(all, successors.front().front(), &Candidate::id);
    if (best == all.end() || all.size() == 1) return "it is the only other member";
    const auto& next = all[best == all.begin() ? 1 : 0];
    return next.id().text() + " " + shortcoming(next, *best);
}

Successors followers_of_l1(const peer_status::View& peers, const Head& replicated, OwnNode own) {
    return grouped(peers, [&](const Candidate& member) {
        const auto& first = member.row->status.first_left;
        // Two members that fail to reset the log must not keep a third one from trying.
        const std::tuple key{UINT64_MAX - member.row->status.gave_up_in.value(), member.order()};
        return first && protocol_overrules(peers, *first, replicated, own) ? std::optional{key} : std::nullopt;
    });
}

std::size_t members_with_turns(const peer_status::View& peers) {
    // A relay may return leadership on an outdated report, so it counts beside the member behind it. But none
    // counts twice: if the members disagreed on this number, one of them would get every long turn.
    const std::size_t by_relay = relays(peers).empty() ? 0 : 2;
    const auto in_reach = std::ranges::count_if(candidates(peers), [](const Candidate& member) {
        return member.bar == Bar::none && member.rank.continuation != Continuation::cannot;
    });
    return std::min(by_relay + static_cast<std::size_t>(in_reach), peers.rows.size());
}

std::vector<ServerId> known_successors(const peer_status::View& peers) {
    std::vector<ServerId> ids;
    // A follower has no contact with the others in Raft.
    for (const auto& member : candidates(peers))
        if (member.row->known && (member.bar == Bar::none || member.bar == Bar::out_of_reach) &&
            member.rank.continuation != Continuation::cannot)
            ids.push_back(member.id());
    return ids;
}

Verdict Succession::decide(Instant now, const LeaderFacts& facts) {
    // Only a leader whose own node has left can reset the log. A node that works gets time to notice L1 itself.
    overruled_since_ =
        facts.followers_of_l1.empty() ? std::nullopt : std::optional{overruled_since_.value_or(now)};
    const bool works = facts.own.continuation == Continuation::ready && facts.overdue != Overdue::commit;
    if (overruled_since_ && (!works || now >= *overruled_since_ + time_to_notice_l1))
        return {Motive::overruled, facts.followers_of_l1};
    if (facts.own.continuation == Continuation::cannot || facts.overdue == Overdue::commit)
        return without_blocks(facts);
    if (auto verdict = out_of_turn(facts)) return std::move(*verdict);
    if (facts.overdue != Overdue::nothing) {
        auto verdict = while_impaired(facts);
        if (!verdict.successors.empty()) return verdict;
    }
    return while_producing(now, facts);
}

// A transfer that has failed costs a stop of the sequencer, so it is not repeated at once.
Verdict Succession::while_producing(Instant now, const LeaderFacts& facts) {
    const auto& own = facts.own;
    const auto before = std::exchange(better_since_, {});
    Verdict verdict;
    bool urgent = false;
    const auto is_due = [&](const Candidate& member) {
        const auto& rank = member.rank;
        if (rank.continuation != own.continuation || rank.passes != own.passes ||
            relieves_mute_leader(facts, member))
            return urgent = true;
        const auto since = better_since_[member.id()] =
            before.contains(member.id()) ? before.at(member.id()) : now;
        if (rank.complete != own.complete) return now >= since + rules_.settle;
        // A member that was ready at the election has only lost a race, and need not prove that it is stable.
        const bool lost_race = facts.won_at && since <= *facts.won_at + rules_.settle;
        return member.rested && now >= since + (lost_race ? rules_.settle : rules_.priority_wait);
    };
    verdict.successors = grouped(facts.peers, [&](const Candidate& member) {
        const bool better = !has_failed(facts, *member.row) && outranks(facts, member);
        const bool unproven = better && awaits_certificate(facts, *member.row);
        verdict.awaits_certificate = verdict.awaits_certificate || unproven;
        const bool takes_over = better && !unproven && is_due(member);
        // Any further failure may be that of the member's signer.
        const std::tuple key{member.rank.continuation, member.rank.passes,
                             SIZE_MAX - member.row->status.failing_gates.size(), member.order()};
        return takes_over ? std::optional{key} : std::nullopt;
    });
    if (!verdict.successors.empty()) verdict.motive = urgent ? Motive::outranked : Motive::planned;
    return verdict;
}

}  // namespace conductor::control
