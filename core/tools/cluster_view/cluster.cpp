#include "core/tools/cluster_view/cluster.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <ctime>
#include <set>

#include "core/tools/cluster_view/progress.hpp"

namespace conductor::cluster_view {

namespace {

std::string number_cell(const std::optional<std::uint64_t>& number) {
    return number ? std::to_string(*number) : "";
}

std::string flag_cell(const std::optional<bool>& flag) {
    if (!flag) return "";
    return *flag ? "yes" : "no";
}

// The problems below the table give the whole reason.
std::string health_cell(const Report& report) {
    constexpr std::size_t longest = 40;
    auto reason = report.health_reason;
    if (reason.size() > longest)
        reason = reason.substr(0, std::min(reason.rfind(' ', longest), longest)) + "...";
    return reason.empty() ? report.health : report.health + " (" + reason + ")";
}

std::vector<std::string> status_row(const Cluster& cluster, const Member& member) {
    const std::string role{role_of(member)};
    if (!member.report) return {member.id, role, "", "", "", "", "", "", "", member.address};
    const auto& report = *member.report;
    return {member.id,
            report.overridden ? role + "+override" : role,
            health_cell(report),
            flag_cell(report.paused),
            flag_cell(report.sequencing),
            report.head ? std::to_string(report.head->number) : "",
            cluster.forked(member) ? "forked" : number_cell(cluster.lag(member)),
            number_cell(report.term),
            report.version,
            member.address};
}

// An overridden sequencer may have replaced a block that was being committed when the majority was lost. While
// other nodes follow it and no leader produces, its branch is the chain, and the log has to give way.
bool override_left_the_log(const Cluster& cluster) {
    bool by_override = false;
    std::size_t off_the_log = 0;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        const auto& report = *member.report;
        if (report.leader && report.sequencing == true && !report.overridden) return false;
        if (report.branch != Branch::forked) continue;
        ++off_the_log;
        by_override = by_override || report.overridden || report.override_ended;
    }
    return by_override && off_the_log >= std::min<std::size_t>(2, cluster.responding_voters());
}

// The only sequencer has the newest block of its chain, so a node that is ahead of it is on another branch.
bool rivals_override(const Cluster& cluster, const Report& report) {
    const auto* producer = cluster.override_producer();
    if (producer == nullptr || !report.head || !above_the_log(report)) return false;
    const auto newest = producer->report->head.value_or(*report.head);
    return report.head->number == newest.number ? report.head->hash != newest.hash
                                                : report.head->number > newest.number + tolerated_lag;
}

bool is_election(const Event& event) {
    return event.kind == "elected" || event.kind == "new_leader";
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
    return voter.report && !voter.report->awaited_peers.empty() ? &voter : nullptr;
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
    if (!report.overridden || !report.head || stands_still(report)) return nullptr;
    return report.branch != Branch::forked || override_left_the_log(*this) ? &member : nullptr;
}

bool Cluster::forked(const Member& member) const {
    if (!member.report) return false;
    const auto& report = *member.report;
    if (rivals_override(*this, report)) return true;
    if (override_left_the_log(*this)) return false;
    // The leader's log is the newest. A member that is cut off judges by an old one, and 0.1 does not judge.
    const auto* leading = leader();
    const auto& best = leading != nullptr ? *leading->report : report;
    for (const auto& block :
         {best.stored_head,
          best.sequencing == true && best.branch != Branch::forked ? best.head : std::optional<Block>{}})
        if (block && report.head && block->number == report.head->number && report.branch != Branch::forked &&
            block->hash != report.head->hash)
            return true;
    return report.branch == Branch::forked && (!report.head || report.head != best.stored_head);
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

std::string_view role_of(const Member& member) {
    if (member.foreign) return "stranger";
    if (!member.report) return member.locked() ? "locked" : "unreachable";
    if (member.report->leader) return "leader";
    if (!member.listed) return "outside";
    return member.voter ? "follower" : "nonvoter";
}

std::string silence_of(const Member& member) {
    return member.id + (member.locked() ? " runs, but cannot be asked" : " does not respond") +
           (member.id == member.rpc ? "" : " at " + member.rpc) + ": " + member.error;
}

std::vector<std::vector<std::string>> status_table(const Cluster& cluster) {
    std::vector<std::vector<std::string>> rows{
        {"ID", "ROLE", "HEALTH", "PAUSED", "SEQUENCING", "HEAD", "LAG", "TERM", "VERSION", "ADDRESS"}};
    for (const auto& member : cluster.members) {
        rows.push_back(status_row(cluster, member));
        for (auto& cell : rows.back()) cell = cell.empty() ? "-" : printable(cell);
    }
    return rows;
}

std::vector<Event> history(const Cluster& cluster) {
    std::multimap<std::int64_t, Event> by_time;
    std::set<std::uint64_t> won_terms;
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& event : member.report->events) {
            by_time.emplace(event.unix_ms, event);
            if (event.kind == "elected") won_terms.insert(event.term);
        }
    }
    std::vector<Event> out;
    std::map<std::string, double> ended_at;  // by leader
    for (const auto& [time, event] : by_time) {
        // The winner's own event has the reason, so it replaces those of the followers.
        if (event.kind == "new_leader" && !won_terms.insert(event.term).second) continue;
        if (is_election(event)) ended_at.erase(event.member);
        if (event.kind == "leader_lost" || event.kind == "stepped_down") {
            // Followers may notice one loss in different terms, so its time identifies it.
            constexpr double same_loss_ms = 3000;
            const auto at = static_cast<double>(time);
            const bool known = ended_at.contains(event.member) && at - ended_at[event.member] < same_loss_ms;
            if (known && event.kind == "leader_lost") continue;
            ended_at[event.member] = at;
        }
        out.push_back(event);
    }
    return out;
}

// It begins after the previous leader's election or start, and ends with the new leader's start.
std::vector<Event> last_failover(const Cluster& cluster) {
    const auto events = history(cluster);
    const auto is_start = [](const Event& event) { return event.kind == "sequencer_started"; };
    const auto election = std::find_if(events.rbegin(), events.rend(), is_election);
    if (election == events.rend()) return {};
    const auto before = std::find_if(std::next(election), events.rend(),
                                     [&](const Event& event) { return is_election(event) || is_start(event); });
    const auto start = std::find_if(election.base(), events.end(), is_start);
    return {before.base(), start == events.end() ? start : std::next(start)};
}

std::string describe(const Event& event) {
    static const std::map<std::string_view, std::string_view> verbs{
        {"unhealthy", "became unhealthy"},
        {"transfer", "began to transfer leadership"},
        {"sequencer_stopped", "stopped its sequencer"},
        {"stepped_down", "stepped down"},
        {"leader_lost", "was lost as leader"},
        {"elected", "was elected"},
        {"new_leader", "became leader"},
        {"sequencer_started", "started its sequencer"}};
    const auto verb = verbs.find(event.kind);
    auto text = event.member + " " + (verb == verbs.end() ? event.kind : std::string{verb->second});
    if (!event.reason.empty()) text += ": " + event.reason;
    return printable(text);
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

std::string printable(std::string_view text) {
    std::string out;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        const bool c1_control = byte >= 0x80 && byte < 0xa0 && out.ends_with('\xc2');  // U+0080 to U+009F
        if (c1_control) out.pop_back();
        out += c1_control || byte < 0x20 || byte == 0x7f ? ' ' : c;
    }
    return out;
}

std::string command_for(const std::string& words, const std::string& id) {
    return "conductorctl " + words + " " + shell_word(id);
}

}  // namespace conductor::cluster_view
