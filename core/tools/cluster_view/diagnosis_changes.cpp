// The part of the diagnosis that looks at certificates, at advice checks, and at changes that have not taken
// effect.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"

namespace conductor::cluster_view {

namespace {

// Such a member often cannot be asked, and then only the failed handshake tells.
bool has_expired(const Member& member) {
    if (member.report) return member.report->certificate_left_ms.value_or(1) <= 0;
    return member.error.find("certificate has expired") != std::string::npos;
}

}  // namespace

void check_certificates(Diagnosis& d) {
    Members expired;
    for (const auto& member : d.cluster.members)
        if (has_expired(member)) expired.push_back(&member);
    if (expired.empty()) return;
    const auto required = d.select([](const Report& report) { return report.tls_mode == "require"; });
    const bool parts = !required.empty() || std::ranges::any_of(expired, &Member::locked);
    const auto* about = expired.size() == 1 ? expired.front() : nullptr;
    d.add(parts && d.leader == nullptr ? Severity::critical : Severity::warning, "certificate_expired", about,
          "The certificate of " + names_of(expired) + ", or that of its authority, has expired. " +
              (parts ? "Under tls.mode=require no member connects to such a member."
                     : "Such a member goes on without TLS, but it cannot restart."),
          {Action::configure, ids_of(expired), {}, expiry_remedy});
}

void check_advice(Diagnosis& d) {
    for (const auto* member : d.responding)
        for (const auto& check : member->report->checks)
            if (!check.gate && check.verdict == "unhealthy")
                d.add(Severity::warning, "advice_failing", member,
                      "The check " + check.name + " fails on " + member->id +
                          ", which moves no leadership: " + check.reason,
                      {Action::inspect, {member->id}, {}, command_for("health", member->id)});
}

void check_changes(Diagnosis& d) {
    for (const auto* member : d.responding) {
        const auto& report = *member->report;
        if (!report.reload_refused.empty())
            d.add(
                Severity::warning, "reload_refused", member,
                member->id + " has refused a change, and may fail at its next start: " + report.reload_refused,
                {Action::configure, {member->id}, {}, "Correct that on " + member->id + ", and reload."});
        if (!report.restart_pending.empty())
            d.add(Severity::warning, "restart_pending", member,
                  "A change on " + member->id + " waits for a restart: " + text::join(report.restart_pending) +
                      ".",
                  {Action::configure,
                   {member->id},
                   {},
                   "Restart its conductor while it is drained: " + command_for("drain", member->id)});
    }
}

}  // namespace conductor::cluster_view
