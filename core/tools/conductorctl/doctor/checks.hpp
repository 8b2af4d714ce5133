// The checks of `conductorctl doctor` (docs/doctor.md): turns the measured facts into findings, each problem
// with its fix. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/config/packaged_chain.hpp"
#include "core/lib/base/expiry.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/tools/cluster_view/certificate_check.hpp"
#include "core/tools/cluster_view/diagnosis.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::conductorctl::doctor {

/// A member's clock minus the clock of this host.
struct ClockOffset {
    std::int64_t ms{0};
    std::int64_t uncertainty_ms{0};  ///< half of the round trip
};

struct MemberFacts {
    std::string diagnostics{};  ///< JSON result of `conductor_diagnostics`; empty: none
    std::string error{};        ///< why that call failed; empty if the member does not have the method
    std::string node_probe{};   ///< JSON result of `conductor_probeNode`; empty: none
    std::optional<ClockOffset> clock{};
    cluster_view::CertificateState certificate{};  ///< of its RPC address, as this host sees it
};

enum class Grade : std::uint8_t { ok, skipped, warning, error };

struct Finding {
    std::string check{};
    std::string member{};  ///< empty: the whole cluster
    Grade grade{Grade::ok};
    std::string text{};
    std::string fix{};
};

[[nodiscard]] inline std::string time_left_text(std::chrono::seconds left) {
    return cluster_view::span_text(std::chrono::milliseconds{left}.count());
}

/// Whether the member that has measured `connections` has found a path MTU black hole towards `other`.
[[nodiscard]] bool has_black_hole(const json::View& connections, const std::string& other);

/// Why a check has no facts about this member.
[[nodiscard]] std::string why_skipped(const cluster_view::Member& member, const MemberFacts& facts);

/// The check `standby`, which examine() includes.
[[nodiscard]] std::vector<Finding> examine_standbys(const cluster_view::Cluster& cluster,
                                                    const std::map<std::string, MemberFacts>& facts);

/// The check `locks`, which examine() includes.
[[nodiscard]] std::vector<Finding> examine_locks(const cluster_view::Cluster& cluster,
                                                 const std::map<std::string, MemberFacts>& facts);

/// Each of `problems`, which are those of `status`, becomes a finding. `facts` has an entry for each member.
[[nodiscard]] std::vector<Finding> examine(const cluster_view::Cluster& cluster,
                                           const std::vector<cluster_view::Problem>& problems,
                                           const std::map<std::string, MemberFacts>& facts,
                                           const config::PackagedChain& chain = {});

}  // namespace conductor::conductorctl::doctor
