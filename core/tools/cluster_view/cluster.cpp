#include "core/tools/cluster_view/cluster.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <ctime>
#include <map>
#include <set>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

// An overridden sequencer may have replaced a block that was being committed when the majority was lost. While
// other nodes follow it and no leader produces, its branch is the chain, and the log has to give way.
bool override_left_the_log(const Cluster& cluster) {
    bool by_override = false;
    std::size_t nodes = 0, off_the_log = 0;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        const auto& report = *member.report;
        if (report.leader && report.sequencing == true && !report.overridden) return false;
        if (member.listed && !report.witness) ++nodes;
        if (report.fork.branch != Branch::forked || (report.fork.left && !report.overridden)) continue;
        ++off_the_log;
        by_override = by_override || report.overridden || report.own_override.ended;
    }
    return by_override && off_the_log >= std::min<std::size_t>(2, nodes);
}

// The only sequencer has the newest block of its chain, so a node that is ahead of it is on another branch.
bool rivals_override(const Cluster& cluster, const Report& report) {
    const auto* producer = cluster.override_producer();
    if (producer == nullptr || !report.head || !above_the_log(report)) return false;
    const auto newest = producer->report->head.value_or(*report.head);
    return report.head->number == newest.number ? report.head->hash != newest.hash
                                                : report.head->number > newest.number + cluster.tolerated_lag();
}

}  // namespace

const Member* Cluster::find(std::string_view id) const {
    const auto found = std::ranges::find(members, id, &Member::id);
    return found == members.end() ? nullptr : &*found;
}

const Member* Cluster::first_locked() const {
    const auto found = std::ranges::find_if(members, &Member::locked);
    return found == members.end() ? nullptr : &*found;
}

std::vector<const Member*> Cluster::leaders() const {
    std::vector<const Member*> out;
    for (const auto& member : members)
        if (member.report && member.report->leader) out.push_back(&member);
    return out;
}

const Member* Cluster::leader() const {
    const auto all = leaders();
    return all.size() == 1 ? all.front() : nullptr;
}

const Member* Cluster::waiting_sole_voter() const {
    if (voters() != 1 || !leaders().empty()) return nullptr;
    const auto& voter = *std::ranges::find_if(members, &Member::voter);
    return voter.report && !voter.report->peers.awaited.empty() ? &voter : nullptr;
}

std::size_t Cluster::voters() const {
    return static_cast<std::size_t>(std::ranges::count_if(members, &Member::voter));
}

std::size_t Cluster::responding_voters() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(members, [](const Member& member) { return member.voter && member.report; }));
}

std::size_t Cluster::electors() const {
    return static_cast<std::size_t>(std::ranges::count_if(members, [](const Member& member) {
        return member.voter && member.report && !member.report->vote_held;
    }));
}

const Member* Cluster::override_producer() const {
    const auto sequences = [](const Member& member) {
        return member.report && member.report->sequencing == true;
    };
    if (std::ranges::count_if(members, sequences) != 1) return nullptr;
    const auto& member = *std::ranges::find_if(members, sequences);
    const auto& report = *member.report;
    // A node that builds nothing may have come back without its last blocks.
    if (!report.overridden || !report.head || stands_still(*this, report)) return nullptr;
    return report.fork.branch != Branch::forked || override_left_the_log(*this) ? &member : nullptr;
}

bool Cluster::forked(const Member& member) const {
    if (!member.report) return false;
    const auto& report = *member.report;
    if (rivals_override(*this, report)) return true;
    if (override_left_the_log(*this)) return false;
    // The leader's log is the newest. A member that is cut off judges by an old one, and op-conductor does not
    // judge.
    const auto* leading = leader();
    const auto& best = leading != nullptr ? *leading->report : report;
    for (const auto& block :
         {best.stored_head,
          best.sequencing == true && best.fork.branch != Branch::forked ? best.head : std::optional<Block>{}})
        if (block && report.head && block->number == report.head->number &&
            report.fork.branch != Branch::forked && block->hash != report.head->hash)
            return true;
    return report.fork.branch == Branch::forked && (!report.head || report.head != best.stored_head);
}

