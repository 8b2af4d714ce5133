// Every kind of problem that `status` can show. Merging (causes.hpp) and posting (problem_feed.hpp) go by this
// table, and never by a problem's text. Pure; any thread.
//
// To add a problem, give it a Code and a row, raise it in a part of the diagnosis (diagnosis_parts.hpp), and
// list it in docs/troubleshooting.md#problems. tests/unit/cluster_view/catalogue_test.cpp demands all of that.
// Its name becomes a label of the gauge `op_conductor_problem`.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace conductor::cluster_view {

/// In the order of the table.
enum class Code : std::uint8_t {
    no_response,
    no_cluster,
    no_quorum,
    locked_out,
    vote_held,
    founder_displaced,
    sole_voter_waits,
    majority_moved,
    two_leaders,
    no_leader,
    no_sequencer,
    chain_stalled,
    two_sequencers,
    follower_sequences,
    unknown_layout,
    wrong_hash,
    head_lost,
    other_sequencer,
    override_held,
    unstored_blocks,
    blocks_unpublished,
    forks_differ,
    leader_flaps,
    leader_paused,
    all_paused,
    stranger,
    certificate_expired,
    certificate_expiring,
    wrong_address,
    unreachable,
    no_address,
    locked,
    leader_unreachable,
    not_ready,
    awaits_node,  ///< `not_ready`, while its node does not respond
    cut_off,
    log_behind,
    peer_unreachable,
    peer_unknown,
    forked,
    offers_rival,
    node_stuck,
    paused,
    overridden,
    wrong_chain,
    chains_differ,
    shared_node,
    unhealthy,
    node_silent,
    stalled,  ///< `unhealthy`, but only by the age of the head
    check_pending,
    behind,
    gossip_missing,
    plugin_crashed,
    plugin_missing,
    plugin_changed,
    observer_failing,
    advice_failing,
    foreign_leader,
    other_configuration,
    not_a_member,
    limit_exhausted,
    disk_slow,
    disk_full,
    clock_skew,
    reload_refused,
    restart_pending,
    new_fields_missing,
    no_reserve,
    relay_without_builder,
    no_builder,
    cluster_file_outdated,
};

enum class Severities : std::uint8_t { warning, critical, both };

/// What makes the problems of two moments the same one.
enum class Same : std::uint8_t {
    member,  ///< code, member and subject
    health,  ///< the member alone, because a node that hangs is silent first, and unhealthy later
    halt,    ///< always, because the members take turns while the chain stands
};

/// What a warning can be an effect of. A critical problem is never an effect, so that it is always told.
enum class Effect : std::uint8_t {
    none,
    lag,       ///< of any critical problem, and of whatever keeps blocks from its node
    link,      ///< of a critical problem that names its member, and of another broken link
    obstacle,  ///< of a critical problem that names its member
    gates,     ///< of a crashed plugin, if no other gate fails
    crash,     ///< of the crash of another instance in the same process
};

/// The effects that a problem has, apart from those of every critical one.
enum class Explains : std::uint8_t {
    nothing,
    own_lag,      ///< `lag` of its member
    own_links,    ///< `link` and `lag` of its member
    own_plugins,  ///< `gates` and `crash` of its member
    way_back,     ///< `link` from its subject to its member
    links,        ///< `link` from or to the members that it names
};

struct ProblemKind {
    Code code;
    std::string_view name;  ///< stable, for programs
    Severities severities;
    Same same{Same::member};
    Effect effect{Effect::none};
    Explains explains{Explains::nothing};

    [[nodiscard]] constexpr bool allows(bool critical) const {
        return severities != (critical ? Severities::warning : Severities::critical);
    }
};

