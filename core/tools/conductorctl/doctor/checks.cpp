#include "core/tools/conductorctl/doctor/checks.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "core/config/derived_limits.hpp"
#include "core/config/remedies.hpp"
#include "core/config/rollup_config.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/causes.hpp"
#include "core/tools/cluster_view/diagnosis_members.hpp"

namespace conductor::conductorctl::doctor {

namespace {

using cluster_view::Code, cluster_view::least_free_bytes, cluster_view::Member, cluster_view::Problem;
using cluster_view::differences, cluster_view::Groups, cluster_view::groups_text, cluster_view::ValuesByMember;

// `status` has the limits at which a clock or a disk does harm. These two give an earlier hint.
constexpr std::int64_t clock_warning_ms = 500;
constexpr std::uint64_t flush_warning_ms = 100;

/// The check under which a problem of `status` appears.
std::string check_of(Code code) {
    switch (code) {
        case Code::wrong_chain:
        case Code::chains_differ:
        case Code::forks_differ:
            return "network";
        case Code::disk_full:
        case Code::disk_slow:
            return "disk";
        case Code::certificate_expired:
        case Code::certificate_expiring:
            return "locks";
        case Code::clock_skew:
            return "clock";
        case Code::shared_node:
            return "node";
        default:
            return "cluster";
    }
}

std::string string_of(const json::View& value) {
    return value.string().value_or("");
}

std::string size_text(std::uint64_t bytes) {
    const auto mib = bytes >> 20U;
    return mib < 10240 ? std::to_string(mib) + " MiB" : std::to_string(mib >> 10U) + " GiB";
}

/// The transfer that has followed a failed start, unless the member has sequenced since. Otherwise null.
const cluster_view::Event* last_failed_start(const cluster_view::Report& report) {
    const cluster_view::Event* failure = nullptr;
    for (const auto& event : report.events) {
        if (event.kind == report::EventKind::sequencer_started || event.first_block_ms != 0) failure = nullptr;
        if (event.after_failed_start) failure = &event;
    }
    return failure;
}

class Examination {
public:
    Examination(const cluster_view::Cluster& cluster, const std::vector<Problem>& problems,
                const std::map<std::string, MemberFacts>& facts, const config::PackagedChain& chain)
        : cluster_{cluster}, problems_{problems}, facts_{facts}, read_log_{config::remedies(chain).read_log} {}

    std::vector<Finding> run() && {
        check_cluster();
        for_each_member("ports", "connections", &Examination::check_ports);
        for (auto& finding : examine_standbys(cluster_, facts_)) findings_.push_back(std::move(finding));
        withdraw_promise_of_failover();
        check_clocks();
        for_each_member("disk", "disk", &Examination::check_disk);
        check_versions();
        check_settings();
        check_next_start();
        check_block_timeout();
        for_each_member("certificates", "connections", &Examination::check_certificates);
        for (const auto& member : cluster_.members) {
            begin("certificates", member.id);
            check_certificate(member.rpc + ", seen from here,", facts_.at(member.id).certificate, "--cert");
        }
        for_each_member("network", "connections", &Examination::check_network);
        compare_networks();
        for (const auto& member : cluster_.members) check_node(member);
        for (auto& finding : examine_locks(cluster_, facts_)) findings_.push_back(std::move(finding));
        return std::move(findings_);
    }

private:
    void begin(const std::string& check, const std::string& member = {}) {
        check_ = check;
        id_ = member;
        found_ = std::ranges::any_of(problems_, [&](const Problem& problem) {
            return check_of(problem.code) == check && problem.member == member;
        });
    }
    /// A measurement does not repeat it, so that one fault has one severity.
    [[nodiscard]] bool status_has(Code code) const {
        return std::ranges::any_of(
            problems_, [&](const Problem& problem) { return problem.code == code && problem.member == id_; });
    }
    [[nodiscard]] bool status_faults_the_network() const {
        return std::ranges::any_of(problems_,
                                   [](const Problem& one) { return check_of(one.code) == "network"; });
    }
    void add(Grade grade, const std::string& sentence, const std::string& fix = {}) {
        using cluster_view::printable;
        findings_.push_back({check_, printable(id_), grade, printable(sentence), printable(fix)});
        found_ = true;
    }
    void otherwise_ok(const std::string& sentence) {
        if (!found_) add(Grade::ok, sentence);
    }
    void skip(const Member& member) { add(Grade::skipped, why_skipped(member, facts_.at(member.id))); }

