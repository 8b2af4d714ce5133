#include "world.hpp"

#include <algorithm>
#include <sstream>

#include "core/raft/consensus/membership.hpp"
#include "real_disk.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t max_events_per_ms = 50'000;
constexpr int calm_rounds = 10;             // election timeouts until blocks must flow again
constexpr int calm_rounds_controlled = 60;  // sequencers must become healthy and catch up
constexpr int catch_up_rounds = 30;         // election timeouts until every member must have caught up

}  // namespace

// At most one member may report leadership at a time.
void World::check_single_leader() const {
    const auto leaders =
        std::ranges::count_if(nodes_, [](const auto& one) { return one->claims_leadership(); });
    if (leaders > 1) throw Violation{"honest leadership: two members claim leadership"};
}

World::World(Plan plan, std::ostream* trace_output)
    : plan_{std::move(plan)},
      random_{plan_.seed ^ 0x5eedULL},
      size_{plan_.voters + plan_.spares},
      checker_{size_},
      network_{schedule_,
               size_,
               plan_.seed ^ 0x2e7ULL,
               {[this](MemberIndex member_index) -> std::optional<std::uint64_t> {
                    if (!nodes_[member_index]->running()) return std::nullopt;
                    return nodes_[member_index]->incarnation();
                },
                [this](MemberIndex member_index) -> const consensus::Sender& {
                    return nodes_[member_index]->sender();
                },
                [this](MemberIndex member_index, std::uint64_t incarnation, const consensus::Input& input) {
                    nodes_[member_index]->deliver(incarnation, input);
                }}},
      environment_{plan_, schedule_, network_, checker_, trace_, random_} {
    if (trace_output != nullptr) trace_.write_to(*trace_output);
    network_.latency = plan_.least_round_trip / 2;
    for (MemberIndex member_index = 0; member_index < size_; ++member_index) {
        const bool drifts = plan_.has(Trouble::drift);
        const auto ppm = drifts ? static_cast<std::int64_t>(random_.next() % 2001) - 1000 : 0;
        const NodeClock clock{schedule_.now(), drifts ? random_.between(0s, 1000s) : 0s, ppm};
        std::unique_ptr<Disk> disk;
        if (plan_.has(Trouble::real_store)) {
            disk = std::make_unique<RealDisk>(random_.next());
        } else {
            disk = std::make_unique<ModelDisk>();
        }
        nodes_.push_back(std::make_unique<Node>(environment_, member_index, std::move(disk), clock));
        auto& made = *nodes_.back();
        made.on_step = [this](MemberIndex stepping) { stepped(stepping); };
        made.copies = [this](const consensus::Configuration& members, consensus::Position position) {
            return copies(members, position);
        };
        made.on_failed_disk = [this](MemberIndex failed, Duration wait) {
            schedule_.after(wait, [this, failed] { start(failed); });
        };
    }
    for (MemberIndex member_index = 0; plan_.has(Trouble::control) && member_index < size_; ++member_index) {
        node(member_index).controlled = true;
        hosts_.push_back(std::make_unique<SequencerHost>(environment_, node(member_index)));
        hosts_[member_index]->on_block = [this, member_index](const Sequencer::FullBlock& block) {
            gossip(member_index, block);
        };
        node(member_index).on_death = [this, member_index] { hosts_[member_index]->died(); };
    }
    began_ = schedule_.now();
    for (std::size_t i = 0; i < trouble_count; ++i) generators_.emplace_back(plan_.seed * 1000003 + i);
}

Result World::run() {
    try {
        bootstrap_cluster();
        start_faults();
        keep_producing();
        if (!hosts_.empty()) keep_polling();
        run_for(plan_.span);
        calm();
    } catch (const std::exception& violation) {
        std::ostringstream text;
        text << violation.what() << "\n  after "
             << std::chrono::duration_cast<std::chrono::milliseconds>(schedule_.now().time_since_epoch())
                        .count() -
                    1'000'000
             << " ms";
        for (const auto& one : nodes_) text << one->text();
        throw Violation{text.str()};
    }
    Result result;
    result.span = elapsed();
    result.trace = trace_.hash();
    result.blocks = checker_.acknowledged();
    result.elections = checker_.elections();
    result.troubles = troubles_injected_;
    for (const auto& one : nodes_) {
        result.steps += one->steps();
        result.snapshots += one->snapshots_sent();
    }
    return result;
}

// All voters start with the same configuration. With Trouble::replacing only the first does, and adds the
// others later.
void World::bootstrap_cluster() {
    consensus::Entry first;
    first.position = {Term{1}, LogIndex{1}};
    first.type = consensus::EntryType::configuration;
    auto members = std::make_shared<consensus::Configuration>();
    const MemberIndex founders = plan_.has(Trouble::replacing) ? 1 : plan_.voters;
    for (MemberIndex member_index = 0; member_index < founders; ++member_index)
        members->servers.push_back(
            {node(member_index).sender().id, node(member_index).sender().id.text() + ":1", {}});
    first.configuration = members;
    DiskWrite write;
    write.update.hard_state = consensus::HardState{Term{1}, {}, {}};
    write.update.entries = {first};
    checker_.writes(0, {}, write.update.entries);
    for (MemberIndex member_index = 0; member_index < founders; ++member_index) {
        (void)node(member_index).disk().open();
        node(member_index).disk().write({&write, 1});
    }
    for (MemberIndex member_index = 0; member_index < size_; ++member_index) start(member_index);
}

