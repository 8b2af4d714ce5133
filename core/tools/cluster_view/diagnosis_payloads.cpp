// The part of the diagnosis that looks at blocks which a hard fork has changed
// (docs/upgrade.md#before-a-hard-fork).
#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/diagnosis_parts.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

bool drops_unknown_keys(const Member& member) {
    return !member.report->payloads.keeps_unknown_keys.has_value();
}

void check_layouts(Diagnosis& d) {
    const auto refusing =
        d.select([](const Report& report) { return !report.payloads.unknown_layout.empty(); });
    if (refusing.empty()) return;
    d.add(leader_refuses_payloads(d) ? Severity::stopped : Severity::critical, Code::unknown_layout, nullptr,
          "The conductor of " + names_of(refusing) + " cannot decode a block, and has stored none since: " +
              refusing.front()->report->payloads.unknown_layout + ".",
          {Action::configure,
           ids_of(refusing),
           {},
           "If a hard fork has changed the payload, make every node commit in JSON (Base's op-node: "
           "--conductor.binary-commit=false), and let no op-conductor lead. Or install a conductord that knows "
           "the fork."});
}

void check_hashes(Diagnosis& d) {
    const auto finding = d.select([](const Report& report) { return !report.payloads.wrong_hash.empty(); });
    if (finding.empty()) return;
    Advice advice{
        Action::configure,
        ids_of(finding),
        {},
        "If a hard fork has changed the rule of the hash, install a conductord that knows the fork, or "
        "set commit.check-hash=off. Otherwise the sequencer's node damages its blocks, so repair it."};
    if (d.leader != nullptr && drops_unknown_keys(*d.leader))
        advice = {
            Action::configure,
            {d.leader->id},
            {},
            "The leader " + d.leader->id +
                " runs op-conductor, which drops the new fields of a hard fork. Upgrade it. Until then: " +
                command_for("transfer --to", finding.front()->id)};
    d.add(Severity::critical, Code::wrong_hash, nullptr,
          "The hash of a block does not match its contents. If a standby needs that block from the Raft log, "
          "its node will reject it, and the failover may stop the chain. " +
              finding.front()->id + " has checked " + finding.front()->report->payloads.wrong_hash + ".",
          advice);
}

}  // namespace

void check_payloads(Diagnosis& d) {
    check_layouts(d);
    check_hashes(d);
}

bool leader_refuses_payloads(const Diagnosis& d) {
    return d.leader != nullptr && !d.leader->report->payloads.unknown_layout.empty() &&
           stands_still(d.cluster, *d.leader->report);
}

void check_unknown_keys(Diagnosis& d) {
    const auto knowing = d.select([](const Report& report) { return !report.payloads.unknown_keys.empty(); });
    if (knowing.empty()) return;
    const auto fields = " could not give the new fields of the blocks (" +
                        text::join(knowing.front()->report->payloads.unknown_keys) + ") back to its node";
    for (const auto* member : d.responding) {
        if (!member->listed || member->is_witness() || member->report->payloads.keeps_unknown_keys == true)
            continue;
        if (drops_unknown_keys(*member))
            d.add(Severity::warning, Code::new_fields_missing, member,
                  member->id + fields +
                      ", because it runs op-conductor. As leader it would store blocks without them.",
                  configure_on(member->id, "install conductord."), {.causes = {"op-conductor"}});
        else
            d.add(Severity::warning, Code::new_fields_missing, member,
                  member->id + fields +
                      ", because a snapshot has brought its newest block. The next block ends this.",
                  {Action::wait});
    }
}

}  // namespace conductor::cluster_view
