#include "core/conductor/report/facts.hpp"

#include <algorithm>

namespace conductor::cluster_view {

using peer_status::Health;
using peer_status::tristate;
using peer_status::Tristate;

namespace {

std::optional<std::int64_t> whole_ms(const std::optional<Duration>& span) {
    if (!span) return std::nullopt;
    return std::chrono::floor<std::chrono::milliseconds>(*span).count();
}

}  // namespace

peer_status::Status status_of(const Facts& facts) {
    auto out = static_cast<const peer_status::Status&>(facts);
    if (facts.compat_go) {
        // Such a member compares heads by number, so the others must not rely on its judgement.
        out.forked = out.offers_rival = out.unstored = Tristate::unknown;
        out.contains = out.left = out.first_left = std::nullopt;
        out.follows_reorganisations = out.receives_blocks = false;
    }
    if (facts.compat_go || facts.witness) out.builder = Tristate::unknown;
    // Such a member outranks no healthy leader. It can still replace one that fails.
    if (out.health == Health::healthy && facts.unproven_gate) out.health = Health::degraded;
    // "Unhealthy" means "cannot lead" to every transfer strategy, and to members of older versions.
    if (out.witness || out.forked == Tristate::yes || out.offers_rival == Tristate::yes)
        out.health = Health::unhealthy;
    return out;
}

Report report_of(const Facts& facts) {
    Report out;
    out.id = facts.id.text();
    out.version = facts.version;
    out.cluster_id = facts.cluster_id;
    out.health = to_text(facts.health);
    out.paused = facts.paused == Tristate::yes;
    out.overridden = facts.overridden == Tristate::yes;
    if (facts.node_answers && facts.active != Tristate::unknown) out.sequencing = facts.active == Tristate::yes;
    if (facts.head) out.head = Block{facts.head->number.value(), to_hex(facts.head->hash)};
    if (facts.forked != Tristate::unknown)
        out.branch = facts.forked == Tristate::yes ? Branch::forked : Branch::on_chain;
    out.offers_rival = facts.offers_rival == Tristate::yes;
    out.left = facts.departed;
    out.abandoned = facts.abandoned;
    out.follows_reorganisations = facts.follows_reorganisations;
    out.receives_blocks = facts.receives_blocks;
    out.continues = to_text(facts.continuation);
    out.priority = facts.priority;
    out.gave_up = facts.gave_up;
    out.relapse_wait_ms = whole_ms(facts.relapse_wait);
    out.gossip_missing_ms = whole_ms(facts.gossip_missing);
    out.witness = facts.witness;
    out.has_builder = facts.builder == Tristate::yes;
    out.guards_commits = facts.guards_commits;
    return out;
}

Facts facts_of(const Report& report) {
    Facts out;
    out.id = ServerId{report.id};
    out.health = peer_status::health_of(report.health);
    out.unproven_gate = std::ranges::any_of(
        report.checks, [](const CheckState& check) { return check.gate && check.verdict.empty(); });
    out.paused = tristate(report.paused);
    out.overridden = tristate(report.overridden);
    out.ready = tristate(report.not_ready.empty());
    if (report.branch != Branch::unknown) out.forked = tristate(report.branch == Branch::forked);
    out.offers_rival = tristate(report.offers_rival);
    out.continuation = peer_status::continuation_of(report.continues);
    out.priority = report.priority;
    out.gave_up = report.gave_up;
    if (report.relapse_wait_ms)
        out.relapse_wait =
            std::chrono::milliseconds{std::clamp<std::int64_t>(*report.relapse_wait_ms, 0, INT32_MAX)};
    out.witness = report.witness;
    // A member that does not rank itself tells nothing of its builder either.
    if (!report.continues.empty()) out.builder = tristate(report.has_builder);
    return out;
}

}  // namespace conductor::cluster_view
