#include "core/tools/cluster_view/diagnosis.hpp"

#include <algorithm>
#include <array>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

std::vector<std::string> ids_of(const Members& members) {
    std::vector<std::string> out;
    out.reserve(members.size());
    for (const auto* member : members) out.push_back(member->id);
    return out;
}

std::string names_of(const Members& members) {
    return text::join(ids_of(members));
}

Particulars caused_by(const std::vector<std::string>& ids) {
    return {.causes = {ids.begin(), ids.end()}};
}

Particulars missing_blocks(bool produced_here, bool fed_from_outside) {
    Particulars out;
    if (!produced_here) out.causes.insert("no producer");
    if (!produced_here && !fed_from_outside) out.causes.insert("no blocks");
    return out;
}

namespace {

Members sequencers_of(const Cluster& cluster) {
    Members out;
    for (const auto& member : cluster.members)
        if (member.report && member.report->sequencing == true && !cluster.on_other_chain(member))
            out.push_back(&member);
    return out;
}

}  // namespace

Diagnosis::Diagnosis(const Cluster& examined)
    : cluster{examined},
      leader{examined.leader()},
      responding{select([](const Report&) { return true; })},
      sequencing{sequencers_of(examined)} {}

Members Diagnosis::select(const std::function<bool(const Report&)>& wanted) const {
    Members out;
    for (const auto& member : cluster.members)
        if (member.report && wanted(*member.report)) out.push_back(&member);
    return out;
}

Members Diagnosis::silent_voters() const {
    Members out;
    for (const auto& member : cluster.members)
        if (member.voter && !member.report) out.push_back(&member);
    return out;
}

Members Diagnosis::fed_from_outside() const {
    // The last blocks of an override are above the log too.
    const auto overridden =
        select([](const Report& report) { return report.overridden || report.own_override.ended; });
    const bool all_respond = std::ranges::all_of(
        cluster.members, [](const Member& member) { return member.report || !member.listed; });
    Members out;
    if (!sequencing.empty() || (!overridden.empty() && all_respond)) return out;
    for (const auto* member : responding)
        if (!member->report->overridden && gets_unstored_blocks(cluster, *member)) out.push_back(member);
    return out;
}

bool Diagnosis::all_paused() const {
    return leader != nullptr && std::ranges::all_of(cluster.members, [](const Member& member) {
               return !member.voter || member.is_witness() || (member.report && member.report->paused);
           });
}

bool Diagnosis::has(Code code, std::string_view member) const {
    return std::ranges::any_of(
        problems, [&](const Problem& problem) { return problem.code == code && problem.member == member; });
}

// The reports of one survey can be seconds apart. That cannot make a member displaced, or one of another
// cluster.
bool Diagnosis::may_be_outdated(const std::vector<std::string>& ids) const {
    constexpr std::int64_t longest_survey_ms = 10'000;
    const auto is_outside = [&](const std::string& id) {
        const auto* member = cluster.find(id);
        return member->foreign || member->report->displaced;
    };
    const auto has_changed = [&](const Report& report) {
        return std::ranges::count(ids, report.id) == 0 &&
               std::ranges::any_of(report.events, [&](const Event& event) {
                   using enum EventKind;
                   const std::array changes{elected, voter_added, nonvoter_added, demoted, removed};
                   return std::ranges::count(changes, event.kind.value()) > 0 && event.unix_ms > 0 &&
                          report.unix_ms >= event.unix_ms &&
                          *report.unix_ms - event.unix_ms < longest_survey_ms;
               });
    };
    return !std::ranges::all_of(ids, is_outside) && !select(has_changed).empty();
}

void Diagnosis::add(Severity severity, Code code, const Member* member, const std::string& text, Advice advice,
                    Particulars particulars) {
    // Every handover or reorganisation passes through these states, and may end before the next block is due.
    const bool may_pass = code == Code::no_leader || code == Code::no_sequencer ||
                          (code == Code::head_lost && advice.action == Action::wait);
    const bool stopped = severity == Severity::stopped && !(may_pass && blocks_are_on_time(cluster));
    // A restart or a resync would hit another chain's sequencer.
    if (advice.action == Action::restart_node || advice.action == Action::resync_node ||
        advice.action == Action::empty_member)
        for (const auto& other : cluster.members)
            if (cluster.on_other_chain(other) && std::ranges::count(advice.members, other.id) > 0)
                advice = advice_for_other_chain(other);
    if (advice.action == Action::restart_node && advice.members.size() == 1)
        if (const auto* owner = cluster.find(advice.members.front()))
            advice = advice_for_known_cause(*owner).value_or(advice);
    if (advice.action == Action::empty_member && may_be_outdated(advice.members))
        advice = {Action::wait, advice.members, {}, "The leader or the members have just changed."};
    advice.node = cluster.node_name(advice.members);
    Problem problem{.critical = severity != Severity::warning,
                    .code = code,
                    .member = member != nullptr ? member->id : "",
                    .text = printable(stopped ? "The chain has stopped. " + text : text),
                    .fix = to_text(advice),
                    .needs_doctor = advice.doctor,
                    .advice = std::move(advice),
                    .stopped = stopped,
                    .particulars = std::move(particulars)};
    const auto place =
        problem.critical ? std::ranges::find(problems, false, &Problem::critical) : problems.end();
    problems.insert(place, std::move(problem));
}

Advice advice_for_silent(const Members& members) {
    auto advice = advice_for_silence(*members.front());
    for (const auto* member : members)
        if (member != members.front() && advice.remark.empty() &&
            advice_for_silence(*member).action == advice.action)
            advice.members.push_back(member->id);
    return advice;
}

std::vector<Problem> diagnose(const Cluster& cluster) {
    Diagnosis diagnosis{cluster};
    check_certificates(diagnosis);
    check_addresses(diagnosis);
    check_strangers(diagnosis);
    check_leadership(diagnosis);
    check_payloads(diagnosis);
    check_missed_fork(diagnosis);
    check_chain(diagnosis);
    check_publication(diagnosis);
    check_members(diagnosis);
    check_chain_facts(diagnosis);
    check_reserve(diagnosis);
    check_flapping(diagnosis);
    check_unknown_keys(diagnosis);
    check_plugins(diagnosis);
    check_changes(diagnosis);
    check_growing_branch(diagnosis);
    return by_cause(cluster, std::move(diagnosis.problems));
}

bool lacks_leader(const Cluster& cluster, const std::vector<Problem>& problems) {
    return cluster.leaders().empty() &&
           std::ranges::count(problems, Code::leader_unreachable, &Problem::code) == 0;
}

ChainState chain_state(const Cluster& cluster, const std::vector<Problem>& problems) {
    if (std::ranges::any_of(problems, &Problem::stopped)) return ChainState::stopped;
    if (std::ranges::count(problems, Code::blocks_unpublished, &Problem::code) > 0)
        return ChainState::unpublished;
    // An active sequencer is no block. op-conductor does not watch its heads, so beside one that must do.
    const auto watches = [](const Member& member) { return !member.report || member.report->watched_ms; };
    if (!newest_block_age_ms(cluster) && std::ranges::all_of(cluster.members, watches))
        return ChainState::unknown;
    const bool produces = std::ranges::any_of(cluster.members, [](const Member& member) {
        return member.report && member.report->sequencing == true &&
               (member.report->leader || member.report->overridden);
    });
    const auto* leader = cluster.leader();
    const bool stores = leader != nullptr && stores_blocks(cluster, *leader->report);
    return produces || stores || problems.empty() ? ChainState::running : ChainState::unknown;
}

}  // namespace conductor::cluster_view
