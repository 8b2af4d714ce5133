#include "chat.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;
using cluster_view::Delivery;
using cluster_view::ProblemFeed;

namespace {

std::string topic_of(std::string_view code, const std::string& member, std::string_view subject) {
    if (code == "no_leader" || code == "no_sequencer" || code == "chain_stalled") return "the halt";
    return text::concat(code == "node_silent" ? "unhealthy" : code, " ", member, " ", subject);
}

std::string topic_of(const cluster_view::Problem& problem) {
    const bool of_node = problem.code == cluster_view::Code::awaits_node;
    return topic_of(of_node ? "unhealthy" : name_of(problem.code), problem.member, problem.particulars.subject);
}

// It has all that the daemon puts into a notification, in the JSON form that a report gives to a problem.
std::string text_of(const cluster_view::Post& post) {
    return text::concat(post.began ? "began " : "ended ", post.replaces ? "again " : "",
                        cluster_view::observers_json({{.open = {post.problem}}, {.open = post.parts}}));
}

}  // namespace

void Chat::watch_during(const std::function<void()>& story) {
    bool over = false;
    std::vector<std::function<void()>> works{[&] {
        try {
            story();
        } catch (...) {
            over = true;
            throw;
        }
        over = true;
    }};
    for (auto* host : hosts_) works.emplace_back([&, host] { watch(*host, over); });
    hosts_.front()->world.actors.together(works);
}

// A host that is cut off from all others does not reach the chat either.
bool Chat::is_connected(const Host& host) const {
    return std::ranges::any_of(
        hosts_, [&](const Host* other) { return other != &host && host.world.reaches(host, other); });
}

// A member that sees no majority is then on the wrong side of a partition.
bool Chat::a_leader_produces() const {
    return std::ranges::any_of(hosts_, [](const Host* host) {
        return host->awake() && host->conductor->is_elected() && host->node.active() &&
               host->world.schedule.now() - host->world.chains.front().published_at() < 3s;
    });
}

// As the daemon's Announcer and ObserverQueue.
void Chat::watch(Host& host, const bool& over) {
    auto& world = host.world;
    const bool filters = std::ranges::count(filtering_, &host) > 0;
    std::weak_ptr<Conductor> process;
    std::optional<ProblemFeed> feed;
    std::vector<cluster_view::Post> queue;
    std::map<std::string, Instant> gaps;
    auto next = world.schedule.now() + world.random.between(1ms, 2s);
    while (!over) {
        world.actors.sleep(std::max<Duration>(next - world.schedule.now(), 100ms));
        next = world.schedule.now() + ProblemFeed::interval;
        auto sight = host.conductor && host.awake() ? status(host, {"--timeout", "1s"}) : std::nullopt;
        auto earlier = std::exchange(gaps, {});
        if (!sight || !host.conductor || !host.awake()) continue;
        if (std::exchange(process, host.conductor).lock() != host.conductor) {
            auto& saved = states_[host.id];
            feed.emplace(host.id,
                         cluster_view::ObserverState{"chat", world.unix_ms(), saved.open, saved.ended});
            queue.clear();
            earlier.clear();
        }
        for (auto& member : sight->cluster.members) {
            if (!member.report) continue;
            if (states_.contains(member.id)) member.report->observers = {states_.at(member.id)};
            is_drained(member) ? void(drained_.insert(member.id)) : void(drained_.erase(member.id));
        }
        const auto now = world.schedule.now();
        for (auto& post : feed->look(now, world.unix_ms(), sight->cluster, sight->problems)) {
            if (world.hashes_texts) world.hash_text(text_of(post));
            queue.push_back(std::move(post));
        }
        if (filters || is_connected(host))
            for (const auto& post : std::exchange(queue, {})) {
                const auto delivery = feed->is_outdated(post) ? Delivery::failed
                                      : filters               ? Delivery::filtered
                                                              : Delivery::done;
                if (delivery == Delivery::done) read(host, post);
                feed->settled(now, world.unix_ms(), post, delivery);
            }
        states_[host.id] = feed->state();
        if (world.hashes_texts) world.hash_text(cluster_view::observers_json({feed->state()}));
        if (is_connected(host))
            for (const auto& problem : sight->problems) shown_at_[topic_of(problem)] = now;

        const auto* own = sight->cluster.find(host.id);
        if (filters || !is_connected(host) || own == nullptr || !own->listed) continue;
        auto present = untold(*sight);
        present.merge(outdated(*sight, now));
        present.merge(misread_override(*sight));
        for (const auto& gap : present) {
            const auto since = gaps[gap] = earlier.contains(gap) ? earlier.at(gap) : now;
            // The state may have begun just after the look before, and the next post comes a look later.
            require(now - since + 2 * ProblemFeed::interval <= 15s,
                    text::concat("chat: by the status of ", host.id, ", the reader ", gap));
        }
    }
}

