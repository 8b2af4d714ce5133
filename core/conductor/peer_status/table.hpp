// The last response of each other conductor, with its age
// (docs/design/control-loop.md#status-of-the-other-members). The poller fills the table; the control loop and
// the transfer strategies read views of it. A fact is unknown if the member has never responded, cannot report
// it, or has been silent for two poll intervals. No reader may treat unknown as consent. An override
// outlasts the silence (docs/design/overrides.md#overrides-of-other-members). Pure; core thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/peer_status/chain_verdict.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::peer_status {

enum class Health : std::uint8_t {
    unknown,
    healthy,
    degraded,  ///< can lead, but without its builder
    stalled,   ///< can lead; its head is old, but equals the replicated head
    unhealthy,
};
/// The value in `conductor_peerStatus`; empty for unknown, which is `null` there.
[[nodiscard]] std::string_view to_text(Health health) noexcept;
/// Returns `unknown` for any other text.
[[nodiscard]] Health health_of(std::string_view text) noexcept;

enum class Tristate : std::uint8_t { unknown, no, yes };
[[nodiscard]] constexpr Tristate tristate(bool value) noexcept {
    return value ? Tristate::yes : Tristate::no;
}

/// Whether a member's node could continue the replicated chain now. A later value is better.
enum class Continuation : std::uint8_t {
    cannot,   ///< it does not respond, is on another branch, or does not take the blocks that it lacks
    behind,   ///< it would first have to import blocks
    unknown,  ///< the member does not tell
    ready,
};
/// The value in `conductor_peerStatus`; empty for unknown.
[[nodiscard]] std::string_view to_text(Continuation continuation) noexcept;
[[nodiscard]] Continuation continuation_of(std::string_view text) noexcept;

enum class Protocol : std::uint8_t { unknown, go, conductord };

/// The age that a member reports for what has never happened, where no age would mean that it cannot tell.
/// It is also the greatest age that a member reports, because 0.14 ignores one of more than 49 days.
inline constexpr Duration long_ago = std::chrono::days{30};

/// Identifies a block.
struct Head {
    BlockNumber number;
    BlockHash hash;
    friend bool operator==(const Head&, const Head&) = default;
};

/// What a member knows of another member's latest override. Of two such entries the greater one is newer.
struct SeenOverride {
    ServerId id;
    std::uint64_t since_ms{0};  ///< its beginning on that member's clock; 0 if the member does not tell
    std::uint64_t changes{0};   ///< odd while it is held; it also grows when `unstored_head` is dropped
    std::optional<Head> unstored_head{};  ///< the highest head of its node, until the log has passed that
    bool forked{false};                   ///< that head was on another branch than the log
    [[nodiscard]] bool held() const { return changes % 2 == 1; }
    friend bool operator==(const SeenOverride&, const SeenOverride&) = default;
};