void World::start(MemberIndex member_index) {
    if (node(member_index).running() || away_.count(member_index) != 0) return;
    if (node(member_index).disk_faults.unreadable) {
        schedule_.after(1s, [this, member_index] { start(member_index); });
        return;
    }
    try {
        node(member_index).boot();
    } catch (const RealDisk::Refused& refused) {
        // The store refuses to open, so the operator replaces the disk.
        trace_.line(schedule_.now(), "a store does not open: " + refused.why);
        replace_disk(member_index);
        node(member_index).boot();
    }
    if (!hosts_.empty()) {
        hosts_[member_index]->boot();
        hosts_[member_index]->update_peers(view_of(member_index, false));
    }
    // The operator sets `raft.join=new` for a member that is new, or was removed before its disk was wiped.
    const bool asks = node(member_index).empty_at_boot && wiped_ == member_index;
    if (asks) node(member_index).step(consensus::VoteHoldChanged{consensus::VoteHold::asking});
    if (node(member_index).raft().vote_hold() != consensus::VoteHold::asking) return;
    ask_about_vote(member_index, node(member_index).incarnation());
}

// The query of docs/design/rejoin-after-disk-loss.md#transitions. Unlike the daemon, it always retries if no
// member responds. A listed nonvoter is held too: a leader may have demoted it without a quorum.
void World::ask_about_vote(MemberIndex member_index, std::uint64_t incarnation) {
    schedule_.after(random_.between(50ms, 300ms), [this, member_index, incarnation] {
        if (!node(member_index).running() || node(member_index).incarnation() != incarnation) return;
        bool answered = size_ == 1;
        bool listed = false;
        for (MemberIndex other = 0; other < size_; ++other) {
            if (other == member_index || !node(other).awake()) continue;
            if (!network_.reaches(member_index, other) || !network_.reaches(other, member_index)) continue;
            const auto& members = node(other).raft().latest_configuration();
            if (members.servers.empty()) continue;
            answered = true;
            listed = listed || consensus::find_server(members, node(member_index).sender().id) != nullptr;
        }
        if (!answered) {
            node(member_index).deliver(incarnation, consensus::VoteHoldChanged{consensus::VoteHold::asking});
            return ask_about_vote(member_index, incarnation);
        }
        node(member_index)
            .deliver(incarnation, consensus::VoteHoldChanged{listed ? consensus::VoteHold::held
                                                                    : consensus::VoteHold::none});
    });
}

void World::run_for(Duration span) {
    const auto end = schedule_.now() + span;
    auto moment = schedule_.now();
    std::uint64_t busy = 0;
    while (schedule_.run_next(end)) {
        if (schedule_.now() - moment > 1ms) {
            moment = schedule_.now();
            busy = 0;
        }
        if (++busy > max_events_per_ms)
            throw Violation{"bounded work: the cluster is busy without end at one moment"};
    }
}

void World::keep_producing() {
    for (auto& one : nodes_) {
        if (troubled_ && plan_.has(Trouble::repeats)) one->repeat();
        one->produce(++salt_);
        one->read(checker_.committed());
    }
    check_single_leader();
    for (auto& one : hosts_) one->produce();
    schedule_.after(plan_.block_time, [this] { keep_producing(); });
}

void World::gossip(MemberIndex from, const Sequencer::FullBlock& block) {
    for (MemberIndex to = 0; to < size_; ++to) {
        if (to == from) continue;
        const bool late = plan_.has(Trouble::late_gossip) && troubled_ && random_.next() % 3 == 0;
        const auto most = random_.next() % 2 == 0 ? 10s : 90s;  // other nodes relay the block eventually
        schedule_.after(random_.between(5ms, late ? Duration{most} : 50ms),
                        [this, to, block] { hosts_[to]->gossiped(block); });
    }
}

// Finally all sequencers get all blocks. This happens late, so that the conductors must do their part first.
void World::share_blocks() {
    for (const auto& from : hosts_)
        from->sequencer.for_each([this](const Sequencer::FullBlock& block) {
            schedule_.after(random_.between(1s, 10s), [this, block] {
                for (const auto& to : hosts_) to->gossiped(block);
            });
        });
}

// Each host polls the status of the others once a second.
void World::keep_polling() {
    for (MemberIndex member_index = 0; member_index < size_; ++member_index)
        if (node(member_index).awake()) hosts_[member_index]->update_peers(view_of(member_index, true));
    schedule_.after(1s, [this] { keep_polling(); });
}

