#include "core/tools/cluster_view/problem_feed.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/tools/cluster_view/alert.hpp"
#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {
namespace {

// The 15 s are 6 s for a streak, and 8 s for the turns of two members that cannot deliver.
// Two looks: the member before this one may look a whole interval later, and its post needs time too.
constexpr Duration turn = std::chrono::milliseconds{3250};
constexpr std::ptrdiff_t most_turns = 2;
constexpr Duration pause_after_lost_warning = std::chrono::minutes{1};
constexpr Duration longest_calm = std::chrono::minutes{5};
constexpr Duration relapse_memory = std::chrono::minutes{15};
constexpr std::size_t most_ends = 128;
constexpr std::size_t most_causes = 32;

bool is_outside(const Cluster& cluster, const std::string& id) {
    const auto* member = cluster.find(id);
    return member == nullptr || !member->listed;
}

/// Null for a code of a later version.
const ProblemKind* kind_of_alert(const Alert& alert) {
    const auto* found = std::ranges::find(catalogue, std::string_view{alert.code}, &ProblemKind::name);
    return found == catalogue.end() ? nullptr : found;
}

// A conductor that waits to be added, or was removed, may not see the cluster that keeps the chain running.
void keep_own_warnings(const std::string& self, std::vector<Problem>& problems) {
    if (std::ranges::count(problems, Code::no_cluster, &Problem::code) > 0)
        problems.push_back({.code = Code::not_a_member,
                            .member = self,
                            .text = printable(self) + " belongs to no cluster.",
                            .fix = "If the chain has a cluster, run on one of its members: " +
                                   command_for("member add", self) +
                                   " RAFT_ADDRESS; for a new cluster: conductorctl bootstrap"});
    std::erase_if(problems, [&](const Problem& problem) { return problem.critical || problem.member != self; });
}

/// Its conductor may run, and reach the observer's receiver.
bool may_be_cut_off(const Member& member) {
    return !member.report && !member.hangs &&
           (member.cause == NoReport::timed_out || member.cause == NoReport::no_route);
}

// If the network has parted this member from the others and their blocks still arrive, the fault is most likely
// its own. This hides no stopped chain, because the problem turns critical when the blocks cease.
void soften_own_partition(const Cluster& cluster, const std::string& self, std::vector<Problem>& problems) {
    const auto* own = cluster.find(self);
    const auto lost = std::ranges::find(problems, Code::no_quorum, &Problem::code);
    if (lost == problems.end() || !own->report || builds_unstored(*own->report)) return;
    if (gets_unstored_blocks(cluster, *own) && std::ranges::all_of(cluster.members, [](const Member& member) {
            return member.report ? !member.report->overridden : !member.voter || may_be_cut_off(member);
        }))
        lost->critical = false;
}

}  // namespace

std::vector<Post> ProblemFeed::look(Instant now, std::int64_t unix_ms, const Cluster& cluster,
                                    std::vector<Problem> problems) {
    for (const auto& member : cluster.members)
        if (const auto* theirs = state_of(member); theirs != nullptr && member.id != self_) learn(now, *theirs);
    if (is_outside(cluster, self_)) {
        keep_own_warnings(self_, problems);
    } else {
        soften_own_partition(cluster, self_, problems);
        end_for_removed_members(now, unix_ms, cluster);
    }
    // It has the key of its member's health, and the health checks say more.
    std::ranges::stable_partition(problems, [](const Problem& one) { return one.code != Code::awaits_node; });
    const auto unnotified = note_sightings(now, cluster, problems);

    std::vector<Post> posts;
    const auto wait = wait_for_turn(cluster);
    add_ends(now, wait, posts);
    add_beginnings(now, wait, unnotified, posts);
    for (auto& post : posts) {
        post.problem.notified_ms = unix_ms;
        for (const auto& part : post.parts)
            post.problem.notified_ms = std::max(post.problem.notified_ms, last_step_of(part.key));
    }
    return posts;
}

// ---- what has been delivered

const Alert* ProblemFeed::alert_of(const std::string& key) const {
    const auto found = std::ranges::find(state_.open, key, &Alert::key);
    return found == state_.open.end() ? nullptr : &*found;
}

// The members' clocks differ, so each step of a key gets a later time than this one.
std::int64_t ProblemFeed::last_step_of(const std::string& key) const {
    const auto* alert = alert_of(key);
    const auto ended = state_.ended.contains(key) ? state_.ended.at(key) : 0;
    return std::min(std::max(ended, alert != nullptr ? alert->notified_ms : 0), INT64_MAX - 1);
}