/// The result of one poll. Facts that the member does not report stay unknown.
/// A member that does not tell a fact, such as op-conductor, has its default.
struct Status {
    ServerId id;  ///< as the member reports it; empty for an op-conductor
    Protocol protocol{Protocol::unknown};
    std::string version;
    std::optional<Duration> lease_timeout;
    Health health{Health::unknown};
    Tristate paused{Tristate::unknown};
    Tristate overridden{Tristate::unknown};
    Tristate active{Tristate::unknown};
    Tristate ready{Tristate::unknown};
    std::optional<Head> head;  ///< of its execution layer
    std::uint64_t override_since_ms{0};
    std::vector<SeenOverride> seen_overrides{};
    // Its own judgement of its node against its log.
    Tristate forked{Tristate::unknown};        ///< neither head descends from the other
    std::optional<Head> contains{};            ///< its replicated head, if `head` is that or descends from it
    Tristate offers_rival{Tristate::unknown};  ///< the node keeps committing blocks that contradict the log
    Tristate unstored{Tristate::unknown};      ///< the node may have published blocks under an override
    std::string cluster_id{};                  ///< empty if it has no data, or knows no id
    bool founding{false};                      ///< it is about to create a cluster, or has done so
    bool gave_up{false};  ///< it has lately led without producing, or without reaching the other nodes
    bool witness{false};  ///< it has no node
    Tristate builder{Tristate::unknown};  ///< a gate checks its builder
    std::optional<Head> left{};  ///< its replicated head, if the chain's protocol has made the node drop that
    bool follows_reorganisations{false};  ///< it would report `left`
    bool receives_blocks{false};          ///< its stopped node is getting blocks that its log lacks
    bool drops_head{false};               ///< its node drops the replicated head whenever it builds on it
    Continuation continuation{Continuation::unknown};
    std::uint64_t priority{0};
    Term gave_up_in{};  ///< zero unless `gave_up`
    /// For how long its node has had new blocks only from its log. Empty while gossip delivers them.
    std::optional<Duration> gossip_missing{};
    std::vector<ServerId> successors{};  ///< the other members that could take over from it, as far as it knows
    /// With `left`: the first stored block that the node has dropped. The hash is zero if the log ends there,
    /// so that the first one may be lower.
    std::optional<Head> first_left{};
    /// The age of the last question that both programs of its node have answered.
    std::optional<Duration> node_seen{};
    /// For so long its `priority` moves no leader, because it has failed as one.
    std::optional<Duration> relapse_wait{};
    std::string
        rpc_address{};  ///< `host:port` at which its RPC server listens; only in a report by the Raft port
    std::optional<Head> genesis{};          ///< block 0 of its node
    bool abandoned{false};                  ///< its node is on a branch that a reset has given up
    bool guards_commits{false};             ///< a refused commit harms its node
    bool drained{false};                    ///< an operator may stop it
    std::string peer_id{};                  ///< of its node, in the nodes' gossip network
    std::optional<std::int64_t> unix_ms{};  ///< its wall clock
    ChainIdentity chain{};                  ///< of its node
    /// So long ago, or later, each of its gates that tests a client certificate has passed. Empty without one.
    std::optional<Duration> certificates_passed{};
    std::set<std::string> failing_gates{};  ///< an old head and a missing builder do not count
    std::optional<Duration> failing{};      ///< since the last of those began to fail
    std::optional<Duration> unheard{};      ///< since its node last got a block by gossip, if it can tell
    Tristate has_peers{Tristate::unknown};  ///< its node, in the gossip network, after the newest failure
    bool chain_proven{false};               ///< that node has had the log's head while it named `chain`
    Term gossip_lost_in{};  ///< when it first gave up in a round of lost gossip; zero outside of one
    // The order of the turns (control/turns.hpp).
    std::map<ServerId, Term> turns{};  ///< the last turn of each member, as far as it knows
    std::uint64_t turns_after{0};      ///< with `turns`: the number of its replicated head
    Term passed_on_in{};               ///< the last term since then in which it has passed its turn on
    friend bool operator==(const Status&, const Status&) = default;
};

/// How a member's RPC is found.
enum class Reach : std::uint8_t {
    none,        ///< it has no address, so only its Raft port is asked
    guessed,     ///< told by the member, or derived from its Raft address
    configured,  ///< named in `peers.rpc`
};

struct Member {
    ServerId id;
    bool voter{true};
    Reach reach{Reach::configured};
    friend bool operator==(const Member&, const Member&) = default;
};

/// A time in which this member's node has had a connection to another node at every look.
struct NodeLink {
    Instant from;
    Instant until;
};

/// One other member at one moment. `status` is all unknown unless `known`, except for an override that is held,
/// and the last head of a node with unstored blocks. A witness counts as no voter here, because every rule that
/// reads this looks for members that could produce blocks.
struct PeerEntry {
    Member member;
    bool known{false};
    bool asked{false};            ///< at least one poll has ended, with or without a response
    std::optional<Duration> age;  ///< of its last response, even an expired one
    Status status;
    std::optional<Instant> expires{};  ///< from then on `status` is too old to count
    // From its last response, however old.
    bool witness{false};
    bool blind_to_reorganisations{false};
    bool has_certificate_gate{false};
    Tristate in_raft{Tristate::unknown};  ///< it answers this leader in Raft; the control loop sets it
    bool log_lags{false};  ///< it lacks entries that were committed over a second ago; set with `in_raft`
    std::optional<Instant> asked_at{};    ///< `status` is no older than this
    bool was_drained{false};              ///< by its last response, however old
    std::optional<NodeLink> node_link{};  ///< to its node, at the last look; the member sets it
    /// The longest `gossip_missing` that it has reported, for 30 s after it has last reported as much.
    std::optional<Duration> lacked_gossip{};
    ChainClaim claim{};  ///< by the last response that named a chain, however old
};

