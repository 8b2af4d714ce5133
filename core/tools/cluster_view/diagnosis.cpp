#include "core/tools/cluster_view/diagnosis.hpp"

#include <algorithm>

namespace conductor::cluster_view {

namespace {

using Members = std::vector<const Member*>;

std::string ids_of(const Members& members) {
    std::string out;
    for (const auto* member : members) out += (out.empty() ? "" : ", ") + member->id;
    return out;
}

bool has_moved(const Report& report) {
    return report.address_moved;
}

// The advice for a problem whose cause the reports do not show.
struct AskDoctor {
    std::string preface{};
};

class Diagnosis {
public:
    explicit Diagnosis(const Cluster& cluster)
        : cluster_{cluster},
          leader_{cluster.leader()},
          responding_{select([](const Report&) { return true; })},
          sequencing_{select([](const Report& report) { return report.sequencing == true; })} {}

    std::vector<Problem> run() && {
        check_leadership();
        check_sequencers();
        if (leader_ != nullptr) check_leader(*leader_->report);
        std::string restarts;
        for (const auto* member : responding_) restarts += before_resume(*member);
        if (all_paused())
            add(sequencing_.empty(), "all_paused", nullptr,
                sequencing_.empty() ? "All members are paused, and no sequencer produces blocks."
                                    : "All members are paused. If the sequencer fails, no member takes over.",
                restarts + "conductorctl resume --all");
        for (const auto& member : cluster_.members) {
            if (member.report) {
                check_membership(member, *member.report);
                check_state(member, *member.report);
            } else {
                check_silent(member);
            }
        }
        return std::move(problems_);
    }

private:
    static constexpr bool critical = true;
    static constexpr bool warning = false;

    Problem& add_problem(bool severity, std::string code, const Member* member, const std::string& text,
                         const std::string& fix) {
        const auto place =
            severity == critical ? std::ranges::find(problems_, warning, &Problem::critical) : problems_.end();
        return *problems_.insert(place, {severity, std::move(code), member != nullptr ? member->id : "",
                                         printable(text), printable(fix)});
    }

    void add(bool severity, std::string code, const Member* member, const std::string& text,
             const std::string& fix) {
        add_problem(severity, std::move(code), member, text, fix);
    }

    void add(bool severity, std::string code, const Member* member, const std::string& text,
             const AskDoctor& fix) {
        add_problem(severity, std::move(code), member, text, fix.preface + "conductorctl doctor").needs_doctor =
            true;
    }

    Members select(bool (*wanted)(const Report&)) const {
        Members out;
        for (const auto& member : cluster_.members)
            if (member.report && wanted(*member.report)) out.push_back(&member);
        return out;
    }

    [[nodiscard]] bool all_paused() const {
        return leader_ != nullptr && std::ranges::all_of(cluster_.members, [](const Member& member) {
                   return !member.voter || (member.report && member.report->paused);
               });
    }

    [[nodiscard]] const Member* successor() const {
        const auto fit = std::ranges::find_if(responding_, [this](const Member* member) {
            const auto& report = *member->report;
            return member != leader_ && member->voter && !report.paused && !report.overridden &&
                   report.not_ready.empty() && report.health != "unhealthy" &&
                   cluster_.lag(*member).value_or(0) <= tolerated_lag;
        });
        return fit == responding_.end() ? nullptr : *fit;
    }

