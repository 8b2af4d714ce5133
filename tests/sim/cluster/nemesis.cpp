// Injects the faults. Each kind has its own random numbers and rate, so removing one kind leaves the others
// unchanged.
#include <algorithm>

#include "core/raft/consensus/membership.hpp"
#include "world.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

void World::start_faults() {
    draw_link_faults(generators_[static_cast<std::size_t>(Trouble::delay)]);
    for (std::size_t i = 0; i < trouble_count; ++i)
        if (plan_.troubles[i]) keep_injecting(static_cast<Trouble>(i));
}

void World::keep_injecting(Trouble trouble) {
    auto& generator = generators_[static_cast<std::size_t>(trouble)];
    schedule_.after(generator.between(plan_.pace / 4, 2 * plan_.pace), [this, trouble] {
        if (!troubled_) return;
        const auto which = static_cast<std::size_t>(trouble);
        // Each fault has its own generator, so skipping it does not change later ones.
        consensus::Random draw{generators_[which].next()};
        if (plan_.skipped.count({trouble, ++drawn_[which]}) == 0) inject(trouble, draw);
        keep_injecting(trouble);
    });
}

// Draws the link faults for the next period.
void World::draw_link_faults(consensus::Random& generator) {
    LinkFaults next;
    const auto has = [&](Trouble trouble) { return plan_.has(trouble); };
    if (has(Trouble::loss)) next.loss_per_mille = static_cast<unsigned>(generator.next() % 60);
    if (has(Trouble::delay))
        next.delay = generator.next() % 6 == 0 ? generator.between(1ms, 5s) : generator.between(1ms, 200ms);
    if (has(Trouble::duplicates)) next.duplicates_per_mille = static_cast<unsigned>(generator.next() % 100);
    if (has(Trouble::reordering)) next.reordered_per_mille = static_cast<unsigned>(generator.next() % 200);
    if (has(Trouble::slow_links)) {
        const auto block = 560 * plan_.bytes_declared + 200;
        next.bytes_per_s = block / 4 + 1000 + generator.next() % (block * 8);
    }
    network_.link_faults = next;
}

void World::inject(Trouble trouble, consensus::Random& draw) {
    ++troubles_injected_;
    const auto member_index = static_cast<MemberIndex>(draw.next() % size_);
    const auto other = static_cast<MemberIndex>(draw.next() % size_);
    const auto below = [&](std::uint64_t limit) { return draw.next() % limit; };
    auto& one = node(member_index);
    switch (trouble) {
        case Trouble::loss:
        case Trouble::delay:
        case Trouble::duplicates:
        case Trouble::reordering:
        case Trouble::slow_links:
            draw_link_faults(draw);
            break;
        case Trouble::cuts:
            if (below(3) == 0) return network_.heal();
            if (below(2) == 0) {
                if (member_index != other) network_.cut(member_index, other);
                break;
            }
            for (MemberIndex far = 0; far < size_; ++far)
                network_.cut(member_index, far), network_.cut(far, member_index);
            break;
        case Trouble::large_lost:
            if (below(2) == 0) return network_.heal();
            for (MemberIndex far = 0; far < size_; ++far)
                if (below(2) == 0) network_.drop_large(member_index, far);
            break;
        case Trouble::resets:
            network_.reset_one(member_index);
            break;
        case Trouble::half_open:
            network_.half_open_one(member_index);
            break;
        case Trouble::slow_disk:
            one.disk_faults.flush = below(2) == 0 ? draw.between(1ms, 500ms) : 1ms;
            break;
        case Trouble::stalls:
            one.disk_faults.stall = draw.between(100ms, below(3) == 0 ? 60s : 6s);
            break;
        case Trouble::disk_errors:
            one.disk_faults.error = true;
            break;
        case Trouble::crashes:
            crash(member_index, draw, false);
            break;
        case Trouble::crash_loops:
            crash(member_index, draw, true);
            for (auto i = below(5); i > 0; --i)
                schedule_.after(draw.between(50ms, 4s), [this, member_index, again = draw.next()] {
                    consensus::Random more{again};
                    if (troubled_) crash(member_index, more, true);
                });
            break;
        case Trouble::lost_host: {
            if (!one.running()) break;
            one.crash(true, true);
            schedule_.after(draw.between(1s, 20s), [this, member_index] { start(member_index); });
            break;
        }
        case Trouble::pauses:
            freeze(below(2) == 0 ? member_index : leader().value_or(member_index),
                   draw.between(10ms, below(3) == 0 ? 12s : 2s));
            break;
        case Trouble::full_disk:
            one.disk_faults.full = true;
            schedule_.after(draw.between(500ms, 20s),
                            [this, member_index] { node(member_index).disk_faults.full = false; });
            break;
        case Trouble::bad_reads:
            one.disk_faults.unreadable = true;
            schedule_.after(draw.between(500ms, 20s),
                            [this, member_index] { node(member_index).disk_faults.unreadable = false; });
            crash(member_index, draw, true);
            break;
        case Trouble::corrupt_entry:
            corrupt_log(member_index, draw);
            break;
        case Trouble::wipe: {
            if (wiped_ || !one.running() || member_index >= plan_.voters) break;
            one.crash(true, false);
            replace_disk(member_index);
            schedule_.after(draw.between(1ms, 3s), [this, member_index] { start(member_index); });
            break;
        }
        case Trouble::replacing:
            replace_member(draw);
            break;
        case Trouble::gone: {
            if (!one.awake()) break;
            const auto& leader_index = one.raft().leader().id;
            if (leader_index.empty() || node(index_of(leader_index)).running()) break;
            one.step(consensus::LeaderGone{});
            break;
        }
        case Trouble::transfers:
        case Trouble::membership:
        case Trouble::eligibility:
            operate(trouble, draw);
            break;
        case Trouble::sick:
        case Trouble::down:
        case Trouble::slow_node:
        case Trouble::wall_jumps:
        case Trouble::lies:
        case Trouble::overrides:
            inject_at_host(trouble, draw);
            break;
        case Trouble::control:
        case Trouble::late_gossip:
        case Trouble::drift:
        case Trouble::real_store:
        case Trouble::repeats:
        case Trouble::away:
        case Trouble::slow_volumes:
        case Trouble::distance:
        case Trouble::count:
            break;
    }
}