    void for_each_member(const char* check, const char* part, void (Examination::*inspect)(const json::View&)) {
        for (const auto& member : cluster_.members) {
            begin(check, member.id);
            const auto& facts = facts_.at(member.id);
            const auto result = json::View::parse(facts.diagnostics)[part];
            if (!result.is_object()) {
                skip(member);
            } else {
                (this->*inspect)(result);
            }
        }
    }

    void check_cluster() {
        for (const auto& problem : folded(problems_)) {
            begin(check_of(problem.code), problem.member);
            add(problem.critical ? Grade::error : Grade::warning, problem.text,
                problem.needs_doctor
                    ? "Fix the other findings first. If there are none, read the daemon's journal: " + read_log_
                    : problem.fix);
        }
        for (const auto& [id, facts] : facts_) {
            begin("cluster", id);
            if (!facts.error.empty())
                add(Grade::warning, id + " could not examine itself: " + facts.error,
                    "Run the command again. If a proxy filters methods, allow conductor_diagnostics.");
        }
        for (const auto& member : cluster_.members) {
            begin("cluster", member.id);
            if (const auto* failure = member.report ? last_failed_start(*member.report) : nullptr)
                add(Grade::warning,
                    "When " + member.id + " last led, its sequencer did not start (" + failure->reason + ").",
                    remedy_of_failed_start(member) + " Then try it, which also clears this warning: " +
                        cluster_view::command_for("transfer --to", member.id));
        }
        begin("cluster");
        if (findings_.empty()) add(Grade::ok, "blocks are produced, and every voter could take over");
    }

    // `status` sees only the small messages between standbys, and none of their nodes' calls.
    void withdraw_promise_of_failover() {
        if (findings_.front().grade == Grade::ok &&
            std::ranges::count(findings_, Grade::error, &Finding::grade) > 0)
            findings_.front().text = "blocks are produced";
    }

    void check_ports(const json::View& connections) {
        const auto& report = cluster_.find(id_)->report;
        std::set<std::string> others;
        bool on_loopback = false;
        for (const auto& link : connections["links"].elements()) {
            // Its operator has chosen that, and failover does not need the port.
            if (string_of(link["port"]) != "raft" && report &&
                std::ranges::count(report->peers.loopback, string_of(link["id"])) > 0) {
                on_loopback = true;
                continue;
            }
            others.insert(string_of(link["id"]));
            // The black hole is the cause, and the advice about firewalls and certificates would mislead.
            if (string_of(link["port"]) != "raft" && string_of(link["result"]) == "failed" &&
                has_black_hole(connections, string_of(link["id"])))
                continue;
            if (string_of(link["result"]) != "ok")
                report_link(link);
            else if (string_of(link["port"]) == "raft")
                check_plain_link(connections, string_of(link["id"]));
        }
        const bool joined = report && !report->servers.empty();
        otherwise_ok(others.empty() ? "knows no other member"
                                    : (on_loopback ? "reaches Raft of "
                                       : joined    ? "reaches Raft and RPC of "
                                                   : "reaches the RPC of ") +
                                          text::join(others));
    }

    // A port that requires TLS cannot tell that a silent probe is plain, so such a probe succeeds.
    void check_plain_link(const json::View& connections, const std::string& other) {
        const auto target = facts_.find(other);
        if (target == facts_.end() ||
            string_of(json::View::parse(target->second.diagnostics)["locks"]["tlsMode"]) != "require")
            return;
        for (const auto& handshake : connections["handshakes"].elements())
            if (string_of(handshake["id"]) == other && string_of(handshake["port"]) == "raft" &&
                !handshake["error"].exists())
                return;
        add(Grade::error,
            "The Raft port of " + other + " requires TLS, and " + id_ + " reaches it only without.",
            "Set tls.mode=prefer on " + other + " and reload, until the check `locks` finds nothing.");
    }

