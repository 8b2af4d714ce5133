#include "world.hpp"

#include <algorithm>
#include <sstream>

#include "core/raft/consensus/membership.hpp"
#include "real_disk.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t busiest = 50'000;   // events within a millisecond
constexpr int calm_rounds = 10;             // election timeouts until blocks must flow again
constexpr int calm_rounds_controlled = 60;  // sequencers must become healthy and catch up
constexpr int catch_up_rounds = 30;         // until every member has them

}  // namespace

// At most one member may report leadership at a time.
void World::check_single_leader() const {
    const auto says = std::ranges::count_if(nodes_, [](const auto& one) { return one->says_that_it_leads(); });
    if (says > 1) throw Violation{"honest leadership: two members say that they lead"};
}

World::World(Plan plan, std::ostream* tell)
    : plan_{std::move(plan)},
      random_{plan_.seed ^ 0x5eedULL},
      size_{plan_.voters + plan_.spares},
      checker_{size_},
      network_{schedule_,
               size_,
               plan_.seed ^ 0x2e7ULL,
               {[this](MemberIndex who) -> std::optional<std::uint64_t> {
                    if (!nodes_[who]->running()) return std::nullopt;
                    return nodes_[who]->life();
                },
                [this](MemberIndex who) -> const consensus::Sender& { return nodes_[who]->sender(); },
                [this](MemberIndex who, std::uint64_t life, const consensus::Input& input) {
                    nodes_[who]->give(life, input);
                }}},
      around_{plan_, schedule_, network_, checker_, trace_, random_} {
    if (tell != nullptr) trace_.tell_to(*tell);
    for (MemberIndex who = 0; who < size_; ++who) {
        const bool drifts = plan_.has(Trouble::drift);
        const auto ppm = drifts ? static_cast<std::int64_t>(random_.next() % 2001) - 1000 : 0;
        const NodeClock clock{schedule_.now(), drifts ? random_.between(0s, 1000s) : 0s, ppm};
        std::unique_ptr<Disk> disk;
        if (plan_.has(Trouble::real_store)) {
            disk = std::make_unique<RealDisk>(random_.next());
        } else {
            disk = std::make_unique<ModelDisk>();
        }
        nodes_.push_back(std::make_unique<Node>(around_, who, std::move(disk), clock));
        auto& made = *nodes_.back();
        made.on_step = [this](MemberIndex stepping) { stepped(stepping); };
        made.copies = [this](const consensus::Configuration& members, consensus::Position position) {
            return copies(members, position);
        };
        made.on_failed_disk = [this](MemberIndex failed, Duration wait) {
            schedule_.after(wait, [this, failed] { start(failed); });
        };
    }
    for (MemberIndex who = 0; plan_.has(Trouble::control) && who < size_; ++who) {
        node(who).controlled = true;
        stations_.push_back(std::make_unique<Station>(around_, node(who)));
        stations_[who]->on_block = [this, who](const Sequencer::Known& block) { gossip(who, block); };
        node(who).on_death = [this, who] { stations_[who]->died(); };
    }
    began_ = schedule_.now();
    for (std::size_t i = 0; i < trouble_count; ++i) dice_.emplace_back(plan_.seed * 1000003 + i);
}

