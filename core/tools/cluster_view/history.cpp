#include "core/tools/cluster_view/history.hpp"

#include <algorithm>
#include <set>

#include "core/tools/cluster_view/lost_head.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

using Elections = std::map<std::uint64_t, Event>;  // by term

bool is_election(const Event& event) {
    return event.kind == EventKind::elected || event.kind == EventKind::new_leader;
}

/// The last transfer that a leader has begun in this term, or null.
const Event* transfer_in(const Cluster& cluster, std::uint64_t term) {
    const Event* found = nullptr;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& event : member.report->events) {
            if (event.term != term) continue;
            if (event.kind == EventKind::transfer) found = &event;
            if (event.kind == EventKind::sequencer_started) found = nullptr;  // that transfer has failed
        }
    }
    return found;
}

Elections elections_of(const Cluster& cluster) {
    Elections elections;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& event : member.report->events)
            if (event.kind == EventKind::elected) elections.emplace(event.term, event);
    }
    return elections;
}

// The loss is noticed in the term of the lost leader, or in that of its successor.
bool was_handed_over(const Elections& elections, const Event& loss) {
    auto next = elections.lower_bound(loss.term);
    if (next != elections.end() && next->first == loss.term && next->second.member == loss.member) ++next;
    return next != elections.end() && next->first <= loss.term + 1 && next->second.planned;
}

bool is_start(const Event& event) {
    return event.kind == EventKind::sequencer_started;
}

bool is_step_of_failover(const Event& event) {
    using enum EventKind;
    static const std::set others{unhealthy, transfer, sequencer_stopped, stepped_down, leader_lost};
    return is_election(event) || is_start(event) || others.contains(event.kind.value());
}

/// In ms. The times come from other members, and may have any value.
double between(std::int64_t earlier, std::int64_t later) {
    return static_cast<double>(later) - static_cast<double>(earlier);
}

// Leaders that have made no block are part of the same failover. A leader goes on producing while it is
// unhealthy or its transfer fails, so these events count only if the next step follows at once.
std::vector<Event>::iterator first_step(std::vector<Event>& events, std::vector<Event>::iterator election) {
    const auto last_block = election->last_block_ms;
    const auto producer = std::find_if(std::make_reverse_iterator(election), events.rend(), is_start);
    auto first = election;
    for (; first != events.begin(); --first) {
        const auto& event = *std::prev(first);
        if (last_block != 0 && event.unix_ms > last_block) continue;
        const auto gap_ms = between(event.unix_ms, first->unix_ms);
        // A stop that blocks have followed ends an earlier failover.
        if (event.kind == EventKind::sequencer_stopped && last_block != 0 && gap_ms > 1000) break;
        // So does the late stop or resignation of a leader that another one has replaced since.
        const bool ends_a_term =
            event.kind == EventKind::sequencer_stopped || event.kind == EventKind::stepped_down;
        const bool was_replaced = producer != events.rend() && producer->member != event.member;
        if (ends_a_term && was_replaced && gap_ms > 1000) break;
        if (is_election(event) || is_start(event) || (event.kind == EventKind::unhealthy && gap_ms > 1000) ||
            (event.kind == EventKind::transfer && gap_ms > 5000))
            break;
    }
    return first;
}

std::string verb_of(const Event& event) {
    // clang-format off
    switch (event.kind.value()) {
        case EventKind::unknown: break;
        case EventKind::unhealthy: return "became unhealthy";
        case EventKind::transfer: return "began to transfer leadership";
        case EventKind::sequencer_stopped: return "stopped its sequencer";
        case EventKind::stepped_down: return "stepped down";
        case EventKind::leader_lost: return "was lost as leader";
        case EventKind::elected: return "was elected";
        case EventKind::new_leader: return "became leader";
        case EventKind::sequencer_started: return "started its sequencer";
        case EventKind::last_block: return "got the last block of the old leader";
        case EventKind::first_block: return "stored its first block";
        case EventKind::paused: return "was paused";
        case EventKind::drained: return "was drained";
        case EventKind::resumed: return "was resumed";
        case EventKind::override_on: return "was overridden";
        case EventKind::override_off: return "is no longer overridden";
        case EventKind::founded: return "bootstrapped the cluster";
        case EventKind::voter_added: return "became a voter";
        case EventKind::nonvoter_added: return "was listed as a nonvoter";
        case EventKind::demoted: return "lost its vote";
        case EventKind::removed: return "was removed";
        case EventKind::head_reset: return "reset the replicated head";
        case EventKind::reorganisation: return "followed a reorganisation";
        case EventKind::plugin_crashed: return "has a failing plugin";
        case EventKind::waived: return "waived the check of the peers";
        case EventKind::stopped: return "was asked to exit";
        case EventKind::waits: return "began to wait";
    }
    // clang-format on
    return event.kind.text();
}

}  // namespace

bool needs_other_members(const Event& event) {
    return event.kind == EventKind::leader_lost || (event.kind == EventKind::elected && event.planned);
}

