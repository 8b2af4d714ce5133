// The pauses that mark an unfinished `bootstrap` (docs/design/conductorctl.md#the-end-of-a-bootstrap).
#include <algorithm>
#include <string_view>

#include "core/lib/base/utf8.hpp"
#include "core/tools/conductorctl/change/steps.hpp"

namespace conductor::conductorctl {
namespace {

using report::joining_pause;

/// The member is to stay paused. The reason of that pause follows.
constexpr std::string_view held_pause{"bootstrap is adding it, and leaves it paused: "};

bool is_held(const Member& member) {
    return member.report && member.report->pause && member.report->pause->reason.starts_with(held_pause);
}

std::string operators_reason(const Member& member) {
    if (is_held(member)) return member.report->pause->reason.substr(held_pause.size());
    return has_operators_pause(member) ? member.report->pause->reason : "";
}

bool leader_is_paused(const Change& change) {
    const auto& leader = change.session.member(change.leader());
    return leader.report->paused && (!is_joining(leader) || is_held(leader));
}

}  // namespace

bool has_founders_pause(const Member& member) {
    return member.listed && member.report && member.report->pause &&
           member.report->pause->reason == cluster_view::founding_pause;
}

bool is_joining(const Member& member) {
    return member.report && member.report->pause && member.report->pause->reason.starts_with(joining_pause);
}

bool has_operators_pause(const Member& member) {
    return member.report && member.report->pause && !has_founders_pause(member) &&
           member.report->pause->reason != joining_pause;
}

void mark_as_joining(Change& change, const std::string& id, bool stays_paused) {
    const auto& member = change.session.member(id);
    auto reason =
        stays_paused ? std::string{held_pause} + operators_reason(member) : std::string{joining_pause};
    reason.resize(text::cut(reason, longest_pause_reason).size());
    send_pause(change, id, reason, has_own_drain(member));
}

void plan_start_of_joining(Change& change, const std::string& id) {
    const bool leader_paused = leader_is_paused(change);
    change.step("pause " + id + " until it is a voter", [&change, id, leader_paused] {
        change.session.refresh();
        const auto& member = change.session.member(id);
        // The same command on another host may have come first.
        if (!member.voter) mark_as_joining(change, id, leader_paused || has_operators_pause(member));
    });
}

// A paused leader would pass leadership to a voter that is not paused, and that one would start. And a resume
// would stop the sequencer of an override.
void plan_end_of_joining(Change& change, const std::string& id) {
    const bool stays_paused = leader_is_paused(change) || change.report(id).overridden ||
                              has_operators_pause(change.session.member(id));
    change.step(stays_paused ? "record that " + id + " stays paused" : "resume " + id,
                [&change, id, stays_paused] {
                    change.wait(id, [](const Report&) { return true; }, "does not respond");
                    const auto& member = change.session.member(id);
                    if (stays_paused || has_operators_pause(member))
                        return send_pause(change, id, operators_reason(member), has_own_drain(member));
                    resume_member(change, id);
                });
}

bool bootstrap_would_resume(const Member& member) {
    return has_founders_pause(member) || (is_joining(member) && !is_held(member));
}

void take_pause_over(Change& change, const std::string& id) {
    change.session.refresh();
    if (is_joining(change.session.member(id))) return mark_as_joining(change, id, true);
    if (!has_founders_pause(change.session.member(id))) return;
    // Until now the founder's reason has stood for these members too.
    for (const auto& member : change.cluster().members)
        if (member.listed && !member.voter && member.conductord && member.takes_calls())
            mark_as_joining(change, member.id, has_operators_pause(member));
    send_pause(change, id, "", false);
}

}  // namespace conductor::conductorctl
