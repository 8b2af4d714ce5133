#include "core/tools/cluster_view/problem_feed.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/causes.hpp"

namespace conductor::cluster_view {
namespace {

constexpr int sightings_to_begin = 3;  // a failover or a restart is over by then
// Two looks: the member before this one may look a whole interval later, and its post needs time too.
constexpr Duration turn = std::chrono::milliseconds{3500};
constexpr std::ptrdiff_t most_turns = 2;
constexpr Duration pause_after_loss = std::chrono::minutes{1};
constexpr Duration longest_calm = std::chrono::minutes{5};
constexpr Duration relapse_memory = std::chrono::minutes{15};
constexpr Duration usual_maintenance = std::chrono::minutes{10};
constexpr std::size_t most_ends = 128;

std::string key_of(const Problem& problem) {
    const auto same = kind_of(problem.code).same;
    if (same == Same::halt) return "stopped";
    return text::concat(name_of(same == Same::health ? Code::unhealthy : problem.code), "/",
                        problem.particulars.subject, "/", problem.member);
}

/// Without a leader, or without the member's report, the diagnosis cannot show that a problem is gone.
bool can_be_judged(const Cluster& cluster, const ToldProblem& told) {
    const auto* member = cluster.find(told.member);
    return cluster.leader() != nullptr && (told.critical || member == nullptr || member->report);
}

/// Every report and the saved state carry these texts.
void shorten(std::string& text) {
    std::size_t end = 1000;
    if (text.size() <= end) return;
    while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // not inside a character
    text.replace(end, std::string::npos, "…");
}

}  // namespace

std::vector<Post> ProblemFeed::look(Instant now, std::int64_t unix_ms, const Cluster& cluster,
                                    const std::vector<Problem>& problems) {
    for (const auto& member : cluster.members) {
        if (const auto* theirs = state_of(member); theirs != nullptr && member.id != self_) learn(now, *theirs);
        if (is_drained(member))
            drained_.emplace(member.id, now);
        else if (member.report)
            drained_.erase(member.id);
    }
    std::erase_if(drained_, [&](const auto& entry) { return cluster.find(entry.first) == nullptr; });
    note_sightings(now, cluster, problems);
    age_sightings(now);

    std::vector<Post> posts;
    const auto wait = wait_for_turn(cluster);
    add_beginnings(now, wait, problems, posts);
    add_ends(now, wait, posts);
    for (auto& post : posts) {
        post.problem.told_ms = unix_ms;
        for (const auto& [key, member] : post.members)
            if (state_.ended.contains(key))
                post.problem.told_ms = std::max(post.problem.told_ms, state_.ended[key]);
    }
    return posts;
}

// ---- what has been delivered

bool ProblemFeed::is_open(const std::string& key) const {
    return std::ranges::count(state_.open, key, &ToldProblem::key) != 0;
}

bool ProblemFeed::is_outdated(const Post& post) const {
    return std::ranges::all_of(post.members, [&](const auto& entry) {
        const auto end = state_.ended.find(entry.first);
        const bool has_ended_since = end != state_.ended.end() && end->second > post.problem.told_ms;
        return has_ended_since || is_open(entry.first) == post.began;
    });
}

void ProblemFeed::settled(Instant now, std::int64_t unix_ms, const Post& post, bool delivered) {
    const bool lost = !delivered && !is_outdated(post);
    for (const auto& [key, member] : post.members) {
        sightings_[key].next_post = lost ? now + pause_after_loss : now;
        if (!delivered) continue;
        // The members' clocks differ, so each step of a key gets a later time than the one before.
        auto at = unix_ms;
        if (const auto end = state_.ended.find(key); end != state_.ended.end())
            at = std::max(at, std::min(end->second, INT64_MAX - 1) + 1);
        for (const auto& told : state_.open)
            if (told.key == key) at = std::max(at, told.told_ms);
        auto told = post.problem;
        std::tie(told.key, told.member, told.told_ms) = std::tuple{key, member, at};
        shorten(told.text);
        shorten(told.fix);
        post.began ? open(now, told) : close(key, at);
    }
}

void ProblemFeed::open(Instant now, const ToldProblem& told) {
    if (const auto end = state_.ended.find(told.key); end != state_.ended.end() && end->second >= told.told_ms)
        return;
    const auto own = std::ranges::find(state_.open, told.key, &ToldProblem::key);
    if (own == state_.open.end() || told.seen) sightings_[told.key].last = now;
    if (own == state_.open.end())
        state_.open.push_back(told);
    else if (own->told_ms < told.told_ms)
        *own = told;
}

void ProblemFeed::close(const std::string& key, std::int64_t unix_ms) {
    auto& end = state_.ended[key];
    end = std::max(end, unix_ms);
    std::erase_if(state_.open, [&](const ToldProblem& told) { return told.key == key && told.told_ms <= end; });
    if (state_.ended.size() > most_ends)
        state_.ended.erase(
            std::ranges::min_element(state_.ended, {}, [](const auto& entry) { return entry.second; }));
}

void ProblemFeed::learn(Instant now, const ObserverState& other) {
    for (const auto& [key, unix_ms] : other.ended) close(key, std::min(unix_ms, INT64_MAX - 1));
    for (const auto& told : other.open) open(now, told);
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
               std::ranges::count(one->report->plugin_faults, state_.name, &PluginFault::instance) != 0;
    };
    const auto before = std::ranges::count_if(cluster.members, [&](const Member& member) {
        const auto* theirs = state_of(member);
        return theirs != nullptr && std::tuple{fails(&member), theirs->since_ms, member.id} <
                                        std::tuple{fails(cluster.find(self_)), state_.since_ms, self_};
    });
    return std::min(before, most_turns) * turn;
}