std::optional<Event> corrected(const Cluster& cluster, Event event) {
    if (!needs_other_members(event)) return event;
    const auto* transfer = transfer_in(cluster, event.term - 1);
    if (event.kind == EventKind::elected) {
        // The winner knows that it was handed leadership, but only the old leader knows why.
        if (transfer != nullptr) event.planned = transfer->planned;
        return event;
    }
    // A follower takes a transfer for a loss if it has missed the vote request.
    // The old and the next leader know better.
    const auto elections = elections_of(cluster);
    const bool under_way =
        transfer != nullptr && transfer->member == event.member && !elections.contains(event.term);
    const bool handed_over = under_way || was_handed_over(elections, event);
    return handed_over ? std::nullopt : std::optional{std::move(event)};
}

std::vector<Event> history(const Cluster& cluster) {
    std::multimap<std::int64_t, Event> by_time;
    std::set<std::uint64_t> won_terms;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& event : member.report->events) {
            if (const auto known = corrected(cluster, event)) by_time.emplace(event.unix_ms, *known);
            if (event.kind == EventKind::elected) won_terms.insert(event.term);
        }
    }
    std::vector<Event> out;
    std::map<std::string, double> ended_at;  // by leader
    for (const auto& [time, event] : by_time) {
        // The winner's own event has the reason, so it replaces those of the followers.
        if (event.kind == EventKind::new_leader && !won_terms.insert(event.term).second) continue;
        if (is_election(event)) ended_at.erase(event.member);
        if (event.kind == EventKind::leader_lost || event.kind == EventKind::stepped_down) {
            // Followers may notice one loss in different terms, so its time identifies it.
            constexpr double same_loss_ms = 3000;
            const auto at = static_cast<double>(time);
            const bool known = ended_at.contains(event.member) && at - ended_at[event.member] < same_loss_ms;
            if (known && event.kind == EventKind::leader_lost) continue;
            ended_at[event.member] = at;
        }
        out.push_back(event);
    }
    return out;
}

std::vector<Event> last_failover(const Cluster& cluster) {
    auto events = history(cluster);
    std::erase_if(events, [](const Event& event) { return !is_step_of_failover(event); });
    const auto found = std::find_if(events.rbegin(), events.rend(), is_election);
    if (found == events.rend()) return {};
    const auto& election = *found;
    const auto start = std::find_if(found.base(), events.end(), is_start);
    auto end = start == events.end() ? start : std::next(start);
    // The node may commit its first block before it has confirmed the start.
    if (election.first_block_ms != 0)
        end = std::find_if(found.base(), events.end(), [&](const Event& event) {
            return between(election.first_block_ms, event.unix_ms) > (is_start(event) ? 1000 : 0);
        });
    std::vector<Event> out{first_step(events, std::prev(found.base())), end};

    const auto add_block = [&](auto place, EventKind kind, std::int64_t at) {
        out.insert(place, Event{at, election.term, kind, election.member});
    };
    // A node that builds nothing is noticed long after the chain has stopped.
    if (election.last_block_ms != 0 && !is_planned(out) &&
        between(election.last_block_ms, out.front().unix_ms) >
            2.0 * static_cast<double>(cluster.block_time_ms().value_or(2000)))
        add_block(out.begin(), EventKind::last_block, election.last_block_ms);
    if (election.first_block_ms != 0)
        add_block(out.end(), EventKind::first_block, std::max(election.first_block_ms, out.back().unix_ms));
    return out;
}

bool is_planned(const std::vector<Event>& events) {
    return std::ranges::any_of(events, &Event::planned) && std::ranges::none_of(events, [](const Event& event) {
               return event.kind == EventKind::leader_lost ||
                      (event.kind == EventKind::transfer && !event.planned);
           });
}

bool has_had_its_turn(const Cluster& cluster, const Member& member) {
    const auto events = history(cluster);
    for (auto event = events.rbegin(); event != events.rend() && event->kind != EventKind::sequencer_started;
         ++event)
        if (is_election(*event) && event->member == member.id) return true;
    return false;
}

std::string recent_reorganisation(const Cluster& cluster) {
    constexpr std::uint64_t recent_ms = 600'000;
    constexpr std::size_t repeated = 3;
    std::multimap<std::uint64_t, const Event*> by_age;
    for (const auto& member : cluster.members) {
        if (!member.report || !member.report->unix_ms) continue;
        for (const auto& event : member.report->events) {
            // Both times are from this member's clock.
            const auto age = static_cast<std::uint64_t>(std::max(*member.report->unix_ms, event.unix_ms)) -
                             static_cast<std::uint64_t>(event.unix_ms);
            if (event.kind == EventKind::reorganisation && age < recent_ms) by_age.emplace(age, &event);
        }
    }
    if (by_age.empty()) return {};
    const auto& [age, newest] = *by_age.begin();
    auto text = span_text(static_cast<std::int64_t>(age)) + " ago, " + describe(*newest);
    if (!text.ends_with('.')) text += '.';
    if (by_age.size() >= repeated)
        text += " There were " + std::to_string(by_age.size()) +
                " within 10 minutes. Make sure that no sequencer runs outside the cluster. If the sequencing "
                "window has expired, " +
                window_remedy + ".";
    return text;
}

std::string describe(const Event& event) {
    auto text = event.member + " " + verb_of(event);
    if (!event.reason.empty()) text += ": " + event.reason;
    if (!event.by.empty()) text += " (by " + event.by + ")";
    if (!event.choice.empty())
        text += (event.target.empty() ? "; it let Raft choose" : "; it chose " + event.target) + ", because " +
                event.choice;
    return printable(text);
}

}  // namespace conductor::cluster_view
