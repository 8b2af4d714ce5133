#include "core/daemon/plugins/announcer.hpp"

#include <boost/asio/post.hpp>

#include "core/conductor/member/saved_state.hpp"
#include "core/conductor/rpc/pending.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/tools/cluster_view/failed_diagnosis.hpp"
#include "core/tools/cluster_view/history.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

// An observer may move traffic to the new leader, so its events are held only briefly.
constexpr auto election_wait = 50ms;
constexpr auto correction_limit = 200ms;
// While nothing changes. Alerts wait longer than observers do, and each survey costs every member a report.
constexpr auto gauges_interval = 5s;
constexpr std::size_t most_held = 32;
constexpr std::size_t most_saved_bytes = std::size_t{60} << 10U;

std::int64_t unix_ms() {
    return wall_clock().time_since_epoch() / 1ms;
}

asio::awaitable<void> survey_into(http::Client& client, cluster_view::SurveyPlan plan, std::string gathered,
                                  rpc::Pending<cluster_view::Cluster> result) {
    cluster_view::Cluster cluster;
    try {
        auto reports = cluster_view::read_reports(gathered);
        cluster = co_await survey_from_within(client, std::move(plan), std::move(reports));
    } catch (const std::exception& error) {
        cluster_view::log_failed_diagnosis(error);
    }
    result.give(std::move(cluster));
}

}  // namespace

Announcer::Announcer(Dependencies deps)
    : deps_{std::move(deps)}, saved_{deps_.saved.read(member::saved_name::problems).value_or("[]")} {
    deps_.history.on_event([this] { asio::post(deps_.core, [this] { take_events(); }); });
    if (deps_.settings.values.flag("metrics.enabled"))
        gauges_.emplace(deps_.metrics, deps_.settings.raft.server_id, deps_.settings.values.text("network"));
    tasks_.spawn(deps_.core, watch());
}

void Announcer::fill(report::Report& report) const {
    report.plugins.faults = deps_.plugins.faults();
    report.plugins.missing = deps_.plugins.missing();
    report.plugins.changed = deps_.plugins.changed();
    for (const auto& [name, feed] : feeds_) report.observers.push_back(feed->state());
}

asio::awaitable<void> Announcer::stop() {
    co_await tasks_.stop();
    stopped_ = true;
    for (const auto& event : std::exchange(held_, {})) tell(event);
}

asio::awaitable<cluster_view::Cluster> Announcer::survey(Duration timeout) {
    auto plan = deps_.survey;
    plan.timeout = timeout;
    const rpc::Pending<std::string> reports{deps_.core};
    deps_.gather([reports](std::string all) { reports.give(std::move(all)); });
    auto in_time = co_await within(timeout, reports.wait());
    auto gathered = in_time ? std::move(*in_time).value_or("") : "";
    const rpc::Pending<cluster_view::Cluster> result{deps_.core};
    if (!tasks_.spawn(deps_.side, survey_into(client_, std::move(plan), std::move(gathered), result)))
        co_return cluster_view::Cluster{};
    auto cluster = co_await result.wait();
    co_return std::move(cluster).value_or(cluster_view::Cluster{});
}

// ---- this member's events

void Announcer::take_events() {
    for (const auto& event : deps_.history.take_new()) {
        if (event.kind == report::EventKind::waits) continue;  // a wait that matters becomes a problem
        if (held_.empty() &&
            (stopped_ || !cluster_view::needs_other_members(event) || deps_.plugins.observers().empty())) {
            tell(event);
            continue;
        }
        held_.push_back(event);
        if (held_.size() == 1) tasks_.spawn(deps_.core, correct_and_tell());
        if (held_.size() <= most_held) continue;
        tell(held_.front());
        held_.pop_front();
    }
}

asio::awaitable<void> Announcer::correct_and_tell() {
    co_await pause_for(election_wait);
    const auto cluster = co_await survey(correction_limit);
    for (const auto& event : std::exchange(held_, {})) {
        try {
            if (const auto known = corrected(cluster, event)) tell(*known);
        } catch (const std::exception& error) {
            cluster_view::log_failed_diagnosis(error);
        }
    }
}

void Announcer::tell(const report::Event& event) {
    deps_.plugins.tell(plugin::completed({event.unix_ms, event.term, event.planned, event.kind.text(),
                                          event.member, event.reason, event.by, cluster_view::describe(event)},
                                         deps_.settings.raft.server_id, deps_.settings.network.profile));
}

// ---- problems

