#include "core/conductor/report/facts.hpp"

#include <algorithm>

namespace conductor::report {

using peer_status::tristate;
using peer_status::Tristate;

namespace {

std::optional<std::int64_t> whole_ms(const std::optional<Duration>& span) {
    if (!span) return std::nullopt;
    return std::chrono::floor<std::chrono::milliseconds>(*span).count();
}

}  // namespace

void disown_node(Facts& facts, bool keeps_off) {
    facts.foreign_node = true;
    facts.continuation = peer_status::Continuation::cannot;
    facts.head = facts.contains = facts.left = facts.first_left = std::nullopt;
    facts.forked = Tristate::unknown;
    facts.unstored = Tristate::no;
    facts.abandoned = facts.departed = facts.receives_blocks = facts.drops_head = false;
    facts.gossip_missing = facts.unheard = std::nullopt;
    if (keeps_off) facts.active = Tristate::no;
}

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
    // "Unhealthy" means "cannot lead" to every transfer strategy.
    if (out.witness || facts.foreign_node || out.forked == Tristate::yes || out.offers_rival == Tristate::yes)
        out.health = Health::unhealthy;
    return out;
}

Report report_of(const Facts& facts) {
    Report out;
    out.id = facts.id.text();
    out.version = facts.version;
    out.cluster_id = facts.cluster_id;
    out.unix_ms = facts.unix_ms;
    out.health = facts.health;
    out.paused = facts.paused == Tristate::yes;
    out.overridden = facts.overridden == Tristate::yes;
    if (facts.node_answers && facts.active != Tristate::unknown) out.sequencing = facts.active == Tristate::yes;
    if (facts.head) out.head = Block{facts.head->number.value(), to_hex(facts.head->hash)};
    if (facts.forked != Tristate::unknown)
        out.fork.branch = facts.forked == Tristate::yes ? Branch::forked : Branch::on_chain;
    out.fork.offers_conflict = facts.offers_rival == Tristate::yes;
    out.fork.left = facts.departed;
    out.fork.abandoned = facts.abandoned;
    out.fork.follows_reorganisations = facts.follows_reorganisations;
    out.receives_blocks = facts.receives_blocks;
    out.rank.continues = facts.continuation;
    out.rank.priority = facts.priority;
    out.rank.gave_up = facts.gave_up;
    out.rank.relapse_wait_ms = whole_ms(facts.relapse_wait);
    out.gossip_missing_ms = whole_ms(facts.gossip_missing);
    out.unheard_ms = whole_ms(facts.unheard);
    out.witness = facts.witness;
    out.has_builder = facts.builder == Tristate::yes;
    out.guards_commits = facts.guards_commits;
    out.peer_id = facts.peer_id;
    out.node_chain = facts.chain;
    out.chain_proven = facts.chain_proven;
    out.foreign_node = facts.foreign_node;
    return out;
}

Facts facts_of(const Report& report) {
    Facts out;
    out.id = ServerId{report.id};
    out.health = report.health.value();
    out.unproven_gate = std::ranges::any_of(report.checks, &CheckState::is_unproven_gate);
    out.paused = tristate(report.paused);
    out.overridden = tristate(report.overridden);
    out.ready = tristate(report.not_ready.text.empty());
    if (report.fork.branch != Branch::unknown) out.forked = tristate(report.fork.branch == Branch::forked);
    out.offers_rival = tristate(report.fork.offers_conflict);
    out.continuation = report.rank.continues.value();
    out.priority = report.rank.priority;
    out.gave_up = report.rank.gave_up;
    if (report.rank.relapse_wait_ms)
        out.relapse_wait =
            std::chrono::milliseconds{std::clamp<std::int64_t>(*report.rank.relapse_wait_ms, 0, INT32_MAX)};
    out.witness = report.witness;
    out.foreign_node = report.foreign_node;
    // A member that does not rank itself tells nothing of its builder either.
    if (!report.rank.continues.empty()) out.builder = tristate(report.has_builder);
    return out;
}

}  // namespace conductor::report
