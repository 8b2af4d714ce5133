#include "plan.hpp"

#include <array>
#include <sstream>

#include "core/raft/consensus/random.hpp"

namespace conductor::sim {

using namespace std::chrono_literals;

namespace {

struct TroubleKind {
    std::string_view name;
    unsigned one_seed_in;
};
constexpr std::array<TroubleKind, trouble_count> troubles{{
    {"loss", 3},          {"delay", 3},       {"duplicates", 4},   {"reordering", 5},  {"cuts", 2},
    {"slow_links", 6},    {"large_lost", 6},  {"resets", 4},       {"half_open", 5},   {"slow_disk", 4},
    {"stalls", 5},        {"disk_errors", 5}, {"crashes", 2},      {"crash_loops", 6}, {"lost_host", 4},
    {"pauses", 4},        {"drift", 2},       {"transfers", 3},    {"membership", 3},  {"eligibility", 5},
    {"corrupt_entry", 5}, {"wipe", 5},        {"gone", 4},         {"control", 3},     {"sick", 3},
    {"down", 3},          {"slow_node", 4},   {"late_gossip", 2},  {"real_store", 60}, {"full_disk", 6},
    {"bad_reads", 8},     {"wall_jumps", 3},  {"lies", 3},         {"overrides", 5},   {"replacing", 10},
    {"repeats", 10},      {"away", 2},        {"slow_volumes", 8}, {"distance", 8},
}};

}  // namespace

std::string_view name_of(Trouble trouble) noexcept {
    return troubles[static_cast<std::size_t>(trouble)].name;
}

std::optional<Trouble> trouble_named(std::string_view name) noexcept {
    for (std::size_t i = 0; i < trouble_count; ++i)
        if (troubles[i].name == name) return static_cast<Trouble>(i);
    return std::nullopt;
}

std::string Plan::text() const {
    std::ostringstream out;
    out << voters << '+' << spares << " members" << (raft.add_voter_at_once ? " that vote at once, " : ", ")
        << std::chrono::duration_cast<std::chrono::seconds>(span).count() << " s, a block every "
        << std::chrono::duration_cast<std::chrono::milliseconds>(block_time).count() << " ms, troubles:";
    for (std::size_t i = 0; i < trouble_count; ++i)
        if (troubles[i]) out << ' ' << name_of(static_cast<Trouble>(i));
    return out.str();
}

std::string Reduction::text() const {
    std::ostringstream out;
    out << "--span-ms " << std::chrono::duration_cast<std::chrono::milliseconds>(span).count();
    auto separator = " --without ";
    for (std::size_t i = 0; i < trouble_count; ++i) {
        if (!without[i]) continue;
        out << std::exchange(separator, ",") << name_of(static_cast<Trouble>(i));
    }
    separator = " --skip ";
    for (const auto& [trouble, number] : skipped)
        out << std::exchange(separator, ",") << name_of(trouble) << ':' << number;
    if (voters) out << " --voters " << *voters;
    if (spares) out << " --spares " << *spares;
    return out.str();
}

Plan draw_plan(std::uint64_t seed, const Reduction& reduction, Control control) {
    consensus::Random draw{seed};
    const auto below = [&](std::uint64_t limit) { return draw.next() % limit; };

    Plan plan;
    plan.seed = seed;
    constexpr std::array<unsigned, 8> sizes{3, 3, 3, 3, 5, 5, 7, 1};
    plan.voters = sizes[below(sizes.size())];
    plan.spares = static_cast<unsigned>(below(3));
    plan.span = reduction.span;
    plan.pace = draw.between(2s, 20s);
    plan.block_time = below(4) == 0 ? 200ms : draw.between(1s, 2s);
    plan.bytes_declared = below(2) == 0 ? 1 : 1 + below(4000);
    plan.announces_as_go = below(2) == 0;

    plan.raft.snapshot_interval = draw.between(5s, 40s);
    plan.raft.snapshot_threshold = 4 + below(60);
    plan.raft.trailing_logs = 2 + below(60);
    plan.raft.trailing_payloads = 1 + below(8);
    // A batch has the daemon's size limit on the wire, or one entry.
    plan.raft.max_append_bytes =
        std::min<std::uint64_t>(1000ULL << below(6), (4ULL << 20U) / plan.bytes_declared);
    plan.raft.max_append_entries = 1 + below(64);

    constexpr auto later = static_cast<std::size_t>(Trouble::replacing);
    for (std::size_t i = 0; i < later; ++i)
        if (below(troubles[i].one_seed_in) == 0) plan.troubles.set(i);
    // Real control loops double the run time, so only some seeds have them.
    const bool without_control = control == Control::sometimes && below(4) != 0;
    if (without_control) plan.drop(Trouble::control);
    plan.raft.add_voter_at_once = below(3) == 0;
    // Drawn last, so that new faults do not change the meaning of existing seeds.
    constexpr auto lasting = static_cast<std::size_t>(Trouble::slow_volumes);
    for (std::size_t i = later; i < lasting; ++i)
        if (below(troubles[i].one_seed_in) == 0) plan.troubles.set(i);
    const bool busy = below(2) == 0 && plan.announces_as_go && plan.raft.max_append_entries >= 8;
    if (below(2) == 0) plan.fast_failover = below(3) == 0 ? draw.next() : ~std::uint64_t{0};
    for (std::size_t i = lasting; i < trouble_count; ++i)
        if (below(troubles[i].one_seed_in) == 0 && plan.block_time >= 1s) plan.troubles.set(i);
    const auto flush = draw.between(100ms, 400ms);
    const auto round_trip = draw.between(100ms, 300ms);
    if (control == Control::always) plan.troubles.set(static_cast<std::size_t>(Trouble::control));
    plan.troubles &= ~reduction.without;
    if (plan.has(Trouble::slow_volumes)) plan.least_flush = flush;
    if (plan.has(Trouble::distance)) plan.least_round_trip = round_trip;
    plan.skipped = reduction.skipped;
    if (reduction.voters) plan.voters = *reduction.voters;
    if (reduction.spares) plan.spares = *reduction.spares;
    if (plan.voters < 3) plan.drop(Trouble::replacing);
    if (plan.has(Trouble::replacing))  // only the operator that removes a member may wipe it
        for (const auto other : {Trouble::membership, Trouble::wipe, Trouble::corrupt_entry}) plan.drop(other);
    // Two of these faults together could destroy all copies of a committed entry.
    if (plan.voters < 3 || plan.has(Trouble::membership)) plan.drop(Trouble::wipe);
    if (plan.voters < 3 || plan.has(Trouble::membership) || plan.has(Trouble::wipe))
        plan.drop(Trouble::corrupt_entry);
    if (plan.has(Trouble::control)) {
        plan.drop(Trouble::away);  // the absent member may have the only usable sequencer
    } else {
        for (const auto needs : {Trouble::sick, Trouble::down, Trouble::slow_node, Trouble::late_gossip,
                                 Trouble::wall_jumps, Trouble::lies, Trouble::overrides})
            plan.drop(needs);
    }
    plan.busy_as_go = busy && !plan.has(Trouble::control);  // needs a steady flow of blocks
    return plan;
}

}  // namespace conductor::sim
