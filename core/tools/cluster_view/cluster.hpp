// The reports of all members at one moment, and the questions that tools ask about them. Pure; any thread.
#pragma once

#include "core/lib/base/utf8.hpp"
#include "core/tools/cluster_view/sentences.hpp"

namespace conductor::cluster_view {

/// Why a member has no report.
enum class NoReport : std::uint8_t {
    other,  ///< also if it has one
    timed_out,
    no_route,       ///< its name is unknown, or the network reports that it cannot be reached
    no_conductor,   ///< another kind of server responds at its address
    other_id,       ///< a conductor with another id responds at its address
    other_cluster,  ///< its conductor belongs to another cluster
    secret_path,    ///< it was not asked, because the members do not tell the path of its URL
    locked,         ///< it runs, but refuses the credential, demands TLS or fails the handshake
};

/// For NoReport::secret_path.
inline constexpr const char* secret_path_remedy =
    "Run the command on a member's host without --rpc, so that it reads peers.rpc, or add --cluster FILE.";

/// After certificates have expired. `prefer` is no way out, because it refuses such a certificate too.
inline constexpr const char* expiry_remedy =
    "Install renewed certificates; the members apply them by themselves. If you have none, set tls.mode=off on "
    "every member and reload, or restart if an environment variable sets it.";

struct Member {
    std::string id{};
    std::string rpc{};      ///< URL at which it was asked, without credentials; empty: none is known
    std::string address{};  ///< its Raft address in the configuration
    bool listed{false};     ///< the configuration contains it
    bool voter{false};
    bool conductord{false};          ///< it answers `conductor_status`; op-conductor does not
    std::optional<Report> report{};  ///< empty: no usable response
    std::string error{};             ///< why there is no report, only for display
    NoReport cause{NoReport::other};
    std::string found_id{};  ///< for NoReport::other_id
    /// For NoReport::other_cluster. It is kept apart, so that nothing takes it for a fact about this cluster.
    std::optional<Report> foreign{};
    std::string unlock{};             ///< for NoReport::locked: the fix, if the querying program knows it
    bool hangs{false};                ///< for NoReport::timed_out: its host has accepted the connection
    bool certificate_expired{false};  ///< as the handshake has shown
    /// Why its RPC port cannot be asked, if its report has come through another member. `cause` has the kind.
    std::string rpc_error{};

    [[nodiscard]] bool is_witness() const { return report && report->witness; }
    [[nodiscard]] bool starting() const { return report && is_starting(*report); }
    /// Its RPC port has responded.
    [[nodiscard]] bool takes_calls() const { return report && rpc_error.empty(); }
    [[nodiscard]] bool override_is_futile() const {
        return report && report->node && report->node->override_futile;
    }
    [[nodiscard]] bool locked() const { return cause == NoReport::locked; }
    /// As its driver tells it, or else `the node`. An op-conductor's is `op-node`.
    [[nodiscard]] std::string node_name() const;
};

struct Cluster {
    std::vector<Member> members{};  ///< in the order of the configuration, then the unlisted ones
    std::uint64_t version{0};       ///< of the configuration
    std::string cluster_id{};       ///< empty: no responding member knows one

    [[nodiscard]] const Member* find(std::string_view id) const;
    /// Null if no member is locked.
    [[nodiscard]] const Member* first_locked() const;
    /// The members that report that they lead.
    [[nodiscard]] std::vector<const Member*> leaders() const;
    /// Null unless exactly one member reports that it leads.
    [[nodiscard]] const Member* leader() const;
    /// The only voter, if it does not lead because of `Report::awaited_peers`. Otherwise null.
    [[nodiscard]] const Member* waiting_sole_voter() const;
    [[nodiscard]] std::size_t voters() const;
    [[nodiscard]] std::size_t responding_voters() const;
    [[nodiscard]] std::size_t quorum() const { return voters() / 2 + 1; }
    /// The responding voters whose vote is not held. Only they can elect a leader.
    [[nodiscard]] std::size_t electors() const;
    [[nodiscard]] bool can_elect() const { return electors() >= quorum(); }
    /// The overridden member whose node is the only one that sequences, and builds blocks. Its chain is the
    /// chain, although the log lacks it. Null if there is none.
    [[nodiscard]] const Member* override_producer() const;
    /// The member's node is on another branch than the replicated chain, or than that of override_producer().
    [[nodiscard]] bool forked(const Member& member) const;
    /// Whether the member's node is on the chain of this cluster.
    [[nodiscard]] peer_status::ChainVerdict chain_verdict(const Member& member) const;
    [[nodiscard]] bool on_other_chain(const Member& member) const {
        return chain_verdict(member) == peer_status::ChainVerdict::foreign;
    }
    /// The number of blocks by which the member's node is behind the leader's. If the leader does not sequence,
    /// the newest block of the chain counts. Empty for a forked node.
    [[nodiscard]] std::optional<std::uint64_t> lag(const Member& member) const;
    /// The newest block of the member's log that may have been published.
    [[nodiscard]] std::optional<Block> published_in_log(const Member& member) const;
    /// A larger lag counts as "behind".
    [[nodiscard]] std::uint64_t tolerated_lag() const;
    [[nodiscard]] std::optional<std::int64_t> block_time_ms() const;
    /// The name that the nodes of these members share, or else `the node`. Without `ids`: of all members.
    [[nodiscard]] std::string node_name(const std::vector<std::string>& ids = {}) const;
    /// Such as `op-node`, or `op-node on seq-1; kona-node on seq-2`. Empty if no driver tells.
    [[nodiscard]] std::string nodes() const;
    /// The names that the members have for their network, with commas; empty if none has one.
    [[nodiscard]] std::string network() const;
    /// As the leader sees the member, or else as the member sees its leader. Empty for the leader.
    [[nodiscard]] RaftContact raft_contact(const Member& member) const;
};

using Groups = std::map<std::string, std::vector<std::string>>;  ///< the members' ids, by their value
using ValuesByMember = std::map<std::string, std::map<std::string, std::string>>;  ///< by id and name
/// The names whose values differ. A member without a name is left out, unless it is that of a fork: a node that
/// reports other forks has not scheduled that one, and has the empty value.
[[nodiscard]] std::map<std::string, Groups> differences(const ValuesByMember& members);
/// Such as `12s on seq-1, seq-2; not set on seq-3`.
[[nodiscard]] std::string groups_text(const Groups& groups);

/// leader, follower, nonvoter, starting, outside (not in the configuration), stranger (of another cluster),
/// locked or unreachable.
[[nodiscard]] std::string_view role_of(const Member& member);
/// Why a member has no report, as a sentence without its full stop.
[[nodiscard]] std::string silence_of(const Member& member);

/// For a member with `rpc_error`.
[[nodiscard]] std::string closed_port_of(const Member& member);

/// A node that has not found its head yet reports a hash of zeros, or none.
[[nodiscard]] bool names_a_block(std::string_view hash);

/// `2026-01-31 23:59:59.123`, in UTC.
[[nodiscard]] std::string utc_text(std::int64_t unix_ms);

/// Quotes an id or address if necessary, because operators paste the suggested commands into a shell.
[[nodiscard]] std::string shell_word(const std::string& word);
/// `conductorctl WORDS ID`, with the id quoted.
[[nodiscard]] std::string command_for(const std::string& words, const std::string& id);
using text::printable;

}  // namespace conductor::cluster_view
