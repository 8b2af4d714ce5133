// Turns sentences into named facts. Some facts exist only as a sentence: in a report, or in an error of a
// conductor, a node or TLS. No rule of the diagnosis or of a command searches a sentence itself. Pure; any
// thread.
#pragma once

#include "core/conductor/report/report.hpp"

namespace conductor::cluster_view {

using namespace report;  // a cluster consists of reports

/// Sets the fields that have no key.
void read_sentences(Report& report);
/// As report_from_json() and reports_from_json(), with those fields.
[[nodiscard]] std::optional<Report> read_report(std::string_view text);
[[nodiscard]] std::vector<Report> read_reports(std::string_view text);

/// What the text of an error or of a warning says.
struct ErrorFacts {
    // A node.
    bool already_started{false};
    bool already_stopped{false};
    // A conductor.
    bool lost_race{false};                   ///< another transfer or an election came before this transfer
    bool target_declined{false};             ///< of a transfer
    bool transfer_timed_out{false};          ///< the leader has kept leadership
    bool denies_role{false};                 ///< the credential does not allow the call
    bool open_secret{false};                 ///< every user of its host can read a secret file
    std::string_view newer_configuration{};  ///< the part that says so, if a change of members came too late
    // TLS.
    bool handshake_failed{false};
    bool ours_refused{false};  ///< the caller's certificate
    bool theirs_expired{false};
    bool any_expired{false};
    bool wrong_name{false};
    bool unverified{false};
    // A local file.
    bool file_closed{false};
};
[[nodiscard]] ErrorFacts read_error(std::string_view text);
/// Under an override, op-conductor gives a sentence in place of the leader's id.
[[nodiscard]] bool is_override_in_place_of_id(std::string_view leader_id);

}  // namespace conductor::cluster_view
