// Every kind of problem that `status` can show. Merging (causes.hpp) and posting (problem_feed.hpp) go by this
// table, and never by a problem's text. Pure; any thread.
//
// To add a problem, give it a row, raise it in a part of the diagnosis (diagnosis_parts.hpp), and
// list it in docs/troubleshooting.md#problems. tests/unit/cluster_view/catalogue_test.cpp demands all of that.
// Its name becomes a label of the gauges `op_conductor_problem` and `op_conductor_alarm`.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace conductor::cluster_view {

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

// Each kind is declared here, and only here. The columns are the fields of ProblemKind.
// clang-format off
#define CONDUCTOR_PROBLEMS(ROW) \
    /* ---- leadership */ \
    ROW(no_response,           "no_response",           critical, member, none,     nothing) \
    ROW(no_cluster,            "no_cluster",            critical, member, none,     nothing) \
    ROW(no_quorum,             "no_quorum",             critical, member, none,     nothing) \
    ROW(locked_out,            "locked_out",            critical, member, none,     nothing) \
    ROW(vote_held,             "vote_held",             critical, member, none,     nothing) \
    ROW(founder_displaced,     "founder_displaced",     critical, member, none,     nothing) \
    ROW(sole_voter_waits,      "sole_voter_waits",      critical, member, none,     nothing) \
    ROW(majority_moved,        "majority_moved",        critical, member, none,     nothing) \
    ROW(two_leaders,           "two_leaders",           critical, member, none,     nothing) \
    /* ---- the chain */ \
    ROW(no_leader,             "no_leader",             critical, halt,   none,     nothing) \
    ROW(no_sequencer,          "no_sequencer",          critical, halt,   none,     nothing) \
    ROW(chain_stalled,         "chain_stalled",         critical, halt,   none,     nothing) \
    ROW(two_sequencers,        "two_sequencers",        critical, member, none,     nothing) \
    ROW(follower_sequences,    "follower_sequences",    critical, member, none,     nothing) \
    ROW(unknown_layout,        "unknown_layout",        critical, member, none,     nothing) \
    ROW(wrong_hash,            "wrong_hash",            critical, member, none,     nothing) \
    ROW(head_lost,             "head_lost",             critical, member, none,     nothing) \
    ROW(other_sequencer,       "other_sequencer",       critical, member, none,     nothing) \
    ROW(override_held,         "override_held",         both,     member, none,     nothing) \
    ROW(unstored_blocks,       "unstored_blocks",       critical, member, none,     nothing) \
    ROW(blocks_unpublished,    "blocks_unpublished",    critical, member, none,     nothing) \
    ROW(forks_differ,          "forks_differ",          both,     member, none,     nothing) \
    ROW(leader_flaps,          "leader_flaps",          warning,  member, none,     nothing) \
    ROW(leader_paused,         "leader_paused",         both,     member, none,     nothing) \
    ROW(all_paused,            "all_paused",            both,     member, none,     nothing) \
    ROW(stranger,              "stranger",              both,     member, none,     nothing) \
    /* ---- links */ \
    ROW(certificate_expired,   "certificate_expired",   both,     member, none,     links) \
    ROW(certificate_expiring,  "certificate_expiring",  both,     member, none,     nothing) \
    ROW(wrong_address,         "wrong_address",         both,     member, none,     links) \
    ROW(unreachable,           "unreachable",           warning,  member, link,     own_links) \
    ROW(no_address,            "no_address",            warning,  member, link,     own_links) \
    ROW(locked,                "locked",                warning,  member, link,     own_links) \
    ROW(leader_unreachable,    "leader_unreachable",    warning,  member, link,     own_links) \
    ROW(not_ready,             "not_ready",             warning,  member, link,     own_links) \
    /* `not_ready`, while its node does not respond */ \
    ROW(awaits_node,           "not_ready",             warning,  health, link,     own_links) \
    ROW(cut_off,               "cut_off",               warning,  member, link,     own_links) \
    ROW(log_behind,            "log_behind",            warning,  member, link,     own_links) \
    ROW(peer_unreachable,      "peer_unreachable",      warning,  member, link,     way_back) \
    ROW(peer_unknown,          "peer_unknown",          warning,  member, link,     way_back) \
    /* ---- nodes */ \
    ROW(forked,                "forked",                both,     member, obstacle, own_lag) \
    ROW(offers_rival,          "offers_rival",          both,     member, obstacle, own_lag) \
    ROW(node_stuck,            "node_stuck",            both,     member, obstacle, own_lag) \
    ROW(paused,                "paused",                warning,  member, obstacle, own_lag) \
    ROW(overridden,            "overridden",            warning,  member, obstacle, own_lag) \
    ROW(wrong_chain,           "wrong_chain",           warning,  member, none,     own_lag) \
    ROW(stray_caller,          "stray_caller",          warning,  member, none,     nothing) \
    ROW(chains_differ,         "chains_differ",         warning,  member, none,     nothing) \
    ROW(shared_node,           "shared_node",           warning,  member, none,     nothing) \
    ROW(unhealthy,             "unhealthy",             warning,  health, gates,    own_lag) \
    ROW(node_silent,           "node_silent",           warning,  health, none,     own_lag) \
    /* `unhealthy`, but only by the age of the head */ \
    ROW(stalled,               "unhealthy",             warning,  health, lag,      own_lag) \
    ROW(check_pending,         "check_pending",         warning,  member, lag,      nothing) \
    ROW(behind,                "behind",                warning,  member, lag,      own_lag) \
    ROW(gossip_missing,        "gossip_missing",        warning,  member, lag,      own_lag) \
    /* ---- plugins */ \
    ROW(plugin_crashed,        "plugin_crashed",        warning,  member, crash,    own_plugins) \
    ROW(plugin_missing,        "plugin_missing",        warning,  member, none,     nothing) \
    ROW(plugin_changed,        "plugin_changed",        warning,  member, none,     nothing) \
    ROW(observer_failing,      "observer_failing",      warning,  member, none,     nothing) \
    ROW(advice_failing,        "advice_failing",        warning,  member, none,     nothing) \
    /* ---- membership and settings */ \
    ROW(foreign_leader,        "foreign_leader",        warning,  member, none,     nothing) \
    ROW(other_configuration,   "other_configuration",   warning,  member, none,     nothing) \
    ROW(not_a_member,          "not_a_member",          warning,  member, none,     nothing) \
    ROW(limit_exhausted,       "limit_exhausted",       warning,  member, none,     nothing) \
    ROW(disk_slow,             "disk_slow",             warning,  member, none,     nothing) \
    ROW(disk_full,             "disk_full",             warning,  member, none,     nothing) \
    ROW(clock_skew,            "clock_skew",            warning,  member, none,     nothing) \
    ROW(reload_refused,        "reload_refused",        warning,  member, none,     nothing) \
    ROW(restart_pending,       "restart_pending",       warning,  member, none,     nothing) \
    ROW(new_fields_missing,    "new_fields_missing",    warning,  member, none,     nothing) \
    ROW(no_reserve,            "no_reserve",            warning,  member, none,     nothing) \
    ROW(relay_without_builder, "relay_without_builder", warning,  member, none,     nothing) \
    ROW(no_builder,            "no_builder",            warning,  member, none,     nothing) \
    ROW(cluster_file_outdated, "cluster_file_outdated", warning,  member, none,     nothing)
// clang-format on

#define CONDUCTOR_AS_CODE(code, ...) code,
enum class Code : std::uint8_t { CONDUCTOR_PROBLEMS(CONDUCTOR_AS_CODE) };
#undef CONDUCTOR_AS_CODE

struct ProblemKind {
    Code code;
    std::string_view name;  ///< stable, for programs
    Severities severities;
    Same same;
    Effect effect;
    Explains explains;

    [[nodiscard]] constexpr bool allows(bool critical) const {
        return severities != (critical ? Severities::warning : Severities::critical);
    }
};

#define CONDUCTOR_AS_KIND(code, name, severities, same, effect, explains) \
    {Code::code, name, Severities::severities, Same::same, Effect::effect, Explains::explains},
inline constexpr auto catalogue = std::to_array<ProblemKind>({CONDUCTOR_PROBLEMS(CONDUCTOR_AS_KIND)});
#undef CONDUCTOR_AS_KIND
#undef CONDUCTOR_PROBLEMS

[[nodiscard]] constexpr const ProblemKind& kind_of(Code code) {
    return catalogue.at(static_cast<std::size_t>(code));
}

[[nodiscard]] constexpr std::string_view name_of(Code code) {
    return kind_of(code).name;
}

}  // namespace conductor::cluster_view
