#include "verifier.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/survey.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration look_period = 1s;
// A change of leader does not end the users' wait.
constexpr Duration longest_handover = 5s;
// The manual gives each leader's blocks 15 s to arrive, and a standby needs a moment to notice the first.
constexpr Duration time_of_new_leader = 18s;

}  // namespace

Verifier::Verifier(World& world, const Chain& chain) : world_{world}, chain_{chain} {
    world_.schedule.after(look_period, [this] { sample(); });
}

Host* Verifier::committing_leader() const {
    for (auto& host : world_.hosts)
        if (&host.chain == &chain_ && host.awake() && host.conductor->is_elected() && host.node.active() &&
            world_.schedule.now() - host.node.committed_at() <= 2 * block_time)
            return &host;
    return nullptr;
}

// Without one, no member can know what becomes of the leader's blocks.
bool Verifier::has_standby(const Host& leader) const {
    return std::ranges::any_of(leader.peers, [&](const Host* other) {
        return other != &leader && other->awake() && other->node.sound() && !other->has_wrong_port() &&
               other->node.standing_delay() == Duration::zero() && world_.reaches(leader, other) &&
               !other->data.log.empty() && !other->conductor->is_drained();
    });
}

void Verifier::sample() {
    world_.schedule.after(look_period, [this] { sample(); });
    const auto now = world_.schedule.now();
    auto* leader = committing_leader();
    if (leader != nullptr && has_standby(*leader)) last_commit_seen_ = now;
    if (now - last_commit_seen_ > longest_handover || now - chain_.gossip_arrived_at <= longest_handover) {
        starved_since_.reset();
        judged_ = false;
        return;
    }
    if (!starved_since_) starved_since_ = std::max(chain_.gossip_arrived_at, now - longest_handover);
    if (leader != nullptr && std::exchange(term_, leader->data.hard_state.term) != leader->data.hard_state.term)
        first_block_at_ = now;
    if (leader != nullptr && last_commit_seen_ == now && now - *starved_since_ >= patience &&
        now - first_block_at_ >= time_of_new_leader)
        read_status(*leader);
}

// No story waits for this, so it asks the members by itself.
void Verifier::read_status(Host& at) {
    cluster_view::SurveyPlan plan{.discover = false};
    for (const auto* host : at.peers) plan.contacts.push_back({.id = host->id});
    const auto rounds = std::make_shared<cluster_view::SurveyRounds>(plan);
    const auto queries = rounds->next();
    const auto left = std::make_shared<std::size_t>(queries.size());
    const auto judge = [this, rounds, asked = world_.schedule.now()] {
        (void)rounds->next();
        world_.schedule.after(2 * block_time + 1ms, [this] { judged_ = starved_since_.has_value(); });
        const auto cluster = rounds->result().cluster;
        const auto problems = diagnose(cluster);
        if (std::ranges::any_of(problems, &cluster_view::Problem::critical)) return;
        // The fault may just have been repaired, which the next block shows.
        world_.schedule.after(2 * block_time, [this, asked, cluster, problems] {
            if (!violation_.empty() || chain_.gossip_arrived_at >= asked) return;
            violation_ = "verifier: no block has reached any node for a minute, and status says " +
                         (problems.empty() ? "nothing" : "only: " + problems.front().text);
            for (const auto& member : cluster.members)
                if (member.report) world_.say(member.id + " has reported " + to_json(*member.report));
            world_.say("VIOLATION " + violation_);
        });
    };
    for (std::size_t i = 0; i < queries.size(); ++i)
        world_.call<report::Report>(
            at, at.peers[i], plan.timeout,
            [](Conductor& conductor, const Respond<report::Report>& respond) { conductor.report(respond); },
            [&member = queries[i].member, left, judge](Result<report::Report, Loss> report) {
                member.conductord = report.has_value();
                if (report)
                    member.report = std::move(*report);
                else
                    member.error = "no response";
                if (--*left == 0) judge();
            });
}

}  // namespace conductor::sim::hosts