asio::awaitable<void> Announcer::watch() {
    for (Instant began = now(), surveyed{};;) {
        // A silent member makes a survey slow, and must not delay its own problem.
        co_await pause_for(std::max<Duration>(began + cluster_view::ProblemFeed::interval - now(), 100ms));
        began = now();
        note_faults();
        renew_feeds();
        if (feeds_.empty() && (!gauges_ || (gauges_->is_calm() && began - surveyed < gauges_interval)))
            continue;
        surveyed = began;
        const auto cluster = co_await survey(1s);
        if (cluster.members.empty()) continue;
        try {
            const auto problems = diagnose(cluster);
            if (gauges_) gauges_->show(began, cluster, problems);
            if (!feeds_.empty()) tell_problems(cluster, problems);
        } catch (const std::exception& error) {
            cluster_view::log_failed_diagnosis(error);
        }
    }
}

void Announcer::renew_feeds() {
    const auto observers = deps_.plugins.observers();
    std::erase_if(feeds_, [&](const auto& feed) { return std::ranges::count(observers, feed.first) == 0; });
    for (const auto& name : observers) {
        if (feeds_.contains(name)) continue;
        report::ObserverState state{name};
        for (auto& earlier : report::read_observers(saved_))
            if (earlier.name == name) state = std::move(earlier);
        state.since_ms = unix_ms();
        feeds_[name] =
            std::make_shared<cluster_view::ProblemFeed>(deps_.settings.raft.server_id, std::move(state));
    }
}

void Announcer::note_faults() {
    metrics::Gauges::Values failing;
    for (const auto& row : deps_.plugins.rows()) failing[{{"plugin", row.instance}}] = false;
    for (const auto& missing : deps_.plugins.missing()) failing[{{"plugin", missing.instance}}] = true;
    const auto known = std::exchange(crashed_, {});
    for (const auto& fault : deps_.plugins.faults()) {
        failing[{{"plugin", fault.instance}}] = true;
        if (!fault.crashed) continue;
        crashed_.insert(fault.instance);
        if (known.contains(fault.instance)) continue;
        if (fault.hangs)
            logging::error("plugin hangs", {{"plugin", fault.instance},
                                            {"id", fault.plugin},
                                            {"err", fault.error},
                                            {"event", "plugin_hangs"}});
        else
            deps_.history.plugin_crashed(fault.instance + " (" + fault.plugin + "): " + fault.error);
    }
    deps_.metrics.instance_failing.replace(std::move(failing));
}

void Announcer::tell_problems(const cluster_view::Cluster& cluster,
                              const std::vector<cluster_view::Problem>& problems) {
    const auto* own = cluster.find(deps_.settings.raft.server_id);
    const auto term = own != nullptr && own->report ? own->report->term.value_or(0) : 0;
    for (const auto& [observer, feed] : feeds_)
        for (const auto& due : feed->look(now(), unix_ms(), cluster, problems)) post(observer, due, term);
    save();
}

void Announcer::post(const std::string& observer, const cluster_view::Post& post, std::uint64_t term) {
    const auto& problem = post.problem;
    const auto sentence = problem.text + (problem.text.ends_with('.') ? "" : ".") +
                          (post.replaces ? " This replaces the last message about it." : "");
    const plugin::ObservedEvent event{
        .unix_ms = unix_ms(),
        .term = term,
        .kind = post.began ? "problem_began" : "problem_ended",
        .member = problem.member,
        .reason = problem.text,
        .line = post.began ? (problem.critical ? "CRITICAL: " : "Warning: ") + sentence + " Fix: " + problem.fix
                           : "This problem has ended: " + sentence};
    std::vector<std::string> members;
    for (const auto& part : post.parts)
        if (!part.member.empty()) members.push_back(part.member);
    const auto more = json::Object{}
                          .add("code", problem.code)
                          .add("critical", problem.critical)
                          .add("fix", problem.fix)
                          .add("members", members);
    const auto feed = feeds_.at(observer);
    const Receipt receipt{[feed, post] { return feed->is_outdated(post); },
                          [this, feed, post](cluster_view::Delivery delivery) {
                              feed->settled(now(), unix_ms(), post, delivery);
                              save();
                          }};
    deps_.plugins.tell(
        plugin::completed(event, deps_.settings.raft.server_id, deps_.settings.network.profile, more), observer,
        receipt);
}

// Until the log is open, the directory may be another program's.
void Announcer::save() {
    if (!deps_.log_is_open()) return;
    std::vector<report::ObserverState> states;
    for (const auto& [name, feed] : feeds_)
        if (!feed->state().open.empty() || !feed->state().ended.empty()) states.push_back(feed->state());
    auto text = observers_json(states);
    for (; text.size() > most_saved_bytes; text = observers_json(states))
        states.back().open.empty() ? states.pop_back() : states.back().open.pop_back();
    if (text != std::exchange(saved_, text)) deps_.saved.store(member::saved_name::problems, saved_);
}

}  // namespace conductor::daemon