bool ProblemFeed::is_outdated(const Post& post) const {
    return std::ranges::all_of(post.parts, [&](const Alert& part) {
        const auto* alert = alert_of(part.key);
        if (alert != nullptr && alert->filtered) return false;
        if (last_step_of(part.key) > post.problem.notified_ms) return true;
        return post.began ? alert != nullptr && says_the_same(*alert, part) : alert == nullptr;
    });
}

void ProblemFeed::settled(Instant now, std::int64_t unix_ms, const Post& post, Delivery delivery) {
    const bool missed = delivery != Delivery::done && !is_outdated(post);
    for (auto part : post.parts) {
        auto& seen = sightings_[part.key];
        --seen.under_way;
        if (missed) seen.next_post = now + most_turns * turn;
        if (missed && delivery == Delivery::failed) seen.next_warning = now + pause_after_lost_warning;
        // A failed end stays due for good, because the receiver may only be down.
        const bool filtered = delivery == Delivery::filtered;
        if (missed && filtered && !post.began && now - seen.last >= 2 * longest_calm)
            close(part.key, last_step_of(part.key));
        else if (missed && (filtered || !post.began))
            note_filtered(now, post.began, part);
        if (delivery != Delivery::done) continue;
        part.notified_ms = std::max(unix_ms, last_step_of(part.key) + 1);
        post.began ? open(now, part)
                   : close(part.key, std::max(post.problem.notified_ms, last_step_of(part.key)));
    }
}

// Another member may select the post, so it stays due. It is recorded all the same, because all members may
// select only beginnings or only ends, or fail at every end, and the next step must then be posted.
void ProblemFeed::note_filtered(Instant now, bool began, Alert alert) {
    const auto* known = alert_of(alert.key);
    if (began ? known != nullptr : known == nullptr || known->filtered) return;
    alert.filtered = true;
    alert.notified_ms = last_step_of(alert.key) + 1;  // so that any delivery is newer
    open(now, alert);
}

void ProblemFeed::open(Instant now, const Alert& alert) {
    if (state_.ended.contains(alert.key) && state_.ended.at(alert.key) >= alert.notified_ms) return;
    auto& seen = sightings_[alert.key];
    const auto* known = alert_of(alert.key);
    const auto seen_at = now - interval;  // another member's look may be so old
    if (known == nullptr || alert.seen) seen.last = std::max(seen.last, seen_at);
    const auto order = [](const Alert& one) { return std::pair{one.notified_ms, !one.filtered}; };
    if (known != nullptr && order(alert) <= order(*known)) {
        if (alert.seen && says_the_same(alert, *known))
            seen.last_as_notified = std::max(seen.last_as_notified, seen_at);
        return;
    }
    if (!alert.filtered) {
        const auto returns = [&](const std::string& cause) {
            return seen.notified_causes.contains(cause) && std::ranges::count(known->causes, cause) == 0;
        };
        if (known != nullptr && known->critical == alert.critical && std::ranges::any_of(alert.causes, returns))
            seen.calm = std::min(4 * seen.calm, longest_calm);
        if (seen.notified_causes.size() < most_causes)
            seen.notified_causes.insert(alert.causes.begin(), alert.causes.end());
        seen.unnotified.reset();
        seen.election.reset();
        seen.last_as_notified = now;
    }
    std::erase_if(state_.open, [&](const Alert& one) { return one.key == alert.key; });
    state_.open.push_back(shortened(alert));
}

void ProblemFeed::close(const std::string& key, std::int64_t unix_ms) {
    auto& end = state_.ended[key];
    end = std::max(end, unix_ms);
    if (const auto* alert = alert_of(key); alert != nullptr && alert->notified_ms <= end) {
        auto& calm = sightings_[key].calm;
        if (!alert->critical) calm = std::min(4 * calm, longest_calm);
        std::erase_if(state_.open, [&](const Alert& one) { return one.key == key; });
    }
    if (state_.ended.size() > most_ends)
        state_.ended.erase(
            std::ranges::min_element(state_.ended, {}, [](const auto& entry) { return entry.second; }));
}

void ProblemFeed::learn(Instant now, const ObserverState& other) {
    for (const auto& [key, unix_ms] : other.ended) close(key, std::min(unix_ms, INT64_MAX - 1));
    for (const auto& alert : other.open) open(now, alert);
}

// ---- whose turn it is

