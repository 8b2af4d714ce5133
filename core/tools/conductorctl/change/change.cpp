#include "core/tools/conductorctl/change/change.hpp"

#include <algorithm>
#include <ostream>
#include <utility>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/progress.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::chrono::milliseconds poll_interval{100};
constexpr std::chrono::milliseconds busy_interval{10};
constexpr std::chrono::seconds first_progress_line{3};
constexpr std::chrono::seconds progress_interval{10};
constexpr int planning_attempts = 4;
constexpr Duration forced_patience = std::chrono::seconds{10};

CommandError concurrent_change(const std::string& detail) {
    return CommandError{"another operator has changed the configuration meanwhile (" + detail + ")",
                        "Look at it before you try again: conductorctl members"};
}

std::string versions(std::uint64_t planned, std::uint64_t current) {
    if (planned == current) return "its members differ";  // op-conductor always reports version 0
    return "version " + std::to_string(current) + ", expected " + std::to_string(planned);
}

// True for a moment after a restart. A plan would refuse such a member.
bool awaits_first_health_result(const Member& member) {
    return member.report && member.report->not_ready.text.empty() && member.report->health.empty();
}

const Member* first_starting(const Cluster& cluster) {
    const auto found = std::ranges::find_if(cluster.members, &Member::starting);
    return found == cluster.members.end() ? nullptr : &*found;
}

constexpr auto repeat_later = "Repeat the command when it has started, or with a longer --wait.";

bool elects(const Cluster& cluster) {
    return cluster.leaders().empty() && cluster.can_elect();
}

std::string state_of_chain(const Cluster& cluster) {
    bool runs = blocks_are_on_time(cluster), all_respond = true;
    for (const auto& member : cluster.members) {
        const auto& report = member.report;
        if (report &&
            (report->receives_blocks || (report->sequencing == true && !stands_still(cluster, *report))))
            runs = true;
        all_respond = all_respond && report && (report->head || report->witness);
    }
    if (runs) return "The chain is running.";
    return all_respond ? "The chain has stopped."
                       : "The chain has stopped, unless a silent node produces blocks.";
}

}  // namespace

int Change::run(const std::function<void(Change&)>& planner) {
    session.connect();
    const auto planned = plan_after_start(planner);
    before_ = status_json(session);
    accept_configuration();
    std::string notes;
    for (const auto& line : notes_) notes += "Note: " + cluster_view::printable(line) + '\n';
    const auto network = session.network();
    const auto network_line = context.network_line(network);
    if (steps_.empty()) {
        print(member_table(context, cluster()) + '\n' + notes + network_line +
              "Nothing to do: " + context.ready_to_paste(goal_) + '\n');
        print_json("unchanged");
        return exit_ok;
    }
    print("Before:\n" + member_table(context, cluster()) + '\n' + network_line + "Plan:\n" + planned + notes +
          '\n');
    if (context.has("--dry-run")) {
        print("Dry run: nothing was changed.\n");
        print_json("planned");
        return exit_ok;
    }
    if (context.confirm(context.json() ? planned + notes : "", network)) {
        session.connect();
        if (cluster().version != version_ || listed_servers() != expected_)
            throw concurrent_change(versions(version_, cluster().version));
        if (plan(planner) != planned)
            throw CommandError{"the cluster has changed since the plan was shown; nothing was done",
                               "Run the command again."};
    }

    std::optional<CommandError> failure;
    try {
        execute();
    } catch (const CommandError& error) {
        failure = error;
    }
    session.refresh();
    const auto problems = problem_list(context, problems_of(session));
    print("\nAfter:\n" + member_table(context, cluster()) + '\n' + problems + (problems.empty() ? "" : "\n"));
    if (failure) {
        print_json("failed", &*failure);
        return context.report(*failure);
    }
    print(network_line + context.paint("Done:", Color::green) + " " + context.ready_to_paste(goal_) + '\n');
    print_json("done");
    return exit_ok;
}

std::string Change::plan(const std::function<void(Change&)>& planner) {
    if (const auto wanted = text::to_integer<std::uint64_t>(context.value("--if-version"));
        wanted && *wanted != cluster().version)
        throw concurrent_change(versions(*wanted, cluster().version));
    steps_.clear();
    notes_.clear();
    nodes_watched = false;
    // Without a leader, that member's log may be the only one that knows the cluster or its newest blocks.
    if (const auto* member = first_starting(cluster()); member != nullptr && cluster().leaders().empty())
        refuse(opening_log_of(*member), repeat_later);
    planner(*this);
    std::string out;
    for (std::size_t i = 0; i < steps_.size(); ++i)
        out += "  " + std::to_string(i + 1) + ". " + steps_[i].text + '\n';
    return out;
}

