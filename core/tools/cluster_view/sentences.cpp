// During an upgrade, tools and members of two releases read each other, so our own sentences must keep these
// words. tests/integration/conductorctl/sentences_test.py joins their writers to this reader.
#include "core/tools/cluster_view/sentences.hpp"

#include <algorithm>

#include "core/conductor/report/pause_mark.hpp"

namespace conductor::cluster_view {

void read_sentences(Report& report) {
    auto& unready = report.not_ready;
    unready.starting = unready.text.starts_with("starting");
    unready.awaits_node = unready.text.starts_with("starting: ");
    unready.node_lacks_conductor = unready.text == conductor_not_enabled;
    unready.disk_hangs = unready.text == "store is mute";
    report.old_safe_head = report.health_reason.contains(": safe head ");
    report.lacks_l1 = std::ranges::any_of(report.checks, [](const CheckState& check) {
        return check.fails() && check.reason.contains("no L1 block");
    });
    report.start.wrong_hash = report.start.error.contains("block hash does not match");  // in every op-node
    for (auto& event : report.events)
        event.after_failed_start =
            event.kind == EventKind::transfer && event.reason.contains("failed to start sequencer");
    if (auto& pause = report.pause; pause && pause->drained && !pause->held) {
        pause->held_by_guess = true;
        if (report::pause_mark_of(pause->reason).present) pause->own = {report::lost_pause_reason};
    }
    auto& blocker = report.node_blocker;
    if (blocker.text.empty()) return;
    const auto end_of_cause = blocker.text.rfind("; ");
    blocker.cause = blocker.text.substr(0, end_of_cause);
    blocker.remedy =
        end_of_cause == std::string::npos ? "read the log of the node" : blocker.text.substr(end_of_cause + 2);
}

std::optional<Report> read_report(std::string_view text) {
    auto report = report_from_json(text);
    if (report) read_sentences(*report);
    return report;
}

std::vector<Report> read_reports(std::string_view text) {
    auto reports = reports_from_json(text);
    std::ranges::for_each(reports, read_sentences);
    return reports;
}

ErrorFacts read_error(std::string_view text) {
    return {.already_started = text.contains("already"),
            .already_stopped = text.contains("not running"),
            .lost_race = text.contains("not the leader") || text.contains("transfer in progress"),
            .target_declined = text.contains("not eligible for leadership: "),
            .transfer_timed_out = text.contains("leadership transfer timeout"),
            .denies_role = text.starts_with("permission denied"),
            .open_secret = text.contains("chmod o="),
            .newer_configuration = text.substr(std::min(text.find("configuration changed since"), text.size())),
            .handshake_failed = text.contains("tls: "),
            .ours_refused = text.contains("refused our certificate"),
            .theirs_expired = text.contains("certificate has expired"),
            .any_expired = text.contains("expired"),
            .wrong_name = text.contains("mismatch"),
            .unverified = text.contains("failed to verify certificate"),
            .file_closed = text.ends_with("permission denied")};
}

bool is_override_in_place_of_id(std::string_view leader_id) {
    return leader_id == "N/A (Leader overridden)";
}

}  // namespace conductor::cluster_view
