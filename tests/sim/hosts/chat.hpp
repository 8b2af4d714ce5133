// A chat to which the observers of all members post, and its judge: once a state has lasted 15 s, a reader of
// the posts knows what `status` knows. The judge reads only the posts, the output of `status` and the simulated
// nodes.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "core/tools/cluster_view/problem_feed.hpp"
#include "scene.hpp"

namespace conductor::sim::hosts {

class Chat {
public:
    /// The observers of `filtering` select no problem.
    Chat(Hosts hosts, Hosts filtering) : hosts_{std::move(hosts)}, filtering_{std::move(filtering)} {}

    /// The members watch and post while `story` runs. Throws a Violation.
    void watch_during(const std::function<void()>& story);
    [[nodiscard]] unsigned posts() const { return posts_; }

private:
    /// Each describes something that `status` shows and the reader does not know.
    using Gaps = std::set<std::string>;

    void watch(Host& host, const bool& over);
    [[nodiscard]] bool is_connected(const Host& host) const;
    [[nodiscard]] bool a_leader_produces() const;
    void read(const Host& sender, const cluster_view::Post& post);
    [[nodiscard]] Gaps untold(const Sight& sight) const;
    [[nodiscard]] Gaps misread_override(const Sight& sight) const;
    [[nodiscard]] Gaps outdated(const Sight& sight, Instant now) const;

    const Hosts hosts_;
    const Hosts filtering_;
    std::map<std::string, cluster_view::ObserverState>
        states_;                                           ///< by member, as in its report and on its disk
    std::map<std::string, cluster_view::Alert> believed_;  ///< by topic
    std::map<std::string, const Host*> senders_;           ///< of the last beginning, by topic
    std::map<std::string, unsigned> beginnings_;           ///< by topic
    std::set<std::string> ended_;                          ///< topics
    std::map<std::string, Instant> shown_at_;  ///< by topic: when the status of any host last had it
    std::set<std::string> drained_;
    unsigned posts_{0};
};

}  // namespace conductor::sim::hosts