inline constexpr auto catalogue = std::to_array<ProblemKind>({
    // ---- leadership
    {Code::no_response, "no_response", Severities::critical},
    {Code::no_cluster, "no_cluster", Severities::critical},
    {Code::no_quorum, "no_quorum", Severities::critical},
    {Code::locked_out, "locked_out", Severities::critical},
    {Code::vote_held, "vote_held", Severities::critical},
    {Code::founder_displaced, "founder_displaced", Severities::critical},
    {Code::sole_voter_waits, "sole_voter_waits", Severities::critical},
    {Code::majority_moved, "majority_moved", Severities::critical},
    {Code::two_leaders, "two_leaders", Severities::critical},
    // ---- the chain
    {Code::no_leader, "no_leader", Severities::critical, Same::halt},
    {Code::no_sequencer, "no_sequencer", Severities::critical, Same::halt},
    {Code::chain_stalled, "chain_stalled", Severities::critical, Same::halt},
    {Code::two_sequencers, "two_sequencers", Severities::critical},
    {Code::follower_sequences, "follower_sequences", Severities::critical},
    {Code::unknown_layout, "unknown_layout", Severities::critical},
    {Code::wrong_hash, "wrong_hash", Severities::critical},
    {Code::head_lost, "head_lost", Severities::critical},
    {Code::other_sequencer, "other_sequencer", Severities::critical},
    {Code::override_held, "override_held", Severities::critical},
    {Code::unstored_blocks, "unstored_blocks", Severities::critical},
    {Code::blocks_unpublished, "blocks_unpublished", Severities::critical},
    {Code::forks_differ, "forks_differ", Severities::both},
    {Code::leader_flaps, "leader_flaps", Severities::warning},
    {Code::leader_paused, "leader_paused", Severities::both},
    {Code::all_paused, "all_paused", Severities::both},
    {Code::stranger, "stranger", Severities::both},
    // ---- links
    {Code::certificate_expired, "certificate_expired", Severities::both, Same::member, Effect::none,
     Explains::links},
    {Code::certificate_expiring, "certificate_expiring", Severities::warning},
    {Code::wrong_address, "wrong_address", Severities::both, Same::member, Effect::none, Explains::links},
    {Code::unreachable, "unreachable", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::no_address, "no_address", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::locked, "locked", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::leader_unreachable, "leader_unreachable", Severities::warning, Same::member, Effect::link,
     Explains::own_links},
    {Code::not_ready, "not_ready", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::awaits_node, "not_ready", Severities::warning, Same::health, Effect::link, Explains::own_links},
    {Code::cut_off, "cut_off", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::log_behind, "log_behind", Severities::warning, Same::member, Effect::link, Explains::own_links},
    {Code::peer_unreachable, "peer_unreachable", Severities::warning, Same::member, Effect::link,
     Explains::way_back},
    {Code::peer_unknown, "peer_unknown", Severities::warning, Same::member, Effect::link, Explains::way_back},
    // ---- nodes
    {Code::forked, "forked", Severities::both, Same::member, Effect::obstacle, Explains::own_lag},
    {Code::offers_rival, "offers_rival", Severities::both, Same::member, Effect::obstacle, Explains::own_lag},
    {Code::node_stuck, "node_stuck", Severities::both, Same::member, Effect::obstacle, Explains::own_lag},
    {Code::paused, "paused", Severities::warning, Same::member, Effect::obstacle, Explains::own_lag},
    {Code::overridden, "overridden", Severities::warning, Same::member, Effect::obstacle, Explains::own_lag},
    {Code::wrong_chain, "wrong_chain", Severities::warning, Same::member, Effect::none, Explains::own_lag},
    {Code::chains_differ, "chains_differ", Severities::warning},
    {Code::shared_node, "shared_node", Severities::warning},
    {Code::unhealthy, "unhealthy", Severities::warning, Same::health, Effect::gates, Explains::own_lag},
    {Code::node_silent, "node_silent", Severities::warning, Same::health, Effect::none, Explains::own_lag},
    {Code::stalled, "unhealthy", Severities::warning, Same::health, Effect::lag, Explains::own_lag},
    {Code::check_pending, "check_pending", Severities::warning, Same::member, Effect::lag},
    {Code::behind, "behind", Severities::warning, Same::member, Effect::lag, Explains::own_lag},
    {Code::gossip_missing, "gossip_missing", Severities::warning, Same::member, Effect::lag, Explains::own_lag},
    // ---- plugins
    {Code::plugin_crashed, "plugin_crashed", Severities::warning, Same::member, Effect::crash,
     Explains::own_plugins},
    {Code::plugin_missing, "plugin_missing", Severities::warning},
    {Code::plugin_changed, "plugin_changed", Severities::warning},
    {Code::observer_failing, "observer_failing", Severities::warning},
    {Code::advice_failing, "advice_failing", Severities::warning},
    // ---- membership and settings
    {Code::foreign_leader, "foreign_leader", Severities::warning},
    {Code::other_configuration, "other_configuration", Severities::warning},
    {Code::not_a_member, "not_a_member", Severities::warning},
    {Code::limit_exhausted, "limit_exhausted", Severities::warning},
    {Code::disk_slow, "disk_slow", Severities::warning},
    {Code::disk_full, "disk_full", Severities::warning},
    {Code::clock_skew, "clock_skew", Severities::warning},
    {Code::reload_refused, "reload_refused", Severities::warning},
    {Code::restart_pending, "restart_pending", Severities::warning},
    {Code::new_fields_missing, "new_fields_missing", Severities::warning},
    {Code::no_reserve, "no_reserve", Severities::warning},
    {Code::relay_without_builder, "relay_without_builder", Severities::warning},
    {Code::no_builder, "no_builder", Severities::warning},
    {Code::cluster_file_outdated, "cluster_file_outdated", Severities::warning},
});

[[nodiscard]] constexpr const ProblemKind& kind_of(Code code) {
    return catalogue.at(static_cast<std::size_t>(code));
}

[[nodiscard]] constexpr std::string_view name_of(Code code) {
    return kind_of(code).name;
}

}  // namespace conductor::cluster_view