const ObserverState* ProblemFeed::state_of(const Member& member) const {
    if (member.id == self_) return &state_;
    if (!member.report) return nullptr;
    const auto found = std::ranges::find(member.report->observers, state_.name, &ObserverState::name);
    return found == member.report->observers.end() ? nullptr : &*found;
}

// The member that has watched longest comes first, and one whose observer fails comes last. Leadership does not
// count, because it changes just when there is something to tell. No member relies on those before it, because
// a post that hangs shows no error.
Duration ProblemFeed::wait_for_turn(const Cluster& cluster) const {
    const auto fails = [&](const Member* one) {
        return one != nullptr && one->report &&
               std::ranges::count(one->report->plugins.faults, state_.name, &PluginFault::instance) != 0;
    };
    const auto before = std::ranges::count_if(cluster.members, [&](const Member& member) {
        const auto* theirs = state_of(member);
        return theirs != nullptr && member.listed &&
               std::tuple{fails(&member), theirs->since_ms, member.id} <
                   std::tuple{fails(cluster.find(self_)), state_.since_ms, self_};
    });
    return std::min(before, most_turns) * turn;
}

// The ends of a broken link see different problems, and only a third member learns what both still see.
bool ProblemFeed::another_hears_more(const Cluster& cluster) const {
    const auto* own = cluster.find(self_);
    return own != nullptr && own->report && std::ranges::any_of(cluster.members, [&](const Member& other) {
               return other.listed && other.report && state_of(other) != nullptr &&
                      other.report->peers.unknown.size() < own->report->peers.unknown.size();
           });
}

// A problem that the diagnosis lacks may only be hidden: its member is silent, or this member is on the smaller
// side of a partition. An override that produces blocks stands in for the leader, because it can last for
// hours.
bool ProblemFeed::can_judge(const Cluster& cluster, const Alert& alert) const {
    const auto* member = cluster.find(alert.member);
    if (is_outside(cluster, self_))
        return !alert.critical && alert.member == self_ && member != nullptr && member->report;
    const auto* kind = kind_of_alert(alert);
    const bool of_link = kind != nullptr && kind->effect == Effect::link;
    if (of_link && another_hears_more(cluster)) return false;
    if (cluster.leader() != nullptr || cluster.override_producer() != nullptr)
        return alert.critical || member == nullptr || member->report;
    // Links and lags are measured against the leader. Other warnings show in their member's own report.
    return !alert.critical && kind != nullptr && !of_link && kind->effect != Effect::lag && member != nullptr &&
           member->report;
}

bool ProblemFeed::may_post(Instant now, const std::string& key, bool critical) const {
    const auto& seen = sightings_.at(key);
    const auto* alert = alert_of(key);
    const bool urgent = critical || (alert != nullptr && alert->critical);
    return seen.under_way == 0 && now >= seen.next_post && (urgent || now >= seen.next_warning);
}

// ---- what is due

// A member that is cut off posts that the majority is lost, and only its own report says so. If an operator
// removes it before it returns, the others assume that post, so that they end it.
void ProblemFeed::end_for_removed_members(Instant now, std::int64_t unix_ms, const Cluster& cluster) {
    for (const auto& member : cluster.members) {
        if (member.listed && member.id != self_ && state_of(member) != nullptr) senders_[member.id] = false;
        if (may_be_cut_off(member) && senders_.contains(member.id)) senders_[member.id] = true;
    }
    if (cluster.leader() == nullptr) return;
    for (const auto& [id, was_cut_off] : std::map{senders_}) {
        if (!is_outside(cluster, id)) continue;
        senders_.erase(id);
        auto assumed =
            as_alert({.critical = true,
                      .code = Code::no_quorum,
                      .text = printable(id) + " was out of reach, and may have reported a lost majority. "
                                              "It is no longer a member, and the cluster has a leader.",
                      .particulars = {.causes = {"removed"}}});
        assumed.notified_ms = std::max(unix_ms, last_step_of(assumed.key) + 1);
        if (was_cut_off && alert_of(assumed.key) == nullptr) open(now, assumed);
    }
}

Streak& ProblemFeed::streak_of(const Problem& problem) {
    auto& seen = sightings_.at(key_of(problem));
    return is_election_beside_blocks(problem) ? seen.election : seen.unnotified;
}