// Only the planner knows whether it needs a leader. A command that needs none, such as a stop, must not wait.
std::string Change::plan_after_election(const std::function<void(Change&)>& planner) {
    settle([this] { return std::ranges::none_of(cluster().members, awaits_first_health_result); });
    // During a transfer the reports can show no leader or two, and a planner that asks again may meet the next.
    const auto one_at_most = [this] { return cluster().leaders().size() <= 1; };
    for (int attempt = 1;; ++attempt) {
        try {
            return plan(planner);
        } catch (const CommandError& error) {
            if (attempt == planning_attempts) throw;
            if (one_at_most()) {
                if (error.code != exit_no_leader || !await_election()) throw;
                if (cluster().leaders().empty()) break;
            } else {
                settle(one_at_most, std::chrono::seconds{1});
                if (!one_at_most()) throw;
            }
        }
    }
    return plan(planner);
}

bool Change::await_election() {
    if (!elects(cluster())) return false;
    print("Waiting for an election.\n");
    settle([this] { return !elects(cluster()); }, context.duration("--wait"));
    return true;
}

// A plan that works without the starting member, such as a transfer between two others, must not wait for it.
std::string Change::plan_after_start(const std::function<void(Change&)>& planner) {
    const bool starting = first_starting(cluster()) != nullptr;
    try {
        return plan_after_election(planner);
    } catch (const CommandError&) {
        if (!starting || start_awaited_ || forced()) throw;
    }
    await_starting_members();
    return plan_after_election(planner);
}

void Change::await_starting_members() {
    if (forced() || first_starting(cluster()) == nullptr || std::exchange(start_awaited_, true)) return;
    (void)try_poll(
        [this] {
            const auto* member = first_starting(session.refresh());
            return member != nullptr ? opening_log_of(*member) : "";
        },
        context.duration("--wait"));
    // A member that has just opened its log has yet to hear from the leader.
    settle([this] {
        return cluster().leaders().empty() || std::ranges::none_of(cluster().members, [](const Member& member) {
                   return member.listed && member.report && !member.starting() &&
                          member.report->leader_id.empty();
               });
    });
}

void Change::execute() {
    std::vector<std::string> failures;
    std::string fix;
    std::size_t number = 0;
    executing_ = true;
    for (auto& next : steps_) {
        if (!next.independent && !failures.empty()) break;
        print("[" + std::to_string(++number) + "/" + std::to_string(steps_.size()) + "] " + next.text + '\n');
        try {
            next.action();
            next.done = true;
        } catch (const CommandError& error) {
            if (!next.independent) throw;
            fix = failures.empty() || fix == error.fix ? error.fix : "";
            failures.emplace_back(error.what());
        }
    }
    if (!failures.empty())
        throw CommandError{text::join(failures, "; "), fix.empty() ? "conductorctl status" : fix};
}

void Change::print(const std::string& text) const {
    if (!context.json()) context.out << text << std::flush;
}

void Change::print_json(const std::string& result, const CommandError* error) const {
    if (!context.json()) return;
    json::Array steps;
    for (const auto& step : steps_) steps.add(json::Object{}.add("text", step.text).add("done", step.done));
    json::Object out;
    out.add("command", context.command).add("result", result).add("goal", goal_);
    out.add("steps", steps).add("notes", notes_).raw("before", before_);
    out.raw("after", result == "planned" ? "null" : status_json(session));
    out.add("network", unless_empty(session.network()));
    if (error != nullptr) out.add("error", error->what()).add("fix", context.ready_to_paste(error->fix));
    context.out << out.text() << '\n';
}

std::string Change::leader() const {
    if (const auto* found = cluster().leader()) return found->id;
    const auto problems = diagnose(cluster());
    const auto hidden =
        std::ranges::find(problems, cluster_view::Code::leader_unreachable, &cluster_view::Problem::code);
    const auto& problem = hidden != problems.end() ? *hidden : problems.at(0);
    throw CommandError{problem.text, problem.fix, cluster().leaders().empty() ? exit_no_leader : exit_failed};
}

Report Change::report(const std::string& id) const {
    const auto& member = session.member(id);
    if (member.locked()) throw CommandError{cluster_view::silence_of(member), member.unlock};
    if (!member.report) throw CommandError{id + " does not respond: " + member.error, "conductorctl status"};
    if (member.starting() && !forced()) throw CommandError{opening_log_of(member), repeat_later};
    return *member.report;
}

void Change::note(std::string text) {
    if (std::ranges::count(notes_, text) != 0) return;
    if (executing_) print("Note: " + cluster_view::printable(text) + '\n');
    notes_.push_back(std::move(text));
}

void Change::step(const std::string& text, std::function<void()> action) {
    steps_.push_back({cluster_view::printable(text), std::move(action)});
}

