// The part of the diagnosis that looks at certificates, at plugins, and at changes that have not taken
// effect.
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

// Such a member often cannot be asked, and then only the failed handshake tells.
bool has_expired(const Member& member) {
    if (member.report) return member.report->tls.left_ms.value_or(1) <= 0;
    return member.certificate_expired;
}

bool is_gate(const Report& report, const std::string& instance) {
    return std::ranges::any_of(report.checks,
                               [&](const CheckState& check) { return check.gate && check.name == instance; });
}

void report_fault(Diagnosis& d, const Member& member, const PluginFault& fault) {
    const auto& id = member.id;
    const auto what = fault.instance + " (" + fault.plugin + ") fails on " + id + ": " + fault.error;
    if (fault.hangs)
        d.add(Severity::warning, Code::plugin_crashed, &member, "The plugin " + what,
              {Action::restart_conductor, {id}}, {fault.instance});
    else if (fault.crashed)
        d.add(Severity::warning, Code::plugin_crashed, &member, "The plugin " + what,
              configure_on(
                  id,
                  "if it keeps failing, copy a corrected library or program over the old one or remove the "
                  "instance, and reload."),
              {fault.instance});
    else
        d.add(Severity::warning, Code::observer_failing, &member, "The observer " + what,
              configure_on(
                  id,
                  "correct its receiver or its options, and reload. A new CA in the system's bundle needs a "
                  "restart of the conductor. To send a test event there: " +
                      command_for("plugin try", fault.instance)),
              {fault.instance});
}

void report_missing(Diagnosis& d, const Member& member, const MissingPlugin& plugin) {
    const auto* effect = plugin.needed ? " would fail at its next start: "
                         : plugin.runs ? " would lack a plugin after its next start: "
                                       : " runs without a plugin: ";
    d.add(Severity::warning, Code::plugin_missing, &member, member.id + effect + plugin.error,
          configure_on(member.id, "correct that or remove the instance, and reload."),
          {plugin.instance, {effect}});
}

// A reload has tried the new library of an instance that waits for a restart.
void report_changed(Diagnosis& d, const Member& member, const std::string& instance) {
    if (std::ranges::count(member.report->restart_pending, instance) != 0) return;
    d.add(
        Severity::warning, Code::plugin_changed, &member,
        "The library of the plugin " + instance + " has changed on the disk of " + member.id +
            ". If the new one does not work, the next start fails.",
        configure_on(member.id, "try the new library, and then reload: " + command_for("plugin try", instance)),
        {instance});
}

void report_advice(Diagnosis& d, const Member& member, const CheckState& check) {
    const bool degraded = check.verdict == Verdict::degraded;
    if (check.gate || !check.fails()) return;
    if (check.broken &&
        std::ranges::count(member.report->plugins.faults, check.name, &PluginFault::instance) != 0)
        return;
    d.add(Severity::warning, Code::advice_failing, &member,
          "The check " + check.name + (degraded ? " is degraded on " : " fails on ") + member.id +
              ", which causes no failover: " + check.reason,
          {Action::inspect, {member.id}, {}, command_for("health", member.id)},
          {check.name, {degraded ? check.cause + "/degraded" : check.cause}});
}

// The members' certificates usually expire together, and under tls.mode=require the chain then stops.
void check_coming_expiry(Diagnosis& d, const Member& member) {
    const auto& tls = member.report->tls;
    if (!tls.expires_soon || has_expired(member)) return;
    const bool urgent = tls.expires_very_soon && tls.mode == TlsMode::require;
    d.add(urgent ? Severity::critical : Severity::warning, Code::certificate_expiring, &member,
          "The certificate of " + member.id + ", or that of its CA, expires in " +
              span_text(tls.left_ms.value_or(0)) + "." + (urgent ? " The member then loses its cluster." : ""),
          {Action::configure,
           {member.id},
           {},
           "Install renewed certificates; the members apply them by themselves."});
}

}  // namespace

void check_certificates(Diagnosis& d) {
    Members expired;
    for (const auto& member : d.cluster.members)
        if (has_expired(member)) expired.push_back(&member);
    if (expired.empty()) return;
    const auto required = d.select([](const Report& report) { return report.tls.mode == TlsMode::require; });
    const bool parts = !required.empty() || std::ranges::any_of(expired, &Member::locked);
    const auto* about = expired.size() == 1 ? expired.front() : nullptr;
    d.add(parts ? Severity::critical : Severity::warning, Code::certificate_expired, about,
          "The certificate of " + names_of(expired) + ", or that of its CA, has expired. " +
              (parts ? "Under tls.mode=require no member connects to such a member."
                     : "Such a member keeps running without TLS, but it cannot restart."),
          {Action::configure, ids_of(expired), {}, expiry_remedy}, caused_by(ids_of(expired)));
}

void check_crashed_gates(Diagnosis& d) {
    for (const auto* member : d.responding)
        for (const auto& fault : member->report->plugins.faults)
            if (fault.hangs || is_gate(*member->report, fault.instance)) report_fault(d, *member, fault);
}

void check_plugins(Diagnosis& d) {
    for (const auto* member : d.responding) {
        if (const auto& limit = member->report->exhausted; !limit.empty())
            d.add(Severity::warning, Code::limit_exhausted, member,
                  "The conductor of " + member->id + " has reached its limit of " + limit +
                      ". It keeps running, but refuses reloads, and checks may have no result.",
                  advice_for_exhaustion(*member), {.causes = {limit}});
        for (const auto& plugin : member->report->plugins.missing) report_missing(d, *member, plugin);
        for (const auto& instance : member->report->plugins.changed) report_changed(d, *member, instance);
        for (const auto& fault : member->report->plugins.faults)
            if (!fault.hangs && !is_gate(*member->report, fault.instance)) report_fault(d, *member, fault);
        for (const auto& check : member->report->checks) report_advice(d, *member, check);
    }
}

void check_changes(Diagnosis& d) {
    for (const auto* member : d.responding) check_coming_expiry(d, *member);
    for (const auto* member : d.responding) {
        const auto& report = *member->report;
        if (!report.reload_refused.empty())
            d.add(
                Severity::warning, Code::reload_refused, member,
                member->id + " has refused a change, and may fail at its next start: " + report.reload_refused,
                {Action::configure, {member->id}, {}, "Correct that on " + member->id + ", and reload."},
                {.causes = {report.reload_refused}});
        if (!report.restart_pending.empty())
            d.add(Severity::warning, Code::restart_pending, member,
                  "A change on " + member->id + " waits for a restart: " + text::join(report.restart_pending) +
                      ".",
                  {Action::configure,
                   {member->id},
                   {},
                   "Restart its conductor while it is drained: " + command_for("drain", member->id)},
                  {.causes = {report.restart_pending.begin(), report.restart_pending.end()}});
    }
}

}  // namespace conductor::cluster_view