void Chat::read(const Host& sender, const cluster_view::Post& post) {
    sender.say(
        text::concat("posts ", post.began ? "" : "the end of ", post.problem.code, ": ", post.problem.text));
    ++posts_;
    for (const auto& part : post.parts) {
        const auto key = text::split(part.key, '/');  // a person reads the subject in the text
        const auto topic = topic_of(key[0] == "unhealthy" ? key[0] : post.problem.code, part.member,
                                    key.size() > 1 ? key[1] : "");
        if (post.began) {
            believed_[topic] = post.problem;
            believed_[topic].member = part.member;
            senders_[topic] = &sender;
            ++beginnings_[topic];
        } else {
            believed_.erase(topic);
            ended_.insert(topic);
        }
    }
}

Chat::Gaps Chat::untold(const Sight& sight) const {
    Gaps gaps;
    for (const auto& problem : sight.problems) {
        const auto topic = topic_of(problem);
        const auto host = std::ranges::find(hosts_, problem.member, &Host::id);
        // Whatever the diagnosis believes, these faults are no effect of another one.
        const bool of_node = topic.starts_with("unhealthy") && (!(*host)->node.up() || (*host)->node.unhealthy);
        if ((problem.effect_of && !of_node) || (!problem.critical && drained_.contains(problem.member)))
            continue;
        const auto known = believed_.find(topic);
        const bool warning_suffices = problem.code == cluster_view::Code::no_quorum && a_leader_produces();
        if (known == believed_.end() || (known->second.critical != problem.critical && !warning_suffices))
            gaps.insert(text::concat("lacks the ", problem.critical ? "critical problem " : "warning ", topic));
        else if (problem.stopped && !known->second.text.starts_with("The chain has stopped") &&
                 beginnings_.at(topic) == 1)
            gaps.insert("does not know that the chain has stopped by " + topic);
        else if (of_node && known->second.fix.starts_with("Restart") != problem.fix.starts_with("Restart") &&
                 beginnings_.at(topic) == 1)
            gaps.insert("has the fix for another cause of " + topic);
    }
    return gaps;
}

Chat::Gaps Chat::misread_override(const Sight& sight) const {
    const auto shown =
        std::ranges::find(sight.problems, cluster_view::Code::no_quorum, &cluster_view::Problem::code);
    if (shown == sight.problems.end() || !believed_.contains(topic_of(*shown))) return {};
    const auto produces = [](const std::string& text) {
        return text.find("produces blocks alone") != std::string::npos;
    };
    const auto topic = topic_of(*shown);
    if (produces(believed_.at(topic).text) == produces(shown->text)) return {};
    if (!produces(shown->text)) return {"believes that the override still produces blocks"};
    return beginnings_.at(topic) > 2 ? Gaps{} : Gaps{"does not know that the override produces blocks"};
}

Chat::Gaps Chat::outdated(const Sight& sight, Instant now) const {
    Gaps gaps;
    const bool shows_all = sight.cluster.leader() != nullptr ||
                           chain_state(sight.cluster, sight.problems) == cluster_view::ChainState::running;
    for (const auto& entry : believed_) {
        const auto& [topic, told] = entry;
        if (!shows_all && told.code != "unhealthy" && told.code != "paused" && told.code != "overridden")
            continue;
        const auto* member = sight.cluster.find(told.member);
        const bool relapsed = ended_.contains(topic) || beginnings_.at(topic) > 2;
        const bool flickers = shown_at_.contains(topic) && now - shown_at_.at(topic) < ProblemFeed::interval;
        if (!told.critical && (relapsed || flickers || (member != nullptr && !member->report))) continue;
        // A member that is lost right after its post is the only one that knows of it.
        const auto is_known_to = [&](const cluster_view::Member& other) {
            return other.report && states_.contains(other.id) &&
                   std::ranges::count(states_.at(other.id).open, told.key, &cluster_view::Alert::key) > 0;
        };
        const auto* sender = sight.cluster.find(senders_.at(topic)->id);
        if (sender != nullptr && !sender->report && std::ranges::none_of(sight.cluster.members, is_known_to))
            continue;
        const auto lasts = [&](const cluster_view::Problem& problem) {
            return topic_of(problem) == entry.first && (problem.critical || !entry.second.critical);
        };
        if (std::ranges::none_of(sight.problems, lasts)) gaps.insert("still believes in " + topic);
    }
    return gaps;
}

}  // namespace conductor::sim::hosts