void World::inject_at_host(Trouble trouble, consensus::Random& draw) {
    const auto member_index = static_cast<MemberIndex>(draw.next() % size_);
    auto& sequencer = hosts_[member_index]->sequencer;
    switch (trouble) {
        case Trouble::sick:
            sequencer.unhealthy = true;
            schedule_.after(draw.between(500ms, 30s),
                            [this, member_index] { hosts_[member_index]->sequencer.unhealthy = false; });
            break;
        case Trouble::down:
            sequencer.up = sequencer.active = false;
            schedule_.after(draw.between(100ms, 20s),
                            [this, member_index] { hosts_[member_index]->sequencer.up = true; });
            break;
        case Trouble::wall_jumps:
            hosts_[member_index]->jump_wall_clock(draw.between(-10s, 10s));
            break;
        case Trouble::overrides:
            hosts_[member_index]->override_leader(true);
            schedule_.after(draw.between(1s, 20s),
                            [this, member_index] { hosts_[member_index]->override_leader(false); });
            break;
        case Trouble::lies:
            hosts_[member_index]->lie(static_cast<SequencerHost::Lie>(draw.next() % 4), draw.next());
            schedule_.after(draw.between(1s, 30s),
                            [this, member_index] { hosts_[member_index]->lie(SequencerHost::Lie::none, 0); });
            break;
        default:
            sequencer.slow = draw.next() % 2 == 0 ? Duration{} : draw.between(10ms, 12s);
            break;
    }
}

void World::crash(MemberIndex member_index, consensus::Random& draw, bool soon) {
    if (!node(member_index).running()) return;
    node(member_index).crash(draw.next() % 2 == 0, false);
    const auto wait = soon || draw.next() % 2 == 0 ? draw.between(1ms, 300ms) : draw.between(300ms, 20s);
    schedule_.after(wait, [this, member_index] { start(member_index); });
}

void World::replace_disk(MemberIndex member_index) {
    node(member_index).wipe();
    wiped_ = member_index;
    ever_wiped_.insert(member_index);
    checker_.wiped(member_index);
}

