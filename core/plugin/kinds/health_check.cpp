#include "core/plugin/kinds/health_check.hpp"

#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

struct FindingBuffer {
    BoundedText reason{reason_bound};
    BoundedText detail{detail_bound};
    conductor_finding finding{};

    FindingBuffer() {
        finding.size = sizeof finding;
        finding.verdict = CONDUCTOR_UNKNOWN;
        finding.fault_class = CONDUCTOR_HARD;
        finding.reason = reason.sink();
        finding.detail = detail.sink();
    }
};

static_assert(static_cast<int>(control::CheckStatus::degraded) == CONDUCTOR_DEGRADED);
static_assert(static_cast<int>(control::CheckStatus::unhealthy) == CONDUCTOR_UNHEALTHY);
static_assert(static_cast<int>(control::FaultClass::node_down) == CONDUCTOR_NODE_DOWN);
static_assert(static_cast<int>(control::FaultClass::builder_down) == CONDUCTOR_BUILDER_DOWN);

control::Finding unknown_finding(std::string detail) {
    control::Finding out;
    out.detail = std::move(detail);
    return out;
}

control::Finding finding_of(const FindingBuffer& answer, const HostServices& services) {
    const auto& raw = answer.finding;
    if (raw.verdict > CONDUCTOR_DEGRADED)
        return unknown_finding("malformed: verdict " + std::to_string(raw.verdict));
    control::Finding out;
    out.status = static_cast<control::CheckStatus>(raw.verdict);
    if (raw.fault_class <= CONDUCTOR_BUILDER_DOWN)
        out.fault = static_cast<control::FaultClass>(raw.fault_class);
    out.since_unix = std::chrono::nanoseconds{raw.since_unix_ns};
    out.detail = services.clean(answer.detail.text());
    if (out.status != control::CheckStatus::healthy)
        out.reason =
            answer.reason.cut() ? "other" : services.descriptor().reason_or_other(answer.reason.text());
    return out;
}

}  // namespace

void HealthCheck::judge(Duration limit, std::function<void(std::optional<control::Finding>)> done) {
    if (held_) return done(std::nullopt);
    const auto& services = instance_.services();  // it lives as long as the job that calls back
    instance_.call<conductor_health_check>(
        "judge", limit, std::make_shared<FindingBuffer>(),
        [](const conductor_health_check& table, void* self, const conductor_call& call, FindingBuffer& answer) {
            return table.judge(self, &call, &answer.finding);
        },
        [&](const FindingBuffer& answer, conductor_status) { return finding_of(answer, services); },
        [done = std::move(done)](Result<control::Finding, CallError> finding) {
            if (finding) return done(std::move(*finding));
            if (finding.error().outcome == CallOutcome::busy) return done(std::nullopt);
            done(unknown_finding(finding.error().text));
        });
}

}  // namespace conductor::plugin