peer_status::View World::view_of(MemberIndex member_index, bool asked) const {
    peer_status::View view;
    for (const auto& server : nodes_[member_index]->raft().latest_configuration().servers) {
        const auto other = index_of(server.id);
        if (other == member_index) continue;
        auto& row = view.rows.emplace_back();
        row.member = {server.id, server.suffrage == consensus::Suffrage::voter, peer_status::Reach::configured};
        row.asked = asked;
        row.known = asked && nodes_[other]->awake() && network_.reaches(member_index, other) &&
                    network_.reaches(other, member_index);
        if (!row.known) continue;
        row.age = Duration{};
        hosts_[other]->answer(row);
    }
    return view;
}

std::optional<std::size_t> World::leader() const {
    std::optional<MemberIndex> best;
    for (MemberIndex member_index = 0; member_index < size_; ++member_index) {
        if (!nodes_[member_index]->running() || nodes_[member_index]->raft().role() != consensus::Role::leader)
            continue;
        if (!best || nodes_[member_index]->raft().term() > nodes_[*best]->raft().term()) best = member_index;
    }
    return best;
}

std::pair<std::size_t, std::size_t> World::copies(const consensus::Configuration& members,
                                                  consensus::Position position) const {
    std::size_t held = 0;
    std::size_t voters = 0;
    for (const auto& server : members.servers) {
        if (server.suffrage != consensus::Suffrage::voter) continue;
        ++voters;
        const auto& one = *nodes_[index_of(server.id)];
        // A replaced disk may have held the entry when its member acknowledged it.
        if (ever_wiped_.contains(index_of(server.id)) || one.disk().holds(position)) ++held;
    }
    return {held, voters};
}

void World::stepped(MemberIndex member_index) {
    auto& one = node(member_index);
    const auto& raft = one.raft();
    if (const auto& obeyed = raft.leader().id; !obeyed.empty())
        checker_.follows(member_index, raft.term(), index_of(obeyed));
    // Immediately, as in the daemon: a new voter may lead before the next poll.
    if (!hosts_.empty() && known_members_[member_index] != raft.latest_configuration().servers) {
        known_members_[member_index] = raft.latest_configuration().servers;
        hosts_[member_index]->update_members(view_of(member_index, false));
    }
    if (raft.role() != consensus::Role::leader) return;
    checker_.leads(member_index, raft.term(), [&](LogIndex index) { return one.log_at(index); });
    if (one.leading_until() <= schedule_.now()) return;
    for (MemberIndex other = 0; other < size_; ++other)
        if (other != member_index && node(other).running() && node(other).leading_until() > schedule_.now())
            throw Violation{"honest leadership: two members claim leadership"};
}

// ---- calm ----

bool World::settled() const {
    const auto leader_index = leader();
    if (!leader_index || nodes_[*leader_index]->leading_until() <= schedule_.now()) return false;
    const auto& members = nodes_[*leader_index]->raft().latest_configuration();
    const auto commit = nodes_[*leader_index]->raft().commit_index();
    if (commit < checker_.committed()) return false;
    return std::ranges::all_of(nodes_, [&](const auto& one) {
        if (consensus::find_server(members, one->sender().id) == nullptr) return true;
        if (one->running() && one->raft().vote_hold() != consensus::VoteHold::none) return false;
        return one->applied().value() + 3 >= commit.value();
    });
}

void World::calm() {
    trace_.line(schedule_.now(), "calm");
    troubled_ = false;
    network_.heal();
    network_.link_faults = {};
    for (MemberIndex member_index = 0; member_index < size_; ++member_index) {
        node(member_index).thaw();
        node(member_index).end_stall();
        start(member_index);
        if (hosts_.empty()) {
            node(member_index).deliver(node(member_index).incarnation(), consensus::EligibilityChanged{});
            continue;
        }
        auto& sequencer = hosts_[member_index]->sequencer;
        sequencer.up = true;
        sequencer.unhealthy = false;
        sequencer.slow = {};
        hosts_[member_index]->pause(false);
        hosts_[member_index]->override_leader(false);
        hosts_[member_index]->lie(SequencerHost::Lie::none, 0);
    }
    share_blocks();
    if (plan_.has(Trouble::away)) {
        keep_some_away();
        // A pending membership change may have made an absent member necessary.
        if (!away_.empty() && !blocks_flow() && is_majority_without(away_))
            throw Violation{"progress: a majority alone makes no blocks in the calm"};
        bring_back();
    }
    if (!blocks_flow()) throw Violation{"progress: no blocks flow in the calm"};
    for (int i = 0; i < catch_up_rounds; ++i) {
        if (settled()) return;
        run_for(plan_.raft.election_timeout);
    }
    throw Violation{"progress: not every member has caught up in the calm"};
}

// A bare majority gets the same time as the full cluster. Most of it is spent on half-open connections.
bool World::blocks_flow() {
    // A member replaces a half-open connection only after the timeout of its request.
    run_for(5s);
    const auto before = checker_.acknowledged();
    const auto rounds = hosts_.empty() ? calm_rounds : calm_rounds_controlled;
    for (int i = 0; i < rounds; ++i) {
        run_for(plan_.raft.election_timeout);
        if (checker_.acknowledged() >= before + 2) return true;
    }
    return false;
}

}  // namespace conductor::sim