// One step of a careful operator. A missing member is added, with an empty disk if it was a member before. If
// none is missing or behind, one is removed, often the one that bootstrapped.
void World::replace_member(consensus::Random& draw) {
    const auto leader_index = leader();
    if (!leader_index || !node(*leader_index).awake() || node(*leader_index).leading_until() <= schedule_.now())
        return;
    auto& leading = node(*leader_index);
    const auto& raft = leading.raft();
    if (raft.latest_configuration_index() > raft.commit_index()) return;
    const auto ask = [&](consensus::Change change, const ServerId& id) {
        leading.step(consensus::ConfChangeRequest{leading.next_request_id(), change, id, id.text() + ":1", {}});
    };
    for (MemberIndex member_index = 0; member_index < plan_.voters; ++member_index) {
        const auto& id = node(member_index).sender().id;
        const auto* server = consensus::find_server(raft.latest_configuration(), id);
        if (server != nullptr && server->suffrage == consensus::Suffrage::voter) continue;
        if (server != nullptr || removed_.count(member_index) == 0)
            return ask(consensus::Change::add_voter, id);
        return wipe_removed_members(raft.latest_configuration(), draw);
    }
    if (!settled()) return;
    const auto member_index =
        draw.next() % 2 == 0 ? MemberIndex{0} : static_cast<MemberIndex>(draw.next() % plan_.voters);
    removed_.insert(member_index);
    ask(consensus::Change::remove_server, node(member_index).sender().id);
}

// Wipes all removed members together. Otherwise one could be elected in its old configuration with the vote of
// a wiped one (seed 1600009891).
void World::wipe_removed_members(const consensus::Configuration& members, consensus::Random& draw) {
    for (MemberIndex member_index = 0; member_index < plan_.voters; ++member_index) {
        if (consensus::find_server(members, node(member_index).sender().id) != nullptr ||
            removed_.erase(member_index) == 0)
            continue;
        node(member_index).crash(true, false);
        node(member_index).wipe();
        checker_.wiped(member_index);
        checker_.removal_committed(member_index);
        schedule_.after(draw.between(1ms, 3s), [this, member_index] { start(member_index); });
    }
}

// Damages one member of an intact cluster; damage on two could lose a committed entry. The damaged member
// neither leads nor votes for a shorter log, so the others must be a majority in every known configuration
// (seed 1000011038). During the repair the member, its leader or both may crash.
void World::corrupt_log(MemberIndex member_index, consensus::Random& draw) {
    if (wiped_ || member_index >= plan_.voters || !all_intact() || !is_majority_without({member_index})) return;
    if (!node(member_index).crash_and_corrupt(draw)) {
        schedule_.after(1ms, [this, member_index] { start(member_index); });
        return;
    }
    const auto down = draw.between(1ms, 3s);
    schedule_.after(down, [this, member_index] { start(member_index); });
    const auto then = draw.next() % 4;
    if (then == 0) return;
    schedule_.after(down + draw.between(1ms, 200ms), [this, member_index, then, again = draw.next()] {
        consensus::Random more{again};
        if (!troubled_) return;
        if (then != 1) crash(member_index, more, true);
        if (const auto leader_index = leader(); then != 2 && leader_index) crash(*leader_index, more, false);
    });
}

bool World::all_intact() const {
    const auto leader_index = leader();
    if (!leader_index || !nodes_[*leader_index]->awake()) return false;  // a frozen leader's view is stale
    const auto& raft = nodes_[*leader_index]->raft();
    const auto& servers = raft.latest_configuration().servers;
    const bool known = raft.latest_configuration_index() <= raft.commit_index();  // so a majority has it
    return known && consensus::count_voters(raft.latest_configuration()) == plan_.voters &&
           std::ranges::all_of(servers, [&](const consensus::Server& server) {
               const auto& one = *nodes_[index_of(server.id)];
               return one.running() && one.is_intact();
           });
}

// Checks that the process reports its leadership correctly as soon as it resumes.
void World::freeze(MemberIndex member_index, Duration span) {
    auto& one = node(member_index);
    if (!one.running()) return;
    one.freeze(span);
    schedule_.after(span, [this, member_index, span, incarnation = one.incarnation()] {
        auto& woken = node(member_index);
        if (woken.incarnation() != incarnation || woken.frozen_until() != schedule_.now())
            return;  // it resumed earlier
        if (!woken.claims_leadership()) return;
        if (span > plan_.raft.lease_timeout + 100ms && !woken.leads_alone())
            throw Violation{"honest leadership: a process that was stopped claims leadership"};
        check_single_leader();
    });
}