std::vector<Problem> ProblemFeed::note_sightings(Instant now, const Cluster& cluster,
                                                 const std::vector<Problem>& problems) {
    std::vector<Problem> unnotified;
    std::set<std::string> keys, unchanged;
    const auto drained = maintenance_.look(now, cluster);
    for (const auto& problem : problems) {
        const auto state = as_alert(problem);
        const auto* alert = alert_of(state.key);
        const bool quiet = is_part_of_maintenance(problem, drained);
        if (alert == nullptr ? is_explained(problem, drained) : quiet && alert->critical) continue;
        if (!keys.insert(state.key).second) continue;
        auto& seen = sightings_[state.key];
        seen.last = now;
        if (alert != nullptr && (quiet || says_the_same(*alert, state))) {
            unchanged.insert(state.key);
            if (quiet || !alert->filtered) continue;
        }
        streak_of(problem).note(now, problem);
        unnotified.push_back(problem);
    }
    for (auto& alert : state_.open) {
        alert.seen = unchanged.contains(alert.key);
        auto& seen = sightings_[alert.key];
        if (alert.seen) seen.last_as_notified = now;
        const bool has_restarted = seen.last == Instant{};
        if (alert.seen || has_restarted || !can_judge(cluster, alert)) seen.last = now;
    }
    std::erase_if(sightings_, [&](const auto& entry) {
        const auto& [key, seen] = entry;
        return now - seen.last >= relapse_memory && seen.under_way == 0 && alert_of(key) == nullptr;
    });
    return unnotified;
}

// What is worse or new is told at once. Any other change waits as an end does, and until no member sees the
// old state. Otherwise a flapping cause, or two members with different views, would post without end.
bool ProblemFeed::is_damped(Instant now, Duration wait, const Alert& state) const {
    const auto* alert = alert_of(state.key);
    if (alert == nullptr || alert->filtered) return false;
    const auto& seen = sightings_.at(state.key);
    if (alert->critical != state.critical)
        return alert->critical && now - seen.last_as_notified < shortest_calm + wait;
    const bool grows = std::ranges::includes(state.causes, alert->causes);
    const bool is_new =
        seen.notified_causes.size() < most_causes && !std::ranges::includes(seen.notified_causes, state.causes);
    return !grows && !is_new && now - seen.last_as_notified < seen.calm + wait;
}

void ProblemFeed::add_beginnings(Instant now, Duration wait, const std::vector<Problem>& unnotified,
                                 std::vector<Post>& posts) {
    const auto must_wait = [&](const Problem* problem) {
        const auto state = as_alert(*problem);
        return !may_post(now, state.key, state.critical) || is_damped(now, wait, state);
    };
    for (const auto& problem : unnotified) {
        const auto due = streak_of(problem).lasts_since();
        if (!due || now < *due + wait || must_wait(&problem)) continue;
        auto alike = alike_of(problem, unnotified);
        std::erase_if(alike, must_wait);
        Post post{true, as_alert(merged(alike))};
        for (const auto* each : alike) {
            auto& part = post.parts.emplace_back(as_alert(*each));
            part.fix = post.problem.fix;
            const auto* alert = alert_of(part.key);
            if (alert == nullptr) continue;
            if (alert->critical && !part.critical) {
                send({false, *alert, {*alert}}, posts);  // a pager waits for that end
            } else if (!alert->filtered) {
                // Programs pair a beginning with its end by these two.
                std::tie(part.code, part.member) = std::tie(alert->code, alert->member);
                post.replaces = true;
            }
        }
        std::tie(post.problem.code, post.problem.member) =
            std::tie(post.parts.front().code, post.parts.front().member);
        send(std::move(post), posts);
    }
}

void ProblemFeed::add_ends(Instant now, Duration wait, std::vector<Post>& posts) {
    for (const auto& alert : state_.open) {
        const auto& seen = sightings_.at(alert.key);
        if (now - seen.last < (alert.critical ? shortest_calm : seen.calm) + wait ||
            !may_post(now, alert.key, false))
            continue;
        // Members that have recovered together share one post.
        Post post;
        std::vector<std::string> others;
        for (const auto& other : state_.open) {
            const auto& theirs = sightings_.at(other.key);
            const bool joins = !alert.group_key.empty() && other.group_key == alert.group_key &&
                               theirs.last < now && theirs.calm <= seen.calm && may_post(now, other.key, false);
            if (&other != &alert && !joins) continue;
            if (!post.parts.empty()) others.push_back(other.member);
            post.parts.push_back(other);
        }
        post.problem = post.parts.front();
        post.problem.text = shared_with(post.problem.text, others);
        send(std::move(post), posts);
    }
}

void ProblemFeed::send(Post post, std::vector<Post>& posts) {
    for (const auto& part : post.parts) ++sightings_.at(part.key).under_way;
    posts.push_back(std::move(post));
}

}  // namespace conductor::cluster_view