// ---- what is due

// An operator who has drained a member may restart its conductor, its node or its host.
bool ProblemFeed::is_in_maintenance(Instant now, const Problem& problem) const {
    const auto drained = drained_.find(problem.member);
    return !problem.critical && drained != drained_.end() && now - drained->second < usual_maintenance;
}

void ProblemFeed::note_sightings(Instant now, const Cluster& cluster, const std::vector<Problem>& problems) {
    std::set<std::string> keys;
    for (const auto& problem : problems) {
        const auto key = key_of(problem);
        const bool silent = problem.effect_of || is_in_maintenance(now, problem);
        if ((silent && !is_open(key)) || !keys.insert(key).second) continue;
        auto& seen = sightings_[key];
        seen.last = now;
        seen.count = std::min(seen.count + 1, sightings_to_begin);
        if (seen.count == sightings_to_begin && !seen.due) seen.due = now;
    }
    for (auto& told : state_.open) {
        auto& seen = sightings_[told.key];
        // After a restart this member has not seen the problem yet.
        if (seen.count == 0 || !can_be_judged(cluster, told)) seen.last = now;
        seen.count = sightings_to_begin;
        seen.due.reset();
        told.seen = keys.contains(told.key);
    }
}

void ProblemFeed::age_sightings(Instant now) {
    for (auto& [key, seen] : sightings_) {
        if (seen.count == 0 || now - seen.last < seen.calm || is_open(key)) continue;
        seen.due.reset();
        if (std::exchange(seen.count, 0) == sightings_to_begin)
            seen.calm = std::min(4 * seen.calm, longest_calm);
    }
    std::erase_if(sightings_, [&](const auto& entry) {
        return now - entry.second.last >= relapse_memory && !is_open(entry.first);
    });
}

void ProblemFeed::add_beginnings(Instant now, Duration wait, const std::vector<Problem>& problems,
                                 std::vector<Post>& posts) {
    const auto is_untold = [&](const Problem* problem) {
        const auto key = key_of(*problem);
        return !problem->effect_of && !is_in_maintenance(now, *problem) && !is_open(key) &&
               now >= sightings_.at(key).next_post;
    };
    for (const auto& problem : problems) {
        if (!is_untold(&problem)) continue;
        if (const auto due = sightings_.at(key_of(problem)).due; !due || now < *due + wait) continue;
        auto alike = alike_of(problem, problems);
        std::erase_if(alike, std::not_fn(is_untold));
        const auto one = merged(alike);
        auto& post = posts.emplace_back(Post{
            true, {key_of(one), std::string{name_of(one.code)}, one.member, one.text, one.fix, one.critical}});
        for (const auto* each : alike) post.members.emplace(key_of(*each), each->member);
        for (const auto& [key, member] : post.members) sightings_.at(key).next_post = Instant::max();
    }
}

// The problems of one post have one text, and end together.
void ProblemFeed::add_ends(Instant now, Duration wait, std::vector<Post>& posts) {
    const auto is_over = [&](const auto& entry) {
        const auto& seen = sightings_.at(entry.first);
        return now - seen.last >= seen.calm + wait && now >= seen.next_post;
    };
    for (const auto& told : state_.open) {
        Post post{false, told};
        for (const auto& other : state_.open)
            if (other.text == told.text && other.code == told.code)
                post.members.emplace(other.key, other.member);
        if (!std::ranges::all_of(post.members, is_over)) continue;
        for (const auto& [key, member] : post.members) sightings_.at(key).next_post = Instant::max();
        posts.push_back(std::move(post));
    }
}

}  // namespace conductor::cluster_view