// Freezes the transfer target until the leader may have given up, and then cuts its link to the leader.
void World::obey_late(MemberIndex member_index, MemberIndex leader_index, Duration span) {
    freeze(member_index, span);
    schedule_.after(span - 1ms,
                    [this, member_index, leader_index] { network_.cut(member_index, leader_index); });
    schedule_.after(span + 1s,
                    [this, member_index, leader_index] { network_.restore_link(member_index, leader_index); });
}

// Checks every member's configuration, because any member may lead next.
bool World::is_majority_without(const std::set<MemberIndex>& absent) const {
    return std::ranges::all_of(nodes_, [&](const auto& one) {
        if (!one->running()) return true;
        const auto& members = one->raft().latest_configuration();
        const auto there = std::ranges::count_if(members.servers, [&](const consensus::Server& server) {
            return server.suffrage == consensus::Suffrage::voter && absent.count(index_of(server.id)) == 0;
        });
        const auto voters = consensus::count_voters(members);
        return voters == 0 || 2 * static_cast<std::size_t>(there) > voters;
    });
}

// A member that holds its vote or lacks acknowledged entries may need any of the others.
bool World::can_spare(const std::set<MemberIndex>& absent) const {
    const auto is_independent = [](const auto& one) {
        return one->is_intact() && one->raft().vote_hold() == consensus::VoteHold::none;
    };
    return std::ranges::all_of(nodes_, is_independent) && is_majority_without(absent);
}

// Takes down some members that the cluster can spare. Each is frozen, or crashes with or without its host.
void World::keep_some_away() {
    consensus::Random draw{plan_.seed ^ 0xa3a1ULL};
    const auto first = draw.next();
    std::set<MemberIndex> absent;
    for (std::size_t i = 0; i < size_; ++i) {
        const auto member_index = static_cast<MemberIndex>((first + i) % size_);
        if (draw.next() % 5 == 0) continue;
        absent.insert(member_index);
        if (!can_spare(absent)) absent.erase(member_index);
    }
    away_ = std::move(absent);
    for (const auto member_index : away_) {
        trace_.line(schedule_.now(), node(member_index).sender().id.text() + " stays away");
        if (draw.next() % 3 == 0) {
            node(member_index).freeze(1h);  // until it is brought back
        } else {
            const bool host = draw.next() % 2 == 0;
            node(member_index).crash(host, host);
        }
    }
}

void World::bring_back() {
    for (const auto member_index : std::exchange(away_, {})) {
        node(member_index).thaw();
        start(member_index);
    }
}

void World::operate(Trouble trouble, consensus::Random& draw) {
    const auto below = [&](std::uint64_t limit) { return draw.next() % limit; };
    const auto member_index = static_cast<MemberIndex>(below(size_));
    auto& one = node(member_index);
    if (trouble == Trouble::eligibility) {
        const consensus::EligibilityChanged change{below(2) == 0, below(2) == 0, "paused"};
        if (!hosts_.empty()) return hosts_[member_index]->pause(below(2) == 0);
        if (one.awake()) one.step(change);
        return;
    }
    const auto leader_index = leader();
    if (!leader_index || !node(*leader_index).awake()) return;
    auto& leading = node(*leader_index);
    if (trouble == Trouble::transfers) {
        for (auto wait = 2ms; wait < 100ms; wait += 7ms)  // the old leader must not serve stale reads
            schedule_.after(wait, [this] {
                for (auto& asked : nodes_) asked->read(checker_.committed());
            });
        const bool late = member_index != *leader_index && below(4) == 0;
        if (late) obey_late(member_index, *leader_index, draw.between(1500ms, 4900ms));
        const bool named = late || below(2) == 0;
        return leading.step(consensus::TransferLeadershipRequest{leading.next_request_id(),
                                                                 named ? one.sender().id : ServerId{}});
    }
    const auto change = static_cast<consensus::Change>(below(4));
    leading.step(consensus::ConfChangeRequest{
        leading.next_request_id(), change, one.sender().id, one.sender().id.text() + ":1", {}});
}

}  // namespace conductor::sim