    void check_leadership() {
        if (leader_ != nullptr) return;
        if (const auto leaders = cluster_.leaders(); leaders.size() > 1)
            return add(critical, "two_leaders", nullptr,
                       "Several members report that they lead: " + ids_of(leaders) +
                           ". If this lasts, they belong to different clusters.",
                       "Stop the conductor and the sequencer that do not belong to this cluster. Compare: "
                       "conductorctl members");
        if (responding_.empty())
            return add(critical, "no_response", nullptr, "No conductor responds.",
                       "Start conductord, or ask another member: conductorctl status --rpc URL");
        if (cluster_.voters() == 0)
            return add(critical, "no_cluster", nullptr, "No responding conductor belongs to a cluster.",
                       "conductorctl bootstrap FILE");
        for (const auto* member : responding_) {
            const auto* followed = cluster_.find(member->report->leader_id);
            if (followed != nullptr && !followed->report)
                return add(warning, "leader_unreachable", followed,
                           member->id + " follows " + followed->id + ", which cannot be asked from here.",
                           "Ask the leader itself: conductorctl status --rpc URL");
        }
        if (const auto moved = select(has_moved); moved.size() >= cluster_.quorum())
            return add(critical, "majority_moved", nullptr,
                       "The cluster has no leader, because these members have new Raft addresses: " +
                           ids_of(moved) + ".",
                       "Restore the old addresses. Or stop all conductors, keep the one with the newest log, "
                       "and add the others again: conductorctl recover --address NEW_ADDRESS");
        if (cluster_.responding_voters() >= cluster_.quorum())
            return add(critical, "no_leader", nullptr,
                       "The cluster has no leader, although a majority of its voters responds.",
                       AskDoctor{"An election takes a few seconds. If this lasts: "});
        const auto* newest = *std::ranges::min_element(responding_, {}, [this](const Member* member) {
            return cluster_.lag(*member).value_or(UINT64_MAX);
        });
        add(critical, "no_quorum", nullptr,
            "The cluster has no leader: " + std::to_string(cluster_.responding_voters()) + " of " +
                std::to_string(cluster_.voters()) + " voters respond, and an election needs " +
                std::to_string(cluster_.quorum()) + ".",
            "Start the missing conductors. " +
                (sequencing_.empty()
                     ? "To produce blocks until then: " + command_for("override on", newest->id) + "; if"
                     : std::string{"If"}) +
                " they are gone for good: conductorctl recover");
    }

    void check_sequencers() {
        for (const auto* member : sequencing_) {
            if (member == leader_) continue;
            const auto fix =
                command_for(member->report->overridden ? "override off" : "sequencer stop", member->id);
            if (sequencing_.size() > 1) {
                add(critical, "two_sequencers", member,
                    "Several sequencers are active (" + ids_of(sequencing_) + "), and " + member->id +
                        " does not lead. The chain may fork.",
                    fix);
            } else if (leader_ != nullptr && !member->report->overridden) {
                add(critical, "follower_sequences", member,
                    "The sequencer of " + member->id + " is active, but " + leader_->id +
                        " leads. Its blocks are not stored.",
                    fix);
            }
        }
    }

    void check_leader(const Report& report) {
        const auto& id = leader_->id;
        if (report.publishes_unstored)
            add(critical, "unstored_blocks", leader_,
                "The node of " + id + " publishes blocks without storing them, because it is still overridden.",
                "Restart op-node on " + id + ".");
        // conductord cannot tell only while its node does not respond.
        const bool may_sequence = report.sequencing.value_or(!leader_->conductord);
        if (may_sequence || !sequencing_.empty() || all_paused()) return;
        if (report.paused)
            return add(critical, "leader_paused", leader_,
                       "The leader " + id + " is paused, and no sequencer produces blocks.",
                       fix_for_pause(*leader_));
        add(critical, "no_sequencer", leader_,
            "The leader " + id + " does not produce blocks" +
                (report.start_error.empty() ? "." : ": " + report.start_error),
            fix_for_start(report));
    }

    // An empty log without the voters' consent, or a head that differs from the replicated one, would stop the
    // next leader as well.
    [[nodiscard]] std::string fix_for_start(const Report& report) const {
        using enum StartReason;
        const auto reason = report.start_obstacle ? report.start_obstacle->reason : unknown;
        const bool log_empty =
            reason == no_unsafe_head || reason == peer_active || (reason == peer_ahead && !report.stored_head);
        const bool mismatch =
            reason == behind || reason == not_inserted || reason == post_too_large || reason == fork;
        if (log_empty) return "If no silent voter sequences or has newer blocks: conductorctl waive-peer-check";
        const auto* next = successor();
        const bool same_head = next == nullptr || next->report->head == report.head;
        if (same_head && mismatch)
            return "Let the node sync. If its branch is the right one after a reorganisation: conductorctl "
                   "reset-head";
        return next != nullptr ? command_for("transfer --to", next->id) : command_for("health", leader_->id);
    }