    void report_link(const json::View& link) {
        const auto other = string_of(link["id"]);
        const auto address = string_of(link["address"]);
        const auto result = string_of(link["result"]);
        const auto detail = string_of(link["detail"]);
        const auto* target = cluster_.find(other);
        const bool on_loopback = is_loopback_address(address) || is_loopback_host(parse_url(address).host);
        const auto allow =
            (target != nullptr && !target->report ? "Start the conductor of " + other + ". " : "") +
            (on_loopback ? "Check "
                         : "Allow TCP from " + id_ + " to " + address + " in the firewall, and check ");
        if (result == "no_address") {
            add(Grade::warning, id_ + " does not know the RPC address of " + other + ".",
                "Add " + other + "=URL to peers.rpc on " + id_ + " and restart its conductor.");
        } else if (result == "other_member") {
            add(Grade::error,
                id_ + " expects " + other + " at " + address + ", but " + detail + " responds there.",
                "Correct peers.rpc on " + id_ + " and restart its conductor.");
        } else if (result == "mtu_black_hole") {
            add(Grade::error,
                "The link between " + id_ + " and " + other + " (" + address +
                    ") loses large packets, so blocks cannot pass it. This is a path MTU black hole.",
                "Lower the MTU of both hosts to that of the path, or let ICMP \"fragmentation needed\" and "
                "\"packet too big\" pass. Or clamp the TCP MSS in both directions, and then restart the "
                "conductors one at a time.");
        } else if (result == "locked") {
            add(Grade::error,
                id_ + " is locked out of the " + (string_of(link["port"]) == "raft" ? "Raft" : "RPC") +
                    " port of " + other + " at " + address + ": " + detail,
                cluster_view::read_error(detail).any_expired ? cluster_view::expiry_remedy
                                                             : "Go back to tls.mode=prefer and auth.mode=warn "
                                                               "on both and reload, until the check `locks` "
                                                               "finds nothing.");
        } else if (result == "closed") {
            add(Grade::error,
                "The Raft port of " + other + " (" + address + ") closes connections from " + id_ + ".",
                "Add " + detail + " to raft.allow-cidr on " + other +
                    ", or check the proxy in front of the port.");
        } else if (string_of(link["port"]) == "raft") {
            const auto fault = target != nullptr ? loopback_fault(cluster_, *target) : std::nullopt;
            add(Grade::error,
                id_ + " cannot reach the Raft port of " + other + " at " + address + ": " + detail,
                fault ? to_text(fault->advice)
                      : allow + "consensus.addr and consensus.advertised on " + other + ".");
        } else {
            add(Grade::error, id_ + " cannot reach the RPC port of " + other + " at " + address + ": " + detail,
                allow + "peers.rpc on " + id_ + " and rpc.addr on " + other + ".");
        }
    }

    // The reference is the median of the members. Of two middle values, the one nearer to this host counts.
    void check_clocks() {
        std::vector<ClockOffset> offsets;
        for (const auto& entry : facts_)
            if (const auto& clock = entry.second.clock) offsets.push_back(*clock);
        if (offsets.size() < 2) offsets.emplace_back();
        std::ranges::sort(offsets, {}, &ClockOffset::ms);
        const auto reference =
            std::ranges::min(offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2], {},
                             [](const ClockOffset& offset) { return std::abs(offset.ms); });
        for (const auto& member : cluster_.members) {
            begin("clock", member.id);
            const auto& clock = facts_.at(member.id).clock;
            if (!clock) {
                skip(member);
                continue;
            }
            const auto distance = std::abs(clock->ms - reference.ms);
            const auto uncertainty = clock->uncertainty_ms + reference.uncertainty_ms;
            if (distance - uncertainty > clock_warning_ms && !status_has(Code::clock_skew))
                add(Grade::warning,
                    "The clock of " + id_ + " is " + go_duration(std::chrono::milliseconds{distance}) +
                        (clock->ms > reference.ms ? " ahead" : " behind") +
                        ". Its health check misjudges the age of blocks.",
                    "On " + id_ + ": timedatectl set-ntp true");
            otherwise_ok("within " + std::to_string(distance + uncertainty) + " ms of the median");
        }
    }