peer_status::ChainVerdict Cluster::chain_verdict(const Member& member) const {
    // A member of the cluster also knows its profile, and what the silent members have said.
    if (member.report && member.report->foreign_node) return peer_status::ChainVerdict::foreign;
    const auto claim_of = [](const Member& of) {
        if (!of.report || !of.report->node_chain) return peer_status::ChainClaim{};
        return peer_status::ChainClaim{*of.report->node_chain, of.report->chain_proven && of.listed};
    };
    std::vector<peer_status::ChainClaim> others;
    peer_status::ChainIdentity configured;
    bool log_has_block = false;
    for (const auto& other : members) {
        log_has_block = log_has_block || (other.report && (other.report->stored_head || other.report->log_end));
        if (&other == &member || other.is_witness() || (!other.listed && voters() > 0)) continue;
        auto& claim = others.emplace_back(claim_of(other));
        if (!member.report || !other.report) continue;
        // A newcomer must fit the leader, even if the log is empty.
        if (!member.listed && other.report->leader && !other.report->foreign_node)
            claim.proven = claim.chain.known();
        if (!member.report->wrong_chain.empty() && other.report->wrong_chain.empty()) configured = claim.chain;
    }
    return judge_chain(claim_of(member), others, log_has_block, configured);
}

std::optional<std::uint64_t> Cluster::lag(const Member& member) const {
    if (!member.report || !member.report->head || forked(member)) return std::nullopt;
    const auto own = member.report->head->number;
    const auto* leading = leader();
    const bool leader_produces =
        leading != nullptr && leading->report->sequencing == true && leading->report->head && !forked(*leading);
    auto newest = own;
    for (const auto& other : members) {
        if (!other.listed || !other.report || (leader_produces && &other != leading)) continue;
        if (other.report->head && !forked(other)) newest = std::max(newest, other.report->head->number);
        if (&other == leading && other.report->stored_head)
            newest = std::max(newest, other.report->stored_head->number);
    }
    return newest - own;
}

// Only a leader tells which entries are committed. Without one, the applied head lacks the last block, and
// after a restart all blocks since the snapshot. A block whose commit has failed does not count: a sequencer
// that built on it would leave a gap for all other nodes, because op-node gossips no posted block.
std::optional<Block> Cluster::published_in_log(const Member& member) const {
    if (!member.report) return std::nullopt;
    const auto& end = member.report->log_end;
    if (!end || leader() != nullptr) return member.report->stored_head;
    for (const auto& proposer : members)
        if (const auto own = proposer.report ? proposer.report->log_end : std::nullopt;
            own && own->commit_failed && own->block == end->block && own->parent == end->parent)
            return proposer.report->stored_head;
    return end->block;
}

std::string Member::node_name() const {
    if (report && report->node && !report->node->name.empty()) return report->node->name;
    return report && report->settings.contains("driver") ? "the node" : "op-node";
}

std::string Cluster::node_name(const std::vector<std::string>& ids) const {
    std::set<std::string> names;
    for (const auto& member : members)
        if (member.report && !member.is_witness() && (ids.empty() || std::ranges::count(ids, member.id) != 0))
            names.insert(member.node_name());
    if (names.empty()) return ids.empty() ? "op-node" : node_name();
    return names.size() == 1 ? *names.begin() : "the node";
}

std::string Cluster::nodes() const {
    std::map<std::string, std::vector<std::string>> ids;
    std::size_t told = 0, reporting = 0;
    for (const auto& member : members) {
        if (!member.report || member.is_witness()) continue;
        ++reporting;
        if (!member.report->node || member.report->node->name.empty()) continue;
        ++told;
        ids[member.node_name()].push_back(member.id);
    }
    if (ids.size() == 1 && told == reporting) return ids.begin()->first;
    std::vector<std::string> parts;
    parts.reserve(ids.size());
    for (const auto& [name, group] : ids) parts.push_back(name + " on " + text::join(group));
    return text::join(parts, "; ");
}

std::string Cluster::network() const {
    std::vector<std::string> names;
    for (const auto& member : members) {
        if (!member.report || !member.report->settings.contains("network")) continue;
        const auto& name = member.report->settings.at("network");
        if (!name.empty() && std::ranges::count(names, name) == 0) names.push_back(name);
    }
    return text::join(names);
}