    void check_silent(const Member& member) {
        if (member.rpc.empty())
            return add(warning, "no_address", &member, "The RPC address of " + member.id + " is unknown.",
                       "Set peers.rpc on every member, or: conductorctl status --cluster FILE");
        const auto text = member.id + " does not respond" +
                          (member.id == member.rpc ? "" : " at " + member.rpc) + ": " + member.error;
        if (!member.listed)
            return add(warning, "unreachable", &member, text,
                       cluster_.voters() == 0 ? "Start its conductor, or correct the address."
                                              : "It is not a member. Remove it from the cluster file.");
        auto fix = "Start the conductor of " + member.id + ".";
        if (leader_ != nullptr)
            fix +=
                " If it is gone for good: " + command_for("member replace", member.id) + " NEW_ID RAFT_ADDRESS";
        add(warning, "unreachable", &member, text, fix);
    }

    void check_membership(const Member& member, const Report& report) {
        const auto add_it = command_for("member add", member.id) + " " +
                            (report.address.empty() ? "RAFT_ADDRESS" : shell_word(report.address));
        if (!member.listed) {
            if (cluster_.voters() > 0 && !report.leader)
                add(warning, "not_a_member", &member, member.id + " is not a member of the cluster.", add_it);
        } else if (!report.not_ready.empty()) {
            const auto text = member.id + " is not ready: " + report.not_ready;
            if (!has_moved(report)) return add(warning, "not_ready", &member, text, AskDoctor{});
            add(warning, "not_ready", &member, text,
                leader_ != nullptr ? add_it : "Give it the listed address again.");
        } else if (leader_ != nullptr && &member != leader_ && report.leader_id.empty() && !report.overridden) {
            add(warning, "cut_off", &member, member.id + " has no contact with the leader " + leader_->id + ".",
                AskDoctor{});
        }
    }

    void check_state(const Member& member, const Report& report) {
        const auto& id = member.id;
        if (report.overridden)
            add(warning, "overridden", &member,
                "Leadership is overridden on " + id + ". Its blocks are not replicated.",
                (leader_ != nullptr ? "" : "When a majority is back: ") +
                    command_for("override off", member.id));
        if (!member.listed) return;
        const bool reported = std::ranges::any_of(problems_, [&](const Problem& problem) {
            return problem.code == "all_paused" || (problem.code == "leader_paused" && problem.member == id);
        });
        if (report.paused && member.voter && !report.overridden && !reported)
            add(warning, "paused", &member,
                id + (&member == leader_ ? " is paused. If its sequencer fails, it does not hand over."
                                         : " is paused and will not take over."),
                fix_for_pause(member));
        // While the chain stands still, every member is stalled. That is a consequence, not a cause.
        const bool consequence = report.health == "stalled" && !problems_.empty() && problems_.front().critical;
        if (!report.health.empty() && report.health != "healthy" && !consequence)
            add(warning, "unhealthy", &member,
                "The sequencer of " + id + " is " + report.health +
                    (report.health_reason.empty() ? "." : ": " + report.health_reason),
                command_for("health", member.id));
        if (const auto lag = cluster_.lag(member).value_or(0); lag > tolerated_lag)
            add(warning, "behind", &member,
                "The node of " + id + " is " + std::to_string(lag) + " blocks behind.",
                "Check its peer-to-peer connections: " + command_for("health", member.id));
    }

    const Cluster& cluster_;
    const Member* leader_;
    Members responding_;
    Members sequencing_;
    std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> diagnose(const Cluster& cluster) {
    return Diagnosis{cluster}.run();
}

// op-node reports neither its override nor its start time, so the advice stays until the member is resumed.
std::string before_resume(const Member& member) {
    if (!member.report || !member.report->override_ended) return {};
    return "Restart op-node on " + member.id + " first, unless it has restarted since the override. ";
}

std::string fix_for_pause(const Member& member) {
    const auto restart = before_resume(member);
    return restart.empty() ? command_for("resume", member.id)
                           : restart + "Then: " + command_for("undrain", member.id);
}

}  // namespace conductor::cluster_view