    void check_disk(const json::View& disk) {
        if (disk["error"].exists())
            return add(
                Grade::error,
                "The write test in the data directory of " + id_ + " failed: " + string_of(disk["error"]),
                "Check the disk (dmesg) and the permissions of raft.storage.dir on " + id_ + ".");
        const auto available = disk["freeBytes"].u64().value_or(0);
        const auto retain = disk["retainBytes"].u64().value_or(0);
        // Between two snapshots the log grows beyond storage.retain-bytes.
        const auto growth = 2 * retain - std::min(2 * retain, disk["usedBytes"].u64().value_or(0));
        if (available < growth + least_free_bytes && !status_has(Code::disk_full))
            add(Grade::warning,
                "The disk of " + id_ + " has " + size_text(available) + " free, and its Raft log may need " +
                    size_text(growth + least_free_bytes) + " more.",
                "Free space on the file system of raft.storage.dir, or lower storage.retain-bytes on " + id_ +
                    ".");
        const auto micros = disk["flushMicros"].u64().value_or(0);
        const auto ms = micros / 1000;
        const auto speed =
            "flushes 1 MiB in " + std::to_string(ms) + "." + std::to_string(micros / 100 % 10) + " ms";
        if (ms > flush_warning_ms && !status_has(Code::disk_slow))
            add(Grade::warning,
                "The disk of " + id_ + " " + speed + ". Each block waits for the flushes of a majority.",
                "Put raft.storage.dir of " + id_ +
                    " on a local SSD that the execution client does not use. For a new directory DIR, " +
                    config::storage_advice("DIR") + ".");
        otherwise_ok(speed + ", " + size_text(available) + " free");
    }

    void check_versions() {
        Groups versions;
        for (const auto& member : cluster_.members)
            if (member.report)
                versions[member.report->version.empty() ? "unknown" : member.report->version].push_back(
                    member.id);
        begin("version");
        if (versions.size() > 1)
            add(Grade::warning, "The members run different versions: " + groups_text(versions) + ".",
                "Upgrade one member at a time: conductorctl drain ID, install, conductorctl undrain ID");
        if (versions.empty()) add(Grade::skipped, "no member responds");
        otherwise_ok(groups_text(versions));
    }

    void check_settings() {
        ValuesByMember settings;
        std::vector<std::string> compared;
        for (const auto& member : cluster_.members) {
            begin("settings", member.id);
            if (member.report && !member.report->settings.empty()) {
                settings[member.id] = member.report->settings;
                compared.push_back(member.id);
            } else {
                skip(member);
            }
        }
        begin("settings");
        for (const auto& [name, groups] : differences(settings))
            add(Grade::warning,
                (name == "checks" ? "the list of checks" : name) + " differs: " + groups_text(groups) + ".",
                name == "checks" ? "Give all members the same health checks, and reload them."
                                 : "Give " + name +
                                       " one value on all members, and reload them. If the change then waits, "
                                       "restart them one at a time.");
        if (!compared.empty()) otherwise_ok("equal on " + text::join(compared));
    }

    // op-conductor, and a driver without traits, have nothing to tell.
    void check_node(const Member& member) {
        if (!member.report || !member.report->node) return;
        begin("node", member.id);
        const auto& node = *member.report->node;
        const bool guarded = member.report->guards_commits;
        if (!node.recognised && !guarded)
            add(Grade::warning,
                "The driver of " + id_ + " does not recognise its node, and takes it for " +
                    member.node_name() + ".",
                "Let the node answer opp2p_self. If the node cannot handle a rejected commit, like Base's node "
                "and kona-node, set control.stop-soft-timeout=10s on " +
                    id_ + ".");
        otherwise_ok((node.recognised ? "" : "not recognised, so taken for ") + member.node_name() +
                     (guarded ? ", protected from rejected commits" : ""));
    }

    void check_next_start() {
        for (const auto& [id, facts] : facts_) {
            begin("settings", id);
            for (const auto& file : json::View::parse(facts.diagnostics)["libraries"]["missing"].elements())
                if (!status_has(Code::plugin_missing))
                    add(Grade::warning,
                        id + " runs a plugin whose file is missing, so its next start would fail: " +
                            string_of(file),
                        "On " + id + ", install the library again, or remove its instances and reload.");
            if (!cluster_.find(id)->listed) continue;  // it may still need such an option
            for (const auto& option : json::View::parse(facts.diagnostics)["disk"]["emergency"].elements())
                add(Grade::warning,
                    id + " still has " + string_of(option) + ", which can fork the chain after a loss of data.",
                    "On " + id + ", remove that option, and restart the conductor while it is drained.");
        }
    }