/// The table at one moment, without this node itself, in the order of the membership.
struct View {
    std::vector<PeerEntry> rows;
    Duration link_proof{};  ///< a NodeLink of this length has carried packets; the member sets it
    Tristate own_node_has_peers{Tristate::unknown};  ///< as Status::has_peers; the member sets it

    /// Every member has been polled at least once since this process started.
    [[nodiscard]] bool first_poll_ended() const;
    /// Every other voter responds. True if there is no other voter.
    [[nodiscard]] bool all_voters_known() const;
    [[nodiscard]] const PeerEntry* find(const ServerId& id) const;
    /// Makes every member unknown whose last response is too old. Call it before using a stored view.
    void expire(Instant now);
};

/// The member reports to be healthy, degraded or stalled. Pause and readiness are not considered.
[[nodiscard]] bool fit(const PeerEntry& row);
/// Where other members have a builder, one without is no better than one whose builder is down.
void degrade_without_builder(Status& status);

enum class NoteKind : std::uint8_t {
    silent,         ///< warn: a voter has become unknown
    back,           ///< info: it is known again
    another_id,     ///< warn: the answer came from a server of another id or cluster; counts as unknown
    lease_differs,  ///< warn: its `raft.lease-timeout` differs
};
/// A change that the caller should log.
struct Note {
    NoteKind kind{};
    ServerId id;
    std::string detail;
    friend bool operator==(const Note&, const Note&) = default;
};

struct Settings {
    ServerId self;
    Duration poll_interval{std::chrono::seconds{1}};
    Duration lease_timeout{std::chrono::milliseconds{500}};
    bool builder{false};  ///< of this member
};

class Table {
public:
    explicit Table(Settings settings) : settings_{std::move(settings)} {}

    /// Sets the members of the latest configuration, without this member itself. A remaining member keeps its
    /// last response unless that may have come from an address which is no longer used.
    void set_members(const std::vector<Member>& members);
    /// From now on a response with another cluster id counts as that of another server.
    void set_cluster(std::string id) { cluster_id_ = std::move(id); }
    [[nodiscard]] std::vector<Note> answered(Instant now, const ServerId& id, Status status);
    /// A poll of `id` has failed, with the error `why` if that is known. The previous response counts until it
    /// is two poll intervals old.
    [[nodiscard]] std::vector<Note> silent(Instant now, const ServerId& id, const std::string& why = {});
    [[nodiscard]] View view(Instant now) const;

    /// The caller saves these whenever they change, and tells them to the other members.
    [[nodiscard]] const std::vector<SeenOverride>& seen_overrides() const { return seen_; }
    /// Takes over what an earlier process has saved.
    void restore(const std::vector<SeenOverride>& saved);
    /// The members whose override was seen and has not been denied or waived.
    [[nodiscard]] std::vector<ServerId> held_overrides() const;
    /// An operator vouches for the members that do not respond.
    void waive_overrides(Instant now);

private:
    struct Record {
        Member member;
        bool asked{false};
        bool missed{false};  ///< its silence has been noted
        std::optional<Instant> heard;
        /// When the poll began in which a third member told that its override had begun or ended.
        Instant change_told{Instant::min()};
        Status status;
        ChainClaim claim;
        Duration lacked_gossip{};
        Instant lack_counts_until{};
        ServerId noted_id;
        std::optional<Duration> noted_lease;
    };
    [[nodiscard]] bool known(Instant now, const Record& record) const;
    [[nodiscard]] Record* find(const ServerId& id);
    static void note_silence(std::vector<Note>& notes, Record& record, std::string why);
    [[nodiscard]] bool held(const ServerId& id) const;
    void set_held(const ServerId& id, bool on, std::uint64_t since_ms = 0);
    void adopt(const SeenOverride& told);
    void note_unstored(const ServerId& id, const Status& status);
    void forget_unstored(const ServerId& id);
    void note_overrides(Instant now, const Record& from);

    Settings settings_;
    std::string cluster_id_;
    std::vector<SeenOverride> seen_;  ///< at most one for each member
    std::vector<Record> records_;     ///< in the order of the membership
};

}  // namespace conductor::peer_status
