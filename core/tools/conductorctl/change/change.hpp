// The frame of every command that changes a running cluster (docs/conductorctl.md#how-a-change-runs). The
// command supplies a planner, which checks the reports and adds steps but changes nothing. The frame prints the
// plan, asks, runs the steps and prints the result.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/tools/conductorctl/cluster/session.hpp"

namespace conductor::conductorctl {

class Change {
public:
    /// Returns the reason why the wait goes on, or an empty text once it is over.
    using Pending = std::function<std::string()>;

    explicit Change(const Context& command) : context{command}, session{command} {}

    /// Returns the exit code. After a confirmation `planner` runs again, because the cluster may have changed.
    int run(const std::function<void(Change&)>& planner);

    [[nodiscard]] const Cluster& cluster() const { return session.cluster(); }
    [[nodiscard]] bool forced() const { return context.has("--force"); }
    /// Throws unless exactly one member leads.
    [[nodiscard]] std::string leader() const;
    /// Throws unless the member responded, and has opened its log.
    [[nodiscard]] Report report(const std::string& id) const;

    // For planners.

    /// `action` must capture ids, not members: every wait replaces the reports.
    void step(const std::string& text, std::function<void()> action);
    /// As step(), for one of several members. If it fails, the steps of this kind that follow it still run, and
    /// the command fails after them.
    void independent_step(const std::string& text, std::function<void()> action);
    [[nodiscard]] bool has_steps() const { return !steps_.empty(); }
    /// Ends the command. With `--force` it adds a note instead.
    void refuse(const std::string& reason, const std::string& fix);
    /// As refuse(), if `fix` names an option or argument that answers this very check. The refusal does not
    /// offer `--force` then, because that would skip all other checks too.
    void refuse_with_own_flag(const std::string& reason, const std::string& fix);
    /// A step's note is printed at once.
    void note(std::string text);
    /// Waits until no member is starting, for `--wait` at most and once for each command. It does not fail.
    void await_starting_members();
    /// If no member leads and the voters can elect one, it waits for that, for `--wait` at most. It does not
    /// fail. Returns whether it has waited.
    [[nodiscard]] bool await_election();
    /// The state that holds after the steps, as a sentence.
    void goal(std::string text) { goal_ = std::move(text); }

    // For steps.

    /// Asks all members again until `pending` is empty. Throws after `--wait`.
    void wait(const Pending& pending);
    /// The same for the report of one member; `unmet` continues a sentence that begins with the id.
    void wait(const std::string& id, const std::function<bool(const Report&)>& reached,
              const std::string& unmet);
    /// As wait(), for a condition that makes its own calls.
    void poll(const Pending& pending);
    /// As poll(), for work that saves published blocks, so `--force` does not skip it. It only shortens the
    /// patience. Returns the last reason instead of throwing; pass that to refuse(). A dry run does not wait,
    /// and neither does a command that has given up a repair of this `name` before.
    [[nodiscard]] std::string await_repair(const std::string& name, const Pending& pending);
    /// From inside poll(): the work advances, so `--wait` counts from now, and the next turn follows at once.
    void progressed() { progress_at_ = session.now(); }
    /// Waits for `limit` at most, and does not fail. For reports that lag behind the facts.
    void settle(const std::function<bool()>& settled, Duration limit = std::chrono::seconds{4});

    enum class Edit : std::uint8_t { add_nonvoter, add_voter, demote, remove };
    /// Changes the Raft configuration. Throws if another operator has changed it since the plan was made.
    void edit_configuration(Edit edit, const std::string& id, const std::string& address = {});
    /// Makes the present configuration the one that edit_configuration() expects.
    void accept_configuration();

    const Context& context;
    Session session;
    bool nodes_watched{false};   ///< check_no_outside_sequencer() has run for this plan
    std::string fails_to_start;  ///< the member whose node has lately refused starts, or has not answered them

private:
    struct Step {
        std::string text;
        std::function<void()> action;
        bool independent{false};
        bool done{false};
    };
    /// Address and vote by id.
    using Servers = std::map<std::string, std::pair<std::string, bool>>;

    /// Returns the steps as text.
    std::string plan(const std::function<void(Change&)>& planner);
    /// As plan(). If the planner needs a leader and the voters can elect one, it waits for that first.
    std::string plan_after_election(const std::function<void(Change&)>& planner);
    /// As plan_after_election(). If a member that is starting may change the outcome, it waits for that first.
    std::string plan_after_start(const std::function<void(Change&)>& planner);
    /// As poll(), but returns the last reason instead of throwing.
    std::string try_poll(const Pending& pending, Duration limit);
    void execute();
    void print(const std::string& text) const;
    void print_json(const std::string& result, const CommandError* error = nullptr) const;
    [[nodiscard]] Servers listed_servers() const;

    std::vector<Step> steps_;
    std::vector<std::string> notes_;
    std::string goal_;
    std::string before_;  // JSON
    Servers expected_;
    std::uint64_t version_{0};
    Instant progress_at_{};
    std::set<std::string> failed_repairs_;
    bool start_awaited_{false};
    bool executing_{false};
};

}  // namespace conductor::conductorctl