    // Off is the default, and no fault. A timeout near the block time moves leadership without need.
    void check_block_timeout() {
        using std::chrono::milliseconds;
        begin("timeout");
        const auto* leader = cluster_.leader();
        const auto block_ms = cluster_.block_time_ms();
        if (leader == nullptr || !block_ms || !leader->report->settings.contains("control.block-timeout"))
            return add(Grade::ok, "the block time is not known yet");
        const milliseconds block_time{(std::clamp<std::int64_t>(*block_ms, 25, 3'600'000) + 25) / 50 * 50};
        const auto advised = go_duration(std::max(2 * block_time, milliseconds{1000}));
        const auto& written = leader->report->settings.at("control.block-timeout");
        const auto set = parse_go_duration(written);
        if (set && *set > Duration::zero() && *set < block_time * 3 / 2)
            return add(Grade::warning,
                       "Blocks come every " + go_duration(block_time) + ", and control.block-timeout is only " +
                           written + ".",
                       "On all members, remove it or set control.block-timeout=" + advised +
                           " or more. Restart them one at a time.");
        add(Grade::ok,
            go_duration(block_time) + " blocks" +
                (set && *set > Duration::zero() ? ": control.block-timeout fits"
                                                : ", no block timeout set: the built-in one applies"));
    }

    void check_certificate(const std::string& server, const cluster_view::CertificateState& state,
                           const std::string& ca_option) {
        if (!state.error.empty())
            return add(Grade::error, "The certificate of " + server + " is not accepted: " + state.error,
                       "Install a current certificate for that name, or name its CA in " + ca_option + ".");
        if (!state.expires_in) return;
        const auto expires = server + " expires in " + time_left_text(*state.expires_in);
        if (!expires_soon(*state.expires_in, state.lifetime)) return add(Grade::ok, expires);
        add(Grade::warning, "The certificate of " + expires + ".", "Renew it, or the CA that signed it.");
    }

    void check_certificates(const json::View& connections) {
        for (const auto& entry : connections["certificates"].elements()) {
            const auto option = string_of(entry["option"]);
            const auto server = string_of(entry["address"]) + " (" + option + " of " + id_ + ")";
            cluster_view::CertificateState state{.error = string_of(entry["error"])};
            if (const auto seconds = entry["expiresInSeconds"].i64())
                state.expires_in = std::chrono::seconds{*seconds};
            if (const auto seconds = entry["lifetimeSeconds"].i64())
                state.lifetime = std::chrono::seconds{*seconds};
            if (state.error.empty() && !state.expires_in)
                add(Grade::warning, "No TLS handshake with " + server + ".",
                    "Start that server, or correct " + option + ".");
            check_certificate(
                server, state,
                option == "rollupboost.ws-url" ? "rollupboost.ws-ca" : "the key `ca` of that address");
        }
        otherwise_ok("connects to no TLS server");
    }

    // `status` compares all other facts, and the forks that are near.
    void check_side(const std::string& name, const char* option, const json::View& side,
                    const std::string& network) {
        const auto subject = "The " + name + " of " + id_;
        if (side["error"].exists())
            add(Grade::error, subject + " does not report its network: " + string_of(side["error"]),
                "Start the " + name + ", or correct " + option + " on " + id_ + ".");
        std::vector<std::string> wrong;
        for (const auto& mismatch : side["mismatches"].elements()) {
            const auto fact = string_of(mismatch["fact"]);
            if (fact.starts_with("forks.") && !status_faults_the_network())
                wrong.push_back(fact + " is " + string_of(mismatch["found"]) + ", not " +
                                string_of(mismatch["expected"]));
        }
        if (!wrong.empty())
            add(Grade::warning, subject + " does not match " + network + ": " + text::join(wrong, "; ") + ".",
                "Update the side that has the older fork times on " + id_ + ".");
    }

