// The outside events of one seed of the twins (tests/sim/README.md#twins). They depend on the seed alone, and
// not on the luck of a run or on what a conductor does.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "conditions.hpp"
#include "twin_procedures.hpp"

namespace conductor::sim::hosts {

/// Which hosts a background reaches. The first host leads at the beginning.
enum class Spread : std::uint8_t {
    all,
    first_host,
    other_hosts,
    second_host,
    with_the_sequencer,
    host_by_host
};

/// A condition that the chain lives with.
struct Backdrop {
    enum class Kind : std::uint8_t {
        slow_port,
        failing_port,
        hanging_port,
        heavy_blocks,
        pauses,
        no_peers,
        late_gossip,
        distance,
        flapping_gate,
        common_gate,
    };
    Kind kind{};
    Spread spread{};
    bool of_engine{false};  ///< otherwise it is the port of the consensus node
    Duration delay{};       ///< of a slow port
    Duration from{};
    Duration until{std::chrono::hours{1}};
    /// For `heavy_blocks`: in a third of the seeds, their import is slow instead of their building.
    [[nodiscard]] bool slows_imports() const { return from.count() % 3 == 0; }
    [[nodiscard]] bool is_of_port() const { return kind <= Kind::hanging_port; }
};

struct Blow {
    enum class Kind : std::uint8_t {
        conductor_killed,
        conductor_frozen,
        conductor_restarted,
        node_killed,
        node_frozen,
        engine_killed,
        engine_frozen,
        host_killed,
        builds_nothing,
        peers_lost,
        transfer,
        node_stalls,
        engine_stalls,
        slow_block,
        conductor_stalls,
        refused_transfers,  ///< a script asks once a second for a target that is no member
        engine_restarts,    ///< under its node, and it may lose up to two blocks
        slow_import,        ///< of the next block that it builds
        dies_after_commit,
        signer_down,  ///< its gate fails, and no user gets its blocks
        procedure,    ///< a script for op-conductor moves the sequencer
    };
    Kind kind{};
    bool on_leader{true};  ///< otherwise on a standby
    Duration at{};
    Duration lasts{};                   ///< only if it passes()
    std::optional<std::size_t> host{};  ///< if set, the fault strikes this host, in any role
    Procedure procedure{};
    [[nodiscard]] bool passes() const { return kind >= Kind::node_stalls && kind <= Kind::slow_import; }
};

struct Script {
    NodeKind node{};
    Duration slot_time{};
    std::vector<Backdrop> backgrounds{};
    Conditions conditions{};
    std::vector<Blow> faults{};  ///< in the order of time
    unsigned events{0};          ///< with those that were left out
};

/// `skipped` has the numbers of the events to leave out. A `plain` script has no standing conditions, and no
/// fault from `engine_restarts` on. Tests name such seeds, so their scripts must not change.
[[nodiscard]] Script draw_script(std::uint64_t seed, const std::set<unsigned>& skipped, bool plain);
[[nodiscard]] std::string to_text(const Blow& fault);
[[nodiscard]] std::string to_text(const Script& script);

}  // namespace conductor::sim::hosts
