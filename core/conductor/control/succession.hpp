// Decides whether a leader hands over, and to whom (docs/design/control-loop.md#choosing-the-leader). A leader
// produces until a better member is ready. If no block comes, the members take turns. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/control/block_watch.hpp"
#include "core/conductor/peer_status/ranking.hpp"

namespace conductor::control {

/// Groups of members that are equally good, the best group first.
using Successors = std::vector<std::vector<ServerId>>;

/// A member that answers this leader in Raft.
struct Contact {
    ServerId id;
    bool log_lags{false};
};
void mark_contacts(peer_status::View& peers, const std::vector<Contact>& contacts);

enum class Motive : std::uint8_t {
    none,
    unable,       ///< its node cannot continue the chain
    overdue,      ///< its turn has ended without a block
    out_of_turn,  ///< the last leader could not reach the member that is due
    gossip,       ///< its blocks reach no other node
    slow,         ///< its blocks fall ever further behind the clock
    outranked,    ///< a ready member passes the checks that it fails, or has the blocks that it lacks
    overruled,    ///< enough other nodes have followed L1, and its own has not
    planned,      ///< it produces, and another member has been better for a while
};

struct Verdict {
    Motive motive{Motive::none};
    Successors successors{};
    Overdue overdue{Overdue::nothing};  ///< with the motives `gossip` and `slow`
    bool awaits_certificate{false};     ///< a member would be better if it had passed its certificates anew
    bool awaits_turn{false};            ///< the next reports may show that its turn comes too early
};

struct SuccessionRules {
    /// 3 health check intervals, because the members notice a common fault up to a check and a poll apart.
    Duration settle{std::chrono::seconds{3}};
    Duration priority_wait{std::chrono::seconds{30}};
    /// Between two tries of one successor.
    Duration pace{std::chrono::seconds{10}};
};

struct LeaderFacts {
    const peer_status::View& peers;
    peer_status::Rank own;
    Overdue overdue{Overdue::nothing};
    bool tries_unknown{false};       ///< a member of unknown state may be better than this one
    std::vector<ServerId> failed{};  ///< a transfer to these has just been in vain
    bool lacks_builder{false};       ///< and has no other fault
    Successors followers_of_l1{};
    bool has_produced{true};                 ///< in this term
    std::optional<Instant> dead_since{};     ///< its node has been silent since then, and no block comes
    std::optional<Instant> suspected_at{};   ///< since then it counts as dead, although it may be at work
    std::optional<Instant> failing_since{};  ///< of its checks
    std::optional<Instant> won_at{};         ///< set if no leader has chosen it, so that chance has
    Term gossip_lost_in{};                   ///< when it first gave up in this round; zero outside of one
    std::optional<Head> unimported{};        ///< its engine hangs in the import of this block
    bool fails_by_certificate{false};        ///< and has no other fault
    std::set<ServerId> had_turn{};           ///< the others that have led in this round of lost gossip
    Turns turns{};
    Term term{};  ///< zero if this leader takes every turn that it gets
    Instant elected_at{};
    std::set<std::string> failing_gates{};    ///< as HealthStatus::failing
    std::optional<Instant> gate_failed_at{};  ///< as HealthStatus::failed_at
    std::optional<Instant> heard_at{};        ///< when its node last got a block by gossip
};

/// The members that could take over from a leader that produces nothing. `least` is what their nodes must
/// offer.
[[nodiscard]] Successors best_members(const peer_status::View& peers, peer_status::Continuation least);

/// Why the best of the `successors` comes before all other members, such as `seq-3 is paused`. For the history.
[[nodiscard]] std::string merit_of_best(const peer_status::View& peers, const Successors& successors);

/// The members that, as leader, would make the log follow L1.
[[nodiscard]] Successors followers_of_l1(const peer_status::View& peers, const Head& replicated, OwnNode own);

/// The number of other members that would get a turn if no block came.
[[nodiscard]] std::size_t members_with_turns(const peer_status::View& peers);

/// For peer_status::Status::successors.
[[nodiscard]] std::vector<ServerId> known_successors(const peer_status::View& peers);

class Succession {
public:
    explicit Succession(SuccessionRules rules) : rules_{rules} {}

    /// Call it after every event while this member leads. Each round of polls is one.
    [[nodiscard]] Verdict decide(Instant now, const LeaderFacts& facts);
    /// The members that are better wait anew.
    void reset() { *this = Succession{rules_}; }
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    [[nodiscard]] Verdict while_producing(Instant now, const LeaderFacts& facts);

    SuccessionRules rules_;
    std::map<ServerId, Instant> better_since_;
    std::optional<Instant> overruled_since_;
};

}  // namespace conductor::control
