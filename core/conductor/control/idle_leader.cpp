#include "core/conductor/control/idle_leader.hpp"

#include <map>
#include <ranges>
#include <utility>

namespace conductor::control {

namespace {

constexpr Duration time_for_script = std::chrono::milliseconds{2500};
constexpr Duration time_for_answers = std::chrono::milliseconds{500};

// A pause may be meant for the whole cluster. But a member without its node, once it has had time to meet it,
// is worse than any unknown one.
bool lacks_its_node(const LeaderInputs& in) {
    const auto& s = in.situation;
    const bool had_time = s.head && in.now >= s.grace_from + in.settings.settle_limit;
    return !s.paused && (s.lacks_conductor || s.keeps_off() || (s.sequencer.silent() && had_time));
}

// Of the members that have led in vain since the last block, the latest comes last, whatever its rank.
// Otherwise it would get back the leadership that it has handed to this member for a third one.
Successors in_turn(const LeaderInputs& in, const Successors& ranked) {
    std::map<std::pair<Term, std::size_t>, std::vector<ServerId>> groups;
    for (std::size_t rank = 0; rank < ranked.size(); ++rank)
        for (const auto& id : ranked[rank])
            groups[{in.watch.turns().in_this_halt(*in.situation.peers.find(id)), rank}].push_back(id);
    return groups | std::views::values | std::ranges::to<Successors>();
}

Successors successors_of(const LeaderInputs& in) {
    using enum peer_status::Continuation;
    if (auto followers = members_that_follow_l1(in); !followers.empty()) return followers;
    // Without a node this member never produces, so any sequencer is better.
    const bool has_no_node = in.settings.witness || lacks_its_node(in);
    return in_turn(in, best_members(in.situation.peers, has_no_node ? behind : ready));
}

}  // namespace

bool IdleLeader::should_give_way(const LeaderInputs& in) const {
    const auto& s = in.situation;
    if (in.settings.witness) return true;
    // Scripts for op-conductor add all voters at the founder, and start its sequencer, before they resume it.
    if (s.founder) return false;
    // An operator may be running its sequencer by hand. One that keeps offering a conflicting block produces
    // nothing.
    const auto active = s.sequencer.active();
    const bool stopped =
        active == Active::no || s.keeps_off() || s.node.offers_rival || (!s.ready() && active != Active::yes);
    return ((s.lacks_conductor || s.keeps_off()) && !s.paused) ||
           (in.settings.yield_when_idle && idle_since_election_ && stopped);
}

IdleLeader::Step IdleLeader::next(const LeaderInputs& in, bool may_transfer) {
    // No operator has asked such a member to stop the chain, so it repeats a transfer that has failed.
    const bool repeats = in.settings.witness || lacks_its_node(in);
    if (!should_give_way(in) || (has_tried_ && !repeats)) return {};
    // Scripts for op-conductor transfer to a paused member, and then resume it or start its sequencer. They may
    // also have paused the others just now. So nothing counts that was said before, but no silence prolongs
    // this.
    if (handed_at_ && in.situation.paused && !in.settings.witness) {
        const auto ask_at = *handed_at_ + time_for_script;
        if (in.now < ask_at) return {.recheck_at = ask_at};
        if (in.now < ask_at + time_for_answers)
            return {.needs_answers = !std::exchange(has_asked_, true), .recheck_at = ask_at + time_for_answers};
    }
    handed_at_.reset();
    auto successors = successors_of(in);
    if (successors.empty()) {
        if (in.settings.witness || std::exchange(has_warned_, true)) return {};
        return {.line =
                    Line{Level::warn,
                         "this leader cannot sequence, and no other member is known to be able to take over",
                         "leads_idle",
                         {{"server", in.settings.self.text()},
                          {"why", std::string{name_of(*in.situation.idle_because())}}}}};
    }
    // The successor may fail and return leadership at once. The next round of health checks tries again.
    if (!may_transfer) return {};
    has_tried_ = true;
    return {std::move(successors), repeats};
}

}  // namespace conductor::control
