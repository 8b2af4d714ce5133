// Decides what the observers are told: this member's events, and the beginnings and ends of the problems of
// `status` (docs/plugins.md#observers). For both it surveys the cluster as the status page does, on a thread of
// low priority, and it passes each diagnosis on to the metrics. Without observers and metrics it sends no
// request. Core thread.
#pragma once

#include <deque>

#include "core/conductor/member/leadership_history.hpp"
#include "core/conductor/member/ports.hpp"
#include "core/daemon/cluster/problem_gauges.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/tools/cluster_view/problem_feed.hpp"
#include "core/tools/cluster_view/survey.hpp"

namespace conductor::daemon {

class Announcer {
public:
    /// The references outlive this object.
    struct Dependencies {
        boost::asio::any_io_executor core;
        boost::asio::any_io_executor side;
        const config::Settings& settings;
        PluginManager& plugins;
        member::LeadershipHistory& history;
        member::SavedState& saved;
        std::function<bool()> log_is_open;
        metrics::Metrics& metrics;
        cluster_view::SurveyPlan survey;
        /// Gives the result of this member's `conductor_clusterStatus`.
        std::function<void(std::function<void(std::string)>)> gather;
    };

    explicit Announcer(Dependencies deps);
    Announcer(const Announcer&) = delete;
    Announcer& operator=(const Announcer&) = delete;

    void fill(report::Report& report) const;
    /// Afterwards events are told as this member alone sees them.
    boost::asio::awaitable<void> stop();

private:
    boost::asio::awaitable<cluster_view::Cluster> survey(Duration timeout);
    void take_events();
    void tell(const report::Event& event);
    boost::asio::awaitable<void> correct_and_tell();
    boost::asio::awaitable<void> watch();
    void note_faults();
    void renew_feeds();
    void tell_problems(const cluster_view::Cluster& cluster,
                       const std::vector<cluster_view::Problem>& problems);
    void post(const std::string& observer, const cluster_view::Post& post, std::uint64_t term);
    void save();

    Dependencies deps_;
    http::Client client_;             ///< of the side thread
    std::deque<report::Event> held_;  ///< the first one waits for a survey
    std::map<std::string, std::shared_ptr<cluster_view::ProblemFeed>> feeds_;  ///< by observer
    std::string saved_;  ///< the feeds, as they were last saved
    std::set<std::string> crashed_;
    std::optional<ProblemGauges> gauges_;  ///< empty without `metrics.enabled`
    bool stopped_{false};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
