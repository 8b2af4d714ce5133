// What the parts of the diagnosis share. Each part examines one subject. Only diagnosis*.cpp include this.
#pragma once

#include <functional>

#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

using Members = std::vector<const Member*>;

[[nodiscard]] std::vector<std::string> ids_of(const Members& members);
/// `a, b`.
[[nodiscard]] std::string names_of(const Members& members);

/// For a problem of the cluster that changes if it reaches another member.
[[nodiscard]] Particulars caused_by(const std::vector<std::string>& ids);

/// For a problem that lasts whether blocks come or not. Each step towards a halt adds a cause, because no
/// damping delays the post of a further cause.
[[nodiscard]] Particulars missing_blocks(bool produced_here, bool fed_from_outside);

enum class Severity : std::uint8_t { warning, critical, stopped };

class Diagnosis {
public:
    explicit Diagnosis(const Cluster& examined);

    /// The responding members whose report is wanted.
    [[nodiscard]] Members select(const std::function<bool(const Report&)>& wanted) const;
    [[nodiscard]] Members silent_voters() const;
    /// The members whose nodes get blocks from a sequencer that no report shows.
    [[nodiscard]] Members fed_from_outside() const;
    [[nodiscard]] bool all_paused() const;
    [[nodiscard]] bool has(Code code, std::string_view member) const;

    /// The reports of these members may be from the other side of a change than those of the others.
    [[nodiscard]] bool may_be_outdated(const std::vector<std::string>& ids) const;

    /// Keeps the order of the calls, except that critical problems come before warnings.
    void add(Severity severity, Code code, const Member* member, const std::string& text, Advice advice,
             Particulars particulars = {});

    const Cluster& cluster;
    const Member* const leader;  ///< null unless exactly one member leads
    const Members responding;
    const Members sequencing;
    std::vector<Problem> problems;
};

/// Expired certificates. They come first, because they explain every broken link.
void check_certificates(Diagnosis& diagnosis);
/// Members that have taken the Raft address of another one.
void check_addresses(Diagnosis& diagnosis);
/// Members of other clusters.
void check_strangers(Diagnosis& diagnosis);
/// Why there is not exactly one leader.
void check_leadership(Diagnosis& diagnosis);
/// Blocks that a member cannot decode, or whose hash is wrong. They come before the halt that they cause.
void check_payloads(Diagnosis& diagnosis);
/// The chain stands for that reason, so no advice about its nodes would help.
[[nodiscard]] bool leader_refuses_payloads(const Diagnosis& diagnosis);
/// Members that could not give the fields of a hard fork back.
void check_unknown_keys(Diagnosis& diagnosis);
/// Whether exactly one sequencer produces blocks, and whether they are stored.
void check_chain(Diagnosis& diagnosis);
/// It comes before the halt that a missed hard fork causes, whose advice would not help.
void check_missed_fork(Diagnosis& d);
/// Whether the stored blocks reach any other node.
void check_publication(Diagnosis& d);
/// Fork times and other facts in which the nodes or their configured networks differ.
void check_chain_facts(Diagnosis& d);
/// Repeated unplanned changes of leader.
void check_flapping(Diagnosis& d);
/// Nodes that follow a sequencer outside the cluster on another branch. It comes last, because it takes back
/// every advice to rewind a node.
void check_growing_branch(Diagnosis& diagnosis);
/// Returns false if the driver of this member names no obstacle.
bool check_node_blocker(Diagnosis& diagnosis, const Member& member, Severity severity);
/// What keeps a single member from taking over.
void check_members(Diagnosis& diagnosis);
/// What works now, but would not survive the loss of one member; and the leader's builder.
void check_reserve(Diagnosis& diagnosis);
/// They come before the members that they make unhealthy.
void check_crashed_gates(Diagnosis& d);
/// Other crashed plugins, failing observers and failing advice.
void check_plugins(Diagnosis& d);
/// Certificates that need a renewal, refused reloads, and changes that wait for a restart.
void check_changes(Diagnosis& diagnosis);

/// The next step towards the end of the member's override.
[[nodiscard]] Advice advice_for_override(const Diagnosis& diagnosis, const Member& member);
/// For several members without a report.
[[nodiscard]] Advice advice_for_silent(const Members& members);

}  // namespace conductor::cluster_view
