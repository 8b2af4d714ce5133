// When a member asks its node again, because that may have restarted with other flags, or as another program.
#include <algorithm>
#include <utility>

#include "core/conductor/member/member.hpp"

namespace conductor::member {

namespace {

constexpr Duration traits_period = std::chrono::seconds{2};
constexpr Duration chain_period = std::chrono::seconds{5};

}  // namespace

// An operator may replace the node under a running conductor. A node that does not answer keeps its last
// traits.
void Member::watch_traits() {
    ports_.node.read_traits([this](const Result<control::NodeTraits, control::Failed>& found) {
        if (!found && found.error().kind == control::FailureKind::unsupported) return;
        after(traits_period, [this] { watch_traits(); });
        if (!found || std::exchange(traits_, *found) == *found) return;
        loop_.node_described(*found);
        write_log({control::Level::info,
                   "the driver has described its node",
                   "node_traits",
                   {{"name", found->name},
                    {"recognised", found->recognised},
                    {"refused_commit_harms", found->refusal_harms},
                    {"polling_disturbs", found->polling_disturbs},
                    {"override_makes_no_block", found->override_futile}}});
    });
}

void Member::watch_chain() {
    ports_.node.read_chain([this, asked_at = now()](const ChainAnswer& answer) {
        if (stopped_) return;
        chain_.node_asked(answer);
        judge_chain();
        if (answer.chain) {
            peer_id_ = answer.gossip.own_id;
            gossip_.peers_seen(asked_at, answer.gossip);
            failing_at_listing_ = loop_.policy().situation().health.failing;
        }
        const auto pause = std::min(chain_period, gossip_.look_period().value_or(chain_period));
        if (!answer.never_told) after(pause, [this] { watch_chain(); });
    });
}

// A quick restart, or one behind a proxy, leaves no trace, so the question is repeated. But a sequencer that
// commits has answered it, and a node that polling disturbs is asked only once it is back from an absence.
void Member::watch_conductor_flag() {
    const auto& s = loop_.policy().situation();
    const bool away = s.node.headless || !node().node_head();
    node_was_away_ = node_was_away_ || away;
    const bool commits = s.sequencing() && !publishes_unstored() && !s.lacks_conductor;
    const bool spared = s.protections.spares_polls && (away || !(node_was_away_ || s.lacks_conductor));
    if (!node_confirmed_ || settings_.policy.witness || commits || spared) return;
    if (std::exchange(asks_for_flag_, true)) return;
    ports_.node.read_conductor_flag([this](const control::Answer& answer) {
        asks_for_flag_ = false;
        const auto* failed = std::get_if<control::Failed>(&answer);
        if (stopped_ || (failed != nullptr && failed->kind != control::FailureKind::unsupported)) return;
        node_was_away_ = false;
        // A node without that method could otherwise never be started.
        node_uses_conductor(failed != nullptr || std::get<control::ActiveIs>(answer).active);
    });
}

void Member::node_uses_conductor(bool uses) {
    if (uses != readiness_.node_lacks_conductor()) return;
    readiness_.set_node_lacks_conductor(!uses);
    if (uses) return loop_.node_ready();
    loop_.node_lacks_conductor();
    write_log({control::Level::warn, "the node no longer uses its conductor", "conductor_not_enabled"});
}

}  // namespace conductor::member