std::optional<std::int64_t> Cluster::block_time_ms() const {
    const auto* leading = leader();
    if (leading != nullptr && leading->report->block_time_ms) return leading->report->block_time_ms;
    for (const auto& member : members)
        if (member.listed && member.report && member.report->block_time_ms) return member.report->block_time_ms;
    return std::nullopt;
}

// Gossip and the order of the responses explain a lag of five blocks, or of two seconds.
std::uint64_t Cluster::tolerated_lag() const {
    return static_cast<std::uint64_t>(2000 / std::clamp<std::int64_t>(block_time_ms().value_or(400), 200, 400));
}

RaftContact Cluster::raft_contact(const Member& member) const {
    const auto* leading = leader();
    if (leading == &member) return {};
    if (leading != nullptr) {
        const auto& contacts = leading->report->contacts;
        if (const auto found = std::ranges::find(contacts, member.id, &RaftContact::id);
            found != contacts.end())
            return *found;
    }
    const bool follows = member.report && !member.report->leader && member.report->contacts.size() == 1;
    return follows ? RaftContact{member.id, member.report->contacts.front().age_ms} : RaftContact{};
}

std::string groups_text(const Groups& groups) {
    std::vector<std::string> parts;
    for (const auto& [value, ids] : groups)
        parts.push_back((value.empty() ? "not set" : value) + " on " + text::join(ids));
    return text::join(parts, "; ");
}

std::map<std::string, Groups> differences(const ValuesByMember& members) {
    const auto is_fork = [](const auto& fact) { return fact.first.starts_with("forks."); };
    std::map<std::string, Groups> out;
    for (const auto& [id, values] : members)
        for (const auto& [name, value] : values) out[name][value].push_back(id);
    for (auto& [name, groups] : out)
        for (const auto& [id, values] : members)
            if (name.starts_with("forks.") && !values.contains(name) && std::ranges::any_of(values, is_fork))
                groups[""].push_back(id);
    std::erase_if(out, [](const auto& entry) { return entry.second.size() < 2; });
    return out;
}

std::string_view role_of(const Member& member) {
    if (member.foreign) return "stranger";
    if (!member.report) return member.locked() ? "locked" : "unreachable";
    if (member.report->leader) return "leader";
    if (member.starting()) return "starting";
    if (!member.listed) return "outside";
    return member.voter ? "follower" : "nonvoter";
}

std::string silence_of(const Member& member) {
    return member.id + (member.locked() ? " runs, but cannot be asked" : " does not respond") +
           (member.id == member.rpc ? "" : " at " + member.rpc) + ": " + member.error;
}

std::string closed_port_of(const Member& member) {
    return member.id + " reports through Raft, but this command needs its RPC port" +
           (member.rpc.empty() ? "" : " at " + member.rpc) + ": " + member.rpc_error;
}

std::string utc_text(std::int64_t unix_ms) {
    const std::time_t seconds = unix_ms / 1000;
    std::tm parts{};
    if (unix_ms < 0 || ::gmtime_r(&seconds, &parts) == nullptr) return "-";
    std::array<char, 32> text{};
    const auto length = std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S.", &parts);
    return std::string{text.data(), length} + std::to_string(1000 + unix_ms % 1000).substr(1);
}

std::string shell_word(const std::string& word) {
    const auto plain = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view{"-_.:@/,"}.find(c) != std::string_view::npos;
    };
    if (!word.empty() && std::ranges::all_of(word, plain)) return word;
    if (printable(word) != word) {  // a terminal would not show it as it is
        std::string escaped{"$'"};
        for (const char c : word) {
            constexpr std::string_view digits = "0123456789abcdef";
            const auto byte = static_cast<unsigned char>(c);
            escaped +=
                plain(c) ? std::string{c} : std::string{'\\', 'x', digits[byte >> 4U], digits[byte & 15U]};
        }
        return escaped + "'";
    }
    std::string out{"'"};
    for (const char c : word) out += c == '\'' ? std::string{R"('\'')"} : std::string{c};
    return out + "'";
}

bool names_a_block(std::string_view hash) {
    return hash.find_first_not_of("0x") != std::string_view::npos;
}

std::string command_for(const std::string& words, const std::string& id) {
    return "conductorctl " + words + " " + shell_word(id);
}

}  // namespace conductor::cluster_view
