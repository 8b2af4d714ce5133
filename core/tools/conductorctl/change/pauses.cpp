// What a member's pause consists of, and the calls that change it.
#include <algorithm>

#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::int64_t unknown_argument_code = -32602;

// op-conductor takes no argument, and keeps no record. There the pause alone shows a drain to other operators.
void call_pause(Change& change, const std::string& id, const json::Object& order) {
    if (!call_if_understood(change, id, "conductor_pause", order))
        change.session.command(id, "conductor_pause");
}

}  // namespace

bool has_hold(const Member& member) {
    return is_held_by_guess(member) || (is_drained(member) && member.report->pause->held == true);
}

bool is_held_by_guess(const Member& member) {
    return is_drained(member) && member.report->pause->held_by_guess;
}

std::optional<report::OwnPause> own_pause_of(const Member& member) {
    if (!member.report || !member.report->paused) return std::nullopt;
    const auto pause = member.report->pause.value_or(report::Pause{});
    return has_hold(member) ? pause.own : report::OwnPause{pause.reason, pause.drained};
}

bool has_own_drain(const Member& member) {
    return own_pause_of(member).value_or(report::OwnPause{}).drained;
}

bool is_unsaved(const Member& member) {
    return member.report && member.report->pause && member.report->pause->unsaved;
}

bool needs_pause(const Member& member) {
    const auto& report = *member.report;
    return !own_pause_of(member) || is_unsaved(member) ||
           (member.conductord && (!report.pause || report.pause->kept == false));
}

bool is_halted(const Cluster& cluster) {
    const auto may_start = [](const Member& member) {
        return member.voter && !(member.report && member.report->paused);
    };
    return std::ranges::none_of(cluster.members, may_start) && active_sequencers(cluster).empty();
}

bool responding_voters_are_paused(const Cluster& cluster, const std::string& except) {
    std::size_t paused = 0;
    for (const auto& member : cluster.members) {
        if (!member.voter || !member.report || member.id == except) continue;
        if (!member.report->paused) return false;
        if (own_pause_of(member) && !has_own_drain(member)) ++paused;
    }
    return paused > 0;
}

bool call_if_understood(Change& change, const std::string& id, const std::string& method,
                        const json::Object& argument) {
    const auto response = change.session.try_command(id, method, params_of(argument));
    if (!response && response.error().code != unknown_argument_code)
        throw CommandError{id + ": " + response.error().message, "conductorctl status"};
    return response.has_value();
}

void send_pause(Change& change, const std::string& id, const std::string& reason, bool drain) {
    call_pause(change, id, json::Object{}.add("reason", reason).add("drain", drain));
}

void pause_member(Change& change, const std::string& id) {
    if (const auto& member = change.session.member(id); is_held_by_guess(member))
        send_pause(change, id, report::pause_mark_of(member.report->pause->reason).with, true);
    else
        call_pause(change, id, json::Object{}.add("keep", true));
    change.wait(id, [](const Report& report) { return report.paused; }, "is not paused");
}

std::optional<Obstacle> unsaved_pause(Change& change, const std::string& id) {
    change.session.refresh();
    change.settle([&] { return !is_unsaved(change.session.member(id)); });
    if (!is_unsaved(change.session.member(id))) return std::nullopt;
    return Obstacle{"the daemon of " + id + " cannot save the pause, so a restart would end it",
                    "Its log has the cause, as order_not_kept. Check the volume and the owner of its data."};
}

void resume_member(Change& change, const std::string& id) {
    if (!change.session.member(id).report && change.forced()) return change.note(id + " may still be paused.");
    change.session.command(id, "conductor_resume");
    change.wait(id, [](const Report& report) { return !report.paused; }, "is still paused");
}

void end_own_pause(Change& change, const std::string& id) {
    if (!call_if_understood(change, id, "conductor_resume", json::Object{}.add("only", "pause")))
        return resume_member(change, id);
    change.wait([&] {
        const auto& member = change.session.member(id);
        if (!member.report) return id + " does not respond: " + member.error;
        return own_pause_of(member) ? id + " is still paused" : "";
    });
}

void plan_pause(Change& change, const std::string& id) {
    change.step("pause " + id, [&change, id] { pause_member(change, id); });
}

void plan_resume(Change& change, const std::string& id) {
    change.step("resume " + id, [&change, id] { resume_member(change, id); });
}

}  // namespace conductor::conductorctl