void Change::independent_step(const std::string& text, std::function<void()> action) {
    step(text, std::move(action));
    steps_.back().independent = true;
}

void Change::refuse(const std::string& reason, const std::string& fix) {
    // For a whole host, that flag would skip the checks of every chain.
    const bool offers_force = !forced() && !context.has("--all-networks");
    refuse_with_own_flag(offers_force ? reason + " (--force skips this check)" : reason, fix);
}

void Change::refuse_with_own_flag(const std::string& reason, const std::string& fix) {
    if (!forced()) throw CommandError{"refused: " + reason, fix};
    note("Forced, although " + reason + ".");
}

std::string Change::await_repair(const std::string& name, const Pending& pending) {
    if (context.has("--dry-run") || failed_repairs_.contains(name)) return pending();
    const auto limit = context.duration("--wait");
    auto reason = try_poll(pending, forced() ? std::min(limit, forced_patience) : limit);
    if (!reason.empty()) failed_repairs_.insert(name);
    return reason;
}

std::string Change::try_poll(const Pending& pending, Duration limit) {
    const auto start = session.now();
    auto next_line = start + first_progress_line;
    for (auto reason = pending(); !reason.empty(); reason = pending()) {
        if (session.now() - std::max(start, progress_at_) >= limit) return reason;
        if (session.now() >= next_line) {
            print("      waiting: " + cluster_view::printable(reason) + '\n');
            next_line = session.now() + progress_interval;
        }
        session.sleep(session.now() - progress_at_ < poll_interval && progress_at_ > start ? busy_interval
                                                                                           : poll_interval);
    }
    return {};
}

void Change::poll(const Pending& pending) {
    const auto reason = try_poll(pending, context.duration("--wait"));
    if (reason.empty()) return;
    // An overridden node does not ask its conductor.
    const auto* member = cluster().find(fails_to_start);
    const bool explained = member != nullptr && member->report && member->report->sequencing == false &&
                           !member->report->overridden;
    throw CommandError{"gave up after " + go_duration(context.duration("--wait")) + ": " + reason,
                       state_of_chain(cluster()) + " " +
                           (explained ? remedy_of_failed_start(*member) + " Then repeat the command."
                                      : "Repeat the command to continue, if needed with a longer --wait.")};
}

void Change::wait(const Pending& pending) {
    poll([&] {
        for (const auto& member : session.refresh().members)
            if (member.report && member.report->start.blocker &&
                member.report->start.blocker->reason == cluster_view::WaitReason::start_failed)
                fails_to_start = member.id;
        return pending();
    });
}

void Change::wait(const std::string& id, const std::function<bool(const Report&)>& reached,
                  const std::string& unmet) {
    wait([&]() -> std::string {
        const auto& member = session.member(id);
        if (!member.report) return id + " does not respond: " + member.error;
        const auto& cause = member.report->start.error;
        return reached(*member.report) ? "" : id + " " + unmet + (cause.empty() ? "" : ": " + cause);
    });
}

void Change::settle(const std::function<bool()>& settled, Duration limit) {
    for (const auto end = session.now() + limit; !settled() && session.now() < end; session.refresh())
        session.sleep(poll_interval);
}

Change::Servers Change::listed_servers() const {
    Servers out;
    for (const auto& member : cluster().members)
        if (member.listed) out[member.id] = {member.address, member.voter};
    return out;
}

void Change::accept_configuration() {
    expected_ = listed_servers();
    version_ = cluster().version;
}

// The leader compares the version atomically. op-conductor reports no version, so the servers are compared too.
void Change::edit_configuration(Edit edit, const std::string& id, const std::string& address) {
    static const std::map<Edit, std::string> methods{{Edit::add_nonvoter, "conductor_addServerAsNonvoter"},
                                                     {Edit::add_voter, "conductor_addServerAsVoter"},
                                                     {Edit::demote, "conductor_demoteVoter"},
                                                     {Edit::remove, "conductor_removeServer"}};
    wait([this] { return cluster().leader() == nullptr ? "the cluster has no leader" : ""; });
    if (listed_servers() != expected_) throw concurrent_change(versions(version_, cluster().version));

    try {
        session.command(leader(), methods.at(edit),
                        address.empty() ? params_of(id, version_) : params_of(id, address, version_));
    } catch (const CommandError& error) {
        if (const auto detail = cluster_view::read_error(error.what()).newer_configuration; !detail.empty())
            throw concurrent_change(std::string{detail});
        throw;
    }
    auto& [listed_address, voter] = expected_[id];
    if (!address.empty()) listed_address = address;
    if (edit != Edit::add_nonvoter) voter = edit == Edit::add_voter;
    if (edit == Edit::remove) expected_.erase(id);
    version_ = session.refresh().version;
}

}  // namespace conductor::conductorctl