    void check_network(const json::View& connections) {
        if (cluster_.find(id_)->is_witness()) return add(Grade::ok, "a witness has no node");
        if (const auto why = connections["networkNotChecked"].string())
            return add(Grade::skipped, "not checked: " + *why);
        const auto network = string_of(connections["network"]);
        const auto node = connections["node"];
        const auto engine = connections["engine"];
        check_side("node", "node.rpc", node, network);
        check_side("engine", "execution.rpc", engine, network);
        for (const auto& [fact, value] : node["facts"].members()) chains_[id_][fact] = string_of(value);
        const config::Profile reported{chains_[id_].begin(), chains_[id_].end()};
        for (auto& [fact, value] : chains_[id_])
            if (fact.starts_with("forks.")) value = config::effective_fork_time(value, reported);
        // kona-node writes the name of a known chain in place of its id.
        if (const auto id = engine["facts"]["chain_id"].string()) chains_[id_].emplace("chain_id", *id);
        const bool matches = !network.empty() && node["mismatches"].elements().empty() &&
                             engine["mismatches"].elements().empty();
        otherwise_ok("node and engine are on chain " + chain_of(id_) +
                     (matches ? " and match " + network : ""));
    }

    [[nodiscard]] std::string chain_of(const std::string& id) const {
        const auto facts = chains_.find(id);
        return facts != chains_.end() && facts->second.contains("chain_id") ? facts->second.at("chain_id")
                                                                            : "unknown";
    }

    void compare_networks() {
        begin("network");
        for (const auto& [fact, groups] : differences(chains_))
            if (fact.starts_with("forks.") && !status_faults_the_network())
                add(Grade::warning, "The nodes differ in " + fact + ": " + groups_text(groups) + ".",
                    "Give all nodes the same rollup configuration and version.");
        std::map<std::string, std::string> of_any_node;
        for (const auto& [id, facts] : chains_) of_any_node.insert(facts.begin(), facts.end());
        for (const auto& [fact, time] : of_any_node)
            if (fact.starts_with("forks.")) check_fork(fact.substr(fact.find('.') + 1), time);
    }

    // If a fork has come and has broken something, `status` says so.
    void check_fork(const std::string& name, const std::string& time) {
        constexpr std::int64_t year_9999 = 253'402'300'799;
        const auto at = text::to_integer<std::int64_t>(time);
        if (config::is_known_fork(name) || !at || *at > year_9999) return;
        const auto has_come = [at](const Member& member) {
            return member.report && member.report->unix_ms.value_or(0) / 1000 >= *at;
        };
        if (std::ranges::any_of(cluster_.members, has_come))
            return add(Grade::ok, "the fork " + name + ", which this release does not know, is active");
        add(Grade::warning,
            "The fork " + name + " is scheduled for " + cluster_view::utc_text(*at * 1000).substr(0, 19) +
                " UTC, and this release does not know it.",
            "New fields of a JSON commit need no new release. Read \"Before a hard fork\" in upgrade.md.");
    }

    const cluster_view::Cluster& cluster_;
    const std::vector<Problem>& problems_;
    const std::map<std::string, MemberFacts>& facts_;
    std::string read_log_;
    ValuesByMember chains_;
    std::vector<Finding> findings_;
    // The check that is running, its member, and whether it has a finding yet.
    std::string check_;
    std::string id_;
    bool found_{false};
};

}  // namespace

bool has_black_hole(const json::View& connections, const std::string& other) {
    return std::ranges::any_of(connections["links"].elements(), [&](const json::View& link) {
        return string_of(link["id"]) == other && string_of(link["result"]) == "mtu_black_hole";
    });
}

std::string why_skipped(const Member& member, const MemberFacts& facts) {
    if (!facts.error.empty()) return "conductor_diagnostics failed";
    if (member.locked()) return "it does not admit this command";
    if (!member.rpc_error.empty()) return "this check needs its RPC port: " + member.rpc_error;
    return member.report ? "its version cannot report this" : "it does not respond";
}

std::vector<Finding> examine(const cluster_view::Cluster& cluster, const std::vector<Problem>& problems,
                             const std::map<std::string, MemberFacts>& facts,
                             const config::PackagedChain& chain) {
    return Examination{cluster, problems, facts, chain}.run();
}

}  // namespace conductor::conductorctl::doctor
