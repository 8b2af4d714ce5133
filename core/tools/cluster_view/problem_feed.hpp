// Turns repeated diagnoses into the beginnings and ends of problems, for one observer
// (docs/design/plugin-contract.md#observers). Each member that has an observer of this name runs a feed. The
// feeds share what has been delivered, and each posts what is still untold when its turn comes. Pure.
#pragma once

#include "core/lib/base/clock.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

struct Post {
    bool began{false};
    ToldProblem problem{};                         ///< `told_ms` is the time of this post
    std::map<std::string, std::string> members{};  ///< by the key of each problem that it stands for
};

class ProblemFeed {
public:
    static constexpr std::chrono::seconds interval{2};

    /// `state` has the observer's name, and what an earlier process has left.
    ProblemFeed(std::string self, ObserverState state) : self_{std::move(self)}, state_{std::move(state)} {}

    /// Call it every `interval`. `problems` are those of diagnose(). Each post must be settled().
    [[nodiscard]] std::vector<Post> look(Instant now, std::int64_t unix_ms, const Cluster& cluster,
                                         const std::vector<Problem>& problems);
    /// Another member has delivered the same meanwhile.
    [[nodiscard]] bool is_outdated(const Post& post) const;
    void settled(Instant now, std::int64_t unix_ms, const Post& post, bool delivered);
    /// For this member's report, and to be saved.
    [[nodiscard]] const ObserverState& state() const { return state_; }

private:
    /// Outlasts its problem, so that a relapse is recognised.
    struct Sightings {
        Instant last{};
        int count{0};                            ///< 0: the problem has ended
        Duration calm{std::chrono::seconds{5}};  ///< the problem ends if it is absent for so long
        std::optional<Instant> due{};            ///< since when its beginning should be told
        Instant next_post{};                     ///< the maximum while a post is on its way
    };

    [[nodiscard]] const ObserverState* state_of(const Member& member) const;
    [[nodiscard]] Duration wait_for_turn(const Cluster& cluster) const;
    [[nodiscard]] bool is_open(const std::string& key) const;
    void learn(Instant now, const ObserverState& other);
    void open(Instant now, const ToldProblem& told);
    void close(const std::string& key, std::int64_t unix_ms);
    [[nodiscard]] bool is_in_maintenance(Instant now, const Problem& problem) const;
    void note_sightings(Instant now, const Cluster& cluster, const std::vector<Problem>& problems);
    void age_sightings(Instant now);
    void add_beginnings(Instant now, Duration wait, const std::vector<Problem>& problems,
                        std::vector<Post>& posts);
    void add_ends(Instant now, Duration wait, std::vector<Post>& posts);

    std::string self_;
    ObserverState state_;
    std::map<std::string, Sightings> sightings_;  ///< by key
    std::map<std::string, Instant> drained_;      ///< by member; it stays while the member is down
};

}  // namespace conductor::cluster_view
