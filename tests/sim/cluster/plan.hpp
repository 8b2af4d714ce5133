// The meaning of a seed: cluster size, settings, and the kinds and rate of faults (Trouble). Each seed draws
// only some kinds, or rare combinations would never occur.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/raft/consensus/raft.hpp"

namespace conductor::sim {

enum class Trouble : std::uint8_t {
    loss,         ///< TCP retransmits a message, so it is late; sometimes its connection breaks
    delay,        ///< up to seconds
    duplicates,   ///< a request arrives twice
    reordering,   ///< within one connection
    cuts,         ///< of all links of a member, or one way between two
    slow_links,   ///< a block takes longer than an election timeout
    large_lost,   ///< small frames pass, large ones do not
    resets,       ///< connections break with requests in flight
    half_open,    ///< a connection silently stops carrying data
    slow_disk,    ///< flushes of up to half a second
    stalls,       ///< a flush takes up to a minute
    disk_errors,  ///< a flush fails; the process ends and is started again
    crashes,      ///< of a process, restarted at once or later
    crash_loops,  ///< several crashes in a row, soon after each start
    lost_host,    ///< a crash without connection resets
    pauses,       ///< a process is frozen for a while
    drift,        ///< clocks run at different rates
    transfers,
    membership,     ///< operators add, demote and remove members
    eligibility,    ///< operators pause and resume
    corrupt_entry,  ///< an entry turns unreadable while its member is down
    wipe,           ///< once, a member comes back empty under its old name
    gone,           ///< members learn that the leader's host refuses connections
    control,        ///< each host runs the real control loop; the four below need it
    sick,           ///< a sequencer is unhealthy for a while
    down,           ///< a sequencer is restarted, and is idle then
    slow_node,      ///< a sequencer answers late, some calls after their deadline
    late_gossip,    ///< other sequencers get blocks late, or not before they are posted
    real_store,     ///< every member keeps its log in the real store, on a simulated disk
    full_disk,      ///< for a while every write fails and ends the process, also after a restart
    bad_reads,      ///< for a while nothing on a disk can be opened
    wall_jumps,     ///< the wall clock of a host jumps by up to 10 s either way; needs control
    lies,           ///< a member's RPC is silent, stale or wrong; needs control
    overrides,      ///< operators override a member's leadership for a while; needs control
    replacing,      ///< one member bootstraps the cluster; members are added, removed, wiped and added again
    repeats,        ///< a sequencer repeats its last commit before the new leader is confirmed
    away,           ///< a majority must recover alone first; not with control
    slow_volumes,   ///< every flush of every member takes 100 to 400 ms, also in the calm
    distance,       ///< every round trip takes 100 to 300 ms, also in the calm
    count
};
inline constexpr std::size_t trouble_count = static_cast<std::size_t>(Trouble::count);

[[nodiscard]] std::string_view name_of(Trouble trouble) noexcept;
[[nodiscard]] std::optional<Trouble> trouble_named(std::string_view name) noexcept;

/// One fault: its kind, and its number within that kind.
using Event = std::pair<Trouble, std::uint64_t>;

/// The parts that are removed from a seed's plan. The rest is unchanged.
struct Reduction {
    Duration span{std::chrono::seconds{300}};  ///< of the phase with troubles
    std::bitset<trouble_count> without;
    std::set<Event> skipped;
    std::optional<unsigned> voters;
    std::optional<unsigned> spares;
    /// As command line options.
    [[nodiscard]] std::string text() const;
};

struct Plan {
    std::uint64_t seed{0};
    unsigned voters{3};
    unsigned spares{0};  ///< empty members that are not added yet
    Duration span{};     ///< of the phase with troubles; a calm phase follows
    Duration pace{};     ///< the approximate time between two troubles of one kind
    Duration block_time{};
    Duration least_flush{};           ///< on every member
    Duration least_round_trip{};      ///< between any two members
    bool announces_as_go{false};      ///< the commit index is not capped at the end of an append
    bool busy_as_go{false};           ///< only appends with entries announce a commit index
    std::uint64_t fast_failover{0};   ///< one bit for each member that knows all others as conductord
    std::uint64_t bytes_declared{1};  ///< simulated size of one payload byte
    consensus::Settings raft;         ///< without self and seed
    std::bitset<trouble_count> troubles;
    std::set<Event> skipped;

    [[nodiscard]] bool has(Trouble trouble) const { return troubles[static_cast<std::size_t>(trouble)]; }
    void drop(Trouble trouble) { troubles.reset(static_cast<std::size_t>(trouble)); }
    [[nodiscard]] std::string text() const;
};

enum class Control : std::uint8_t { sometimes, often, always };
/// `control`: how many seeds run the real control loops: one of twelve, of three, or each.
[[nodiscard]] Plan draw_plan(std::uint64_t seed, const Reduction& reduction,
                             Control control = Control::sometimes);

}  // namespace conductor::sim
