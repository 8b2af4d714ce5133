// Turns repeated diagnoses into posts for one observer (docs/design/plugin-contract.md#observers), by one rule:
// once a state has lasted 15 s, a reader of the posts knows what `status` knows. Each member that has an
// observer of this name runs a feed. The feeds share what has been delivered, and each posts the difference to
// its own diagnosis when its turn comes. Pure.
#pragma once

#include "core/lib/base/clock.hpp"
#include "core/tools/cluster_view/attention.hpp"
#include "core/tools/cluster_view/maintenance.hpp"

namespace conductor::cluster_view {

struct Post {
    bool began{false};
    Alert problem{};             ///< `notified_ms` is the time of this post
    std::vector<Alert> parts{};  ///< the problems that it stands for, one for each member
    bool replaces{false};        ///< an earlier beginning, because the problem has changed
};

enum class Delivery : std::uint8_t {
    done,
    filtered,  ///< the observer does not select such events
    failed,
};

class ProblemFeed {
public:
    static constexpr auto interval = look_interval;

    /// `state` has the observer's name, and what an earlier process has left.
    ProblemFeed(std::string self, ObserverState state) : self_{std::move(self)}, state_{std::move(state)} {}

    /// Call it every `interval`. `problems` are those of diagnose(). Each post must be settled(), in this
    /// order.
    [[nodiscard]] std::vector<Post> look(Instant now, std::int64_t unix_ms, const Cluster& cluster,
                                         std::vector<Problem> problems);
    /// Another member has delivered the same or something newer meanwhile.
    [[nodiscard]] bool is_outdated(const Post& post) const;
    void settled(Instant now, std::int64_t unix_ms, const Post& post, Delivery delivery);
    /// For this member's report, and to be saved.
    [[nodiscard]] const ObserverState& state() const { return state_; }

private:
    /// Outlasts its problem, so that a relapse is recognised.
    struct Sightings {
        Instant last{};
        Instant last_as_notified{};
        Streak unnotified{};           ///< of a state that the reader does not know
        Streak election{};             ///< in place of `unnotified`, while blocks come without a leader
        Duration calm{shortest_calm};  ///< a warning is over, or has shrunk, after so long
        std::set<std::string> notified_causes{};  ///< of all its posts
        int under_way{0};                         ///< posts
        Instant next_post{};
        Instant next_warning{};
    };

    [[nodiscard]] const Alert* alert_of(const std::string& key) const;
    [[nodiscard]] std::int64_t last_step_of(const std::string& key) const;
    void learn(Instant now, const ObserverState& other);
    void open(Instant now, const Alert& alert);
    void close(const std::string& key, std::int64_t unix_ms);
    void note_filtered(Instant now, bool began, Alert alert);

    [[nodiscard]] const ObserverState* state_of(const Member& member) const;
    [[nodiscard]] Duration wait_for_turn(const Cluster& cluster) const;
    [[nodiscard]] bool another_hears_more(const Cluster& cluster) const;
    [[nodiscard]] bool can_judge(const Cluster& cluster, const Alert& alert) const;
    [[nodiscard]] bool may_post(Instant now, const std::string& key, bool critical) const;

    void end_for_removed_members(Instant now, std::int64_t unix_ms, const Cluster& cluster);
    [[nodiscard]] Streak& streak_of(const Problem& problem);
    /// Returns the problems whose state the reader does not know.
    std::vector<Problem> note_sightings(Instant now, const Cluster& cluster,
                                        const std::vector<Problem>& problems);
    [[nodiscard]] bool is_damped(Instant now, Duration wait, const Alert& state) const;
    void add_beginnings(Instant now, Duration wait, const std::vector<Problem>& unnotified,
                        std::vector<Post>& posts);
    void add_ends(Instant now, Duration wait, std::vector<Post>& posts);
    void send(Post post, std::vector<Post>& posts);

    std::string self_;
    ObserverState state_;
    std::map<std::string, Sightings> sightings_;  ///< by key
    Maintenance maintenance_;
    /// The other members that have this observer, and whether they have been cut off since their last report.
    std::map<std::string, bool> senders_;
};

}  // namespace conductor::cluster_view
