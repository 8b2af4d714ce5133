#include "core/daemon/control/control_settings.hpp"

#include <algorithm>
#include <utility>

#include "core/config/derived_limits.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

void add_protection_choices(const config::Settings& settings, control::ProtectionChoices& out) {
    constexpr std::string_view stop_wait = "control.stop-soft-timeout";
    const auto& values = settings.values;
    if (values.given(stop_wait) || settings.compat_go) out.stop_wait = values.duration(stop_wait);
    out.demands_fast_failover = settings.raft.fast_failover && values.given("raft.fast-failover");
}

}  // namespace

control::PolicySettings policy_settings(const config::Settings& settings, std::uint64_t seed,
                                        const opstack::ChainFacts& chain) {
    control::PolicySettings out;
    // Apply op-conductor's rules first, so that the options below override them.
    if (settings.compat_go) control::apply_go_compat(out);
    const auto& values = settings.values;
    const auto or_auto = [&](std::string_view name, Duration automatic) {
        return values.is_auto(name) ? automatic : values.duration(name);
    };
    const auto lag_limit = 3 * settings.health.unsafe_interval;
    out.self = ServerId{settings.raft.server_id};
    out.paused = settings.values.flag("paused");
    out.ready = false;
    out.rules.hold_partial = values.flag("rollup-boost.hold-partial");
    out.rules.startup_grace_span = or_auto("control.startup-grace", 2 * settings.raft.election_timeout + 1s);
    out.recovery_grace = or_auto("control.recovery-grace", std::max<Duration>(30s, lag_limit));
    out.succession.settle = std::max<Duration>(3 * settings.health.interval,
                                               settings.health.interval + 2 * settings.peers.poll_interval);
    // After a handover or a pause the head is old already, and a turn of 5 s would discard the next heavy block
    // too. op-node allows itself 10 s for a seal.
    if (!settings.compat_go && values.duration("control.block-timeout") == 0s) out.turn = 10s;
    // However fast the chain is, a sequencer that has stood still needs seconds for its first block.
    if (const auto fact = chain.find("block_time_s"); fact != chain.end())
        out.turn = std::max<Duration>(out.turn, config::block_time_of(fact->second).value_or(0s) * 5 / 2);
    out.turn = std::min(out.turn, std::max<Duration>(settings.health.unsafe_interval, 1s));
    out.priority = values.count("priority");
    out.builder = opstack::checks_builder(settings);
    out.strategy_binds = settings.plugins.transfer.has_value();
    out.depth = values.count("unsafe-repair-depth");
    out.depth_by_block_time = !values.given("unsafe-repair-depth") && !settings.compat_go;
    if (opstack::drives_op_node(settings))
        out.start.node_name = "op-node";  // keeps the log lines of op-conductor
    // op-conductor repairs only a gap of one block. A greater depth enables our repairs under compat=go too.
    out.start.posts_gaps = out.depth > 1;
    out.start.repairs = out.start.repairs || out.start.posts_gaps;
    const auto catchup = or_auto("control.catchup-timeout", lag_limit);
    out.catchup_timeout = catchup > 0s ? catchup : config::longest_duration;  // 0: no limit
    out.backoff.min = values.duration("control.retry-min");
    out.backoff.max = values.duration("control.retry-max");
    out.backoff.seed = seed;
    out.witness = settings.witness;
    out.yield_when_idle = values.flag("paused.yield-leadership") || settings.witness;
    out.block_timeout = values.duration("control.block-timeout");
    out.transfer_at_shutdown = values.flag("shutdown.transfer-leadership");
    out.warn_active_sequencer = values.flag("control.warn-active-sequencer");
    add_protection_choices(settings, out.protection);
    out.node_limit = settings.node.timeout;
    out.confirm_limit = values.duration("raft.apply-timeout");
    out.transfer_limit = settings.raft.transfer_timeout;
    return out;
}

control::HealthSchedulerSettings health_scheduler_settings(const config::Settings& settings,
                                                           std::vector<control::CheckPlan> plans) {
    control::HealthSchedulerSettings out;
    out.round_interval = settings.health.interval;
    out.wall_tolerance = std::max<Duration>(settings.health.unsafe_interval, 1s);
    out.checks = std::move(plans);
    return out;
}

member::MembershipSettings membership_settings(const config::Settings& settings) {
    const auto is_another = [&](const config::PeerRpc& entry) { return entry.id != settings.raft.server_id; };
    return {ServerId{settings.raft.server_id},
            settings.raft.bootstrap,
            settings.raft.join == config::Join::fresh,
            std::ranges::any_of(settings.peers.rpc, is_another),
            settings.peers.poll_interval,
            settings.compat_go,
            settings.values.duration("raft.heartbeat-timeout")};
}

member::Settings member_settings(const config::Settings& settings, std::string version, std::uint64_t seed,
                                 const opstack::ChainFacts& chain, std::vector<control::CheckPlan> plans) {
    const auto policy = policy_settings(settings, seed, chain);
    return {std::move(version),
            policy,
            health_scheduler_settings(settings, std::move(plans)),
            {settings.values.flag("paused.persist"), policy.added.guards_overrides},
            membership_settings(settings),
            {ServerId{settings.raft.server_id}, settings.peers.poll_interval, settings.raft.lease_timeout,
             opstack::checks_builder(settings)},
            // Half of the time that a polling member waits, which leaves the other half for the network.
            settings.peers.poll_timeout / 2,
            settings.values.text("commit.on-sibling") == "refuse",
            settings.raft.fast_failover};
}

}  // namespace conductor::daemon