Result World::run() {
    try {
        found_group();
        start_faults();
        keep_producing();
        if (!stations_.empty()) keep_polling();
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
    result.troubles = troubles_made_;
    for (const auto& one : nodes_) {
        result.steps += one->steps();
        result.snapshots += one->snapshots_sent();
    }
    return result;
}

// All voters start with the same configuration. With Trouble::replacing only the first does, and adds the
// others later.
void World::found_group() {
    consensus::Entry first;
    first.position = {Term{1}, LogIndex{1}};
    first.type = consensus::EntryType::configuration;
    auto members = std::make_shared<consensus::Configuration>();
    const MemberIndex founders = plan_.has(Trouble::replacing) ? 1 : plan_.voters;
    for (MemberIndex who = 0; who < founders; ++who)
        members->servers.push_back({node(who).sender().id, node(who).sender().id.text() + ":1", {}});
    first.configuration = members;
    DiskWrite write;
    write.what.hard_state = consensus::HardState{Term{1}, {}, {}};
    write.what.entries = {first};
    checker_.writes(0, {}, write.what.entries);
    for (MemberIndex who = 0; who < founders; ++who) {
        (void)node(who).disk().open();
        node(who).disk().write({&write, 1});
    }
    for (MemberIndex who = 0; who < size_; ++who) start(who);
}

void World::start(MemberIndex who) {
    if (node(who).running() || away_.count(who) != 0) return;
    if (node(who).disk_faults.unreadable) {
        schedule_.after(1s, [this, who] { start(who); });
        return;
    }
    try {
        node(who).boot();
    } catch (const RealDisk::Refused& refused) {
        // The store refuses to open, so the operator replaces the disk.
        trace_.line(schedule_.now(), "a store does not open: " + refused.why);
        replace_disk(who);
        node(who).boot();
    }
    if (!stations_.empty()) {
        stations_[who]->boot();
        stations_[who]->see(view_of(who, false));
    }
    // The operator sets `raft.join=new` for a member that is new, or was removed before its disk was wiped.
    const bool asks = node(who).empty_at_boot && wiped_ == who;
    if (asks) node(who).step(consensus::VoteHoldChanged{consensus::VoteHold::asking});
    if (node(who).raft().vote_hold() != consensus::VoteHold::asking) return;
    ask_about_vote(who, node(who).life());
}

// The query of docs/design/rejoin-after-disk-loss.md#transitions. Unlike the daemon, it always retries if no
// member responds. A listed nonvoter is held too: a leader may have demoted it without a quorum.
void World::ask_about_vote(MemberIndex who, std::uint64_t life) {
    schedule_.after(random_.between(50ms, 300ms), [this, who, life] {
        if (!node(who).running() || node(who).life() != life) return;
        bool answered = size_ == 1;
        bool listed = false;
        for (MemberIndex other = 0; other < size_; ++other) {
            if (other == who || !node(other).awake()) continue;
            if (!network_.reaches(who, other) || !network_.reaches(other, who)) continue;
            const auto& members = node(other).raft().latest_configuration();
            if (members.servers.empty()) continue;
            answered = true;
            listed = listed || consensus::find_server(members, node(who).sender().id) != nullptr;
        }
        if (!answered) {
            node(who).give(life, consensus::VoteHoldChanged{consensus::VoteHold::asking});
            return ask_about_vote(who, life);
        }
        node(who).give(
            life, consensus::VoteHoldChanged{listed ? consensus::VoteHold::held : consensus::VoteHold::none});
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
        if (++busy > busiest) throw Violation{"bounded work: the group is busy without end at one moment"};
    }
}

void World::keep_producing() {
    for (auto& one : nodes_) {
        if (troubled_ && plan_.has(Trouble::repeats)) one->repeat();
        one->produce(++salt_);
        one->read(checker_.committed());
    }
    check_single_leader();
    for (auto& one : stations_) one->produce();
    schedule_.after(plan_.block_time, [this] { keep_producing(); });
}

void World::gossip(MemberIndex from, const Sequencer::Known& block) {
    for (MemberIndex to = 0; to < size_; ++to) {
        if (to == from) continue;
        const bool late = plan_.has(Trouble::late_gossip) && troubled_ && random_.next() % 3 == 0;
        const auto most = random_.next() % 2 == 0 ? 10s : 90s;  // in the end other nodes hand it on
        schedule_.after(random_.between(5ms, late ? Duration{most} : 50ms),
                        [this, to, block] { stations_[to]->gossiped(block); });
    }
}

// Finally all sequencers get all blocks, and L1 ends abandoned branches. No conductor can repair a branch that
// was acknowledged below the head. This happens late, so that the conductors must do their part first.
void World::share_blocks() {
    for (const auto& from : stations_)
        from->sequencer.for_each([this](const Sequencer::Known& block) {
            schedule_.after(random_.between(1s, 10s), [this, block] {
                for (const auto& to : stations_) to->gossiped(block);
            });
        });
    schedule_.after(40s, [this] {
        for (const auto& station : stations_) station->derive();
    });
}

// The peers' RPC: each host asks the others once a second.
void World::keep_polling() {
    for (MemberIndex who = 0; who < size_; ++who)
        if (node(who).awake()) stations_[who]->see(view_of(who, true));
    schedule_.after(1s, [this] { keep_polling(); });
}

peer_status::View World::view_of(MemberIndex who, bool asked) const {
    peer_status::View view;
    for (const auto& server : nodes_[who]->raft().latest_configuration().servers) {
        const auto other = letter_of(server.id);
        if (other == who) continue;
        auto& row = view.rows.emplace_back();
        row.member = {server.id, server.suffrage == consensus::Suffrage::voter, peer_status::Reach::configured};
        row.asked = asked;
        row.known =
            asked && nodes_[other]->awake() && network_.reaches(who, other) && network_.reaches(other, who);
        if (!row.known) continue;
        row.age = Duration{};
        stations_[other]->answer(row);
    }
    return view;
}

std::optional<std::size_t> World::leader() const {
    std::optional<MemberIndex> best;
    for (MemberIndex who = 0; who < size_; ++who) {
        if (!nodes_[who]->running() || nodes_[who]->raft().role() != consensus::Role::leader) continue;
        if (!best || nodes_[who]->raft().term() > nodes_[*best]->raft().term()) best = who;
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
        const auto& one = *nodes_[letter_of(server.id)];
        if (wiped_.has_value() || one.disk().holds(position)) ++held;
    }
    return {held, voters};
}

void World::stepped(MemberIndex who) {
    auto& one = node(who);
    const auto& raft = one.raft();
    if (const auto& obeyed = raft.leader().id; !obeyed.empty())
        checker_.follows(who, raft.term(), letter_of(obeyed));
    // Immediately, as in the daemon: a new voter may lead before the next poll.
    if (!stations_.empty() && met_[who] != raft.latest_configuration().servers) {
        met_[who] = raft.latest_configuration().servers;
        stations_[who]->meet(view_of(who, false));
    }
    if (raft.role() != consensus::Role::leader) return;
    checker_.leads(who, raft.term(), [&](LogIndex index) { return one.log_at(index); });
    if (one.leading_until() <= schedule_.now()) return;
    for (MemberIndex other = 0; other < size_; ++other)
        if (other != who && node(other).running() && node(other).leading_until() > schedule_.now())
            throw Violation{"honest leadership: two members say that they lead"};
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
    for (MemberIndex who = 0; who < size_; ++who) {
        node(who).thaw();
        node(who).end_stall();
        start(who);
        if (stations_.empty()) {
            node(who).give(node(who).life(), consensus::EligibilityChanged{});
            continue;
        }
        auto& sequencer = stations_[who]->sequencer;
        sequencer.up = true;
        sequencer.sick = false;
        sequencer.slow = {};
        stations_[who]->pause(false);
        stations_[who]->override_leader(false);
        stations_[who]->lie(Station::Lie::none, 0);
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
    // A connection that carries nothing is given up after its deadline, and only then is another one made.
    run_for(5s);
    const auto before = checker_.acknowledged();
    const auto rounds = stations_.empty() ? calm_rounds : calm_rounds_controlled;
    for (int i = 0; i < rounds; ++i) {
        run_for(plan_.raft.election_timeout);
        if (checker_.acknowledged() >= before + 2) return true;
    }
    return false;
}

}  // namespace conductor::sim
