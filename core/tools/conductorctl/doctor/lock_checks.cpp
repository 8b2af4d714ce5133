// The check `locks` (docs/doctor.md#tls-and-token-authentication): which ports are open to whom, and whom the
// next step to `tls.mode=require` or `auth.mode=enforce` would lock out. Pure.
#include <algorithm>
#include <set>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/conductorctl/doctor/checks.hpp"

namespace conductor::conductorctl::doctor {

namespace {

using cluster_view::Member;

constexpr std::size_t most_callers_shown = 8;
constexpr const char* new_record = " Then reload that member, which begins a new record of callers.";

std::string field(const json::View& object, std::string_view key) {
    return object[key].string().value_or("");
}

std::string shortened(std::vector<std::string> items) {
    if (const auto count = items.size(); count > most_callers_shown) {
        items.resize(most_callers_shown);
        items.push_back(std::to_string(count - most_callers_shown) + " more");
    }
    return text::join(items, "; ");
}

// doctor probes only op-node. Any other node calls its conductor only when it leads.
std::string let_it_lead(const std::string& id) {
    return ", and restart the node. Unless it is op-node, then let " + id +
           " lead once: " + cluster_view::command_for("transfer --to", id);
}

std::string age_of(const json::View& caller) {
    return std::to_string(caller["secondsAgo"].i64().value_or(0)) + " s ago";
}

class LockExamination {
public:
    LockExamination(const cluster_view::Cluster& cluster, const std::map<std::string, MemberFacts>& facts)
        : cluster_{cluster}, facts_{facts} {}

    std::vector<Finding> run() && {
        for (const auto& member : cluster_.members) {
            if (!known(member.id)) {
                add(member.id, Grade::skipped, why_skipped(member, facts_.at(member.id)));
                continue;
            }
            show_ports(member.id);
            check_public_ports(member.id);
            show_expiry(member.id, "certificate", "certificate");
            show_expiry(member.id, "authority", "CA");
            check_files(member.id);
        }
        check_step("tlsMode", "tls.mode", "prefer", "require", &LockExamination::check_tls);
        check_step("authMode", "auth.mode", "warn", "enforce", &LockExamination::check_auth);
        return std::move(findings_);
    }

private:
    /// The ids of the members, by mode.
    using Modes = std::map<std::string, std::vector<std::string>>;

    void add(const std::string& id, Grade grade, const std::string& sentence, const std::string& fix = {}) {
        using cluster_view::printable;
        findings_.push_back({"locks", printable(id), grade, printable(sentence), printable(fix)});
    }

    [[nodiscard]] json::View diagnostics(const std::string& id) const {
        return json::View::parse(facts_.at(id).diagnostics);
    }
    [[nodiscard]] json::View locks(const std::string& id) const { return diagnostics(id)["locks"]; }
    [[nodiscard]] bool known(const std::string& id) const {
        return facts_.contains(id) && locks(id)["tlsMode"].exists();
    }

    [[nodiscard]] std::string audience(const std::string& id, const std::string& port) const {
        const auto state = locks(id);
        const bool tls = field(state, "tlsMode") == "require";
        if (port == "rpc" && field(state, "authMode") == "enforce")
            return tls ? "credentials, with TLS or from loopback" : "credentials";
        const std::string anyone = state["whyOpen"][port].string() == "" ? "private addresses" : "everybody";
        if (port == "rpc") return tls ? anyone + ", with TLS or from loopback" : anyone;
        if (port != "raft") return tls ? "everybody, with TLS" : "everybody";
        if (tls) return "members";
        std::vector<std::string> networks;
        for (const auto& network : state["allowCidr"].elements())
            networks.push_back(network.string().value_or(""));
        return networks.empty() ? anyone : "everybody in " + text::join(networks);
    }

    void show_ports(const std::string& id) {
        std::vector<std::string> audiences;
        std::map<std::string, std::vector<std::string>> ports;
        for (const auto& port : locks(id)["ports"].elements()) {
            const auto who = audience(id, field(port, "port"));
            if (!ports.contains(who)) audiences.push_back(who);
            ports[who].push_back(field(port, "port") + " on " + field(port, "host"));
        }
        for (const auto& who : audiences) add(id, Grade::ok, "open to " + who + ": " + text::join(ports[who]));
    }

    // NAT can lead public callers to a private address, so only loopback is out of their reach.
    void check_public_ports(const std::string& id) {
        for (const auto& port : locks(id)["ports"].elements()) {
            const auto name = field(port, "port");
            const auto why = field(locks(id)["whyOpen"], name);
            if (why.empty() || is_loopback_host(field(port, "host"))) continue;
            add(id, Grade::warning,
                text::concat("The ", name, " port of ", id, " stays open to public addresses, because ", why,
                             "."),
                text::concat("Unless a firewall protects the port, set ",
                             name == "rpc" ? "auth.mode=enforce" : "tls.mode=require",
                             " as security.md describes."));
        }
    }

    // `status` reports the one that expires soon.
    void show_expiry(const std::string& id, const std::string& key, const std::string& what) {
        const auto seconds = locks(id)[key + "ExpiresInSeconds"].i64();
        if (!seconds) return;
        const std::chrono::seconds left{*seconds};
        const std::chrono::seconds lifetime{locks(id)[key + "LifetimeSeconds"].i64().value_or(INT64_MAX)};
        if (!expires_soon(left, lifetime))
            add(id, Grade::ok, "its " + what + " expires in " + time_left_text(left));
    }

    void check_files(const std::string& id) {
        for (const auto& file : locks(id)["exposedFiles"].elements())
            add(id, Grade::warning,
                "Every user on the host of " + id + " has access to " + field(file, "path") + " (" +
                    field(file, "option") + ").",
                "Give the file to the daemon's group, and run chmod 0640 on it. If the host has other users, "
                "replace the secret.");
        for (const auto& warning : locks(id)["warnings"].elements())
            if (const auto text = warning.string().value_or(""); !cluster_view::read_error(text).open_secret)
                add(id, Grade::warning, text + ".", "Correct the file on " + id + ".");
    }

    void check_step(const char* key, const std::string& option, const std::string& middle,
                    const std::string& last, void (LockExamination::*check_member)(const Member&)) {
        Modes modes;
        for (const auto& member : cluster_.members)
            if (known(member.id)) modes[field(locks(member.id), key)].push_back(member.id);
        if (modes.empty()) return;
        if (!modes.contains(middle) && !modes.contains(last))
            return add(
                "", Grade::ok,
                option + " is off; to secure the ports, run conductorctl secure init and follow security.md");
        const auto before = findings_.size();
        compare_modes(modes, option, middle, last);
        for (const auto& member : cluster_.members) {
            if (known(member.id))
                (this->*check_member)(member);
            else
                report_unknown(member, text::concat(option, "=", last));
        }
        const bool clean = std::all_of(findings_.begin() + static_cast<std::ptrdiff_t>(before), findings_.end(),
                                       [](const Finding& finding) { return finding.grade == Grade::ok; });
        if (clean && modes.contains(middle))
            add("", Grade::ok, option + "=" + last + " would lock out no member and no recent caller");
    }

    void compare_modes(const Modes& modes, const std::string& option, const std::string& middle,
                       const std::string& last) {
        if (modes.size() < 2) return;
        std::vector<std::string> parts;
        for (const auto& [mode, ids] : modes) parts.push_back(mode + " on " + text::join(ids));
        const auto differs = option + " differs: " + text::join(parts, "; ") + ".";
        if (!modes.contains("off"))
            return add("", Grade::warning, differs,
                       "Give " + option + " one value on all members, and reload them.");
        // Under auth.mode=off a member still presents its credentials.
        const bool locks_out = option == "tls.mode";
        const auto off = text::join(modes.at("off"));
        add("", locks_out && modes.contains(last) ? Grade::error : Grade::warning,
            differs + (locks_out ? " " + last + " locks out " + off + "." : ""),
            "Set " + option + "=" + middle + " on " + off + " and reload, before any member has " + last + ".");
    }

    // Nothing shows that such a member could follow, so the step is not declared safe.
    void report_unknown(const Member& member, const std::string& step) {
        if (member.report && !member.conductord)
            return add(member.id, Grade::warning,
                       member.id + " runs op-conductor, which " + step + " locks out.",
                       "Upgrade " + member.id + " first.");
        add(member.id, Grade::warning, "It is unknown whether " + step + " locks out " + member.id + ".",
            "Fix the other findings of " + member.id + ", and run the command again.");
    }

    void check_tls(const Member& member) {
        const auto& id = member.id;
        const auto mode = field(locks(id), "tlsMode");
        if (mode == "off") return;
        // compare_modes() and report_unknown() name the members that have no TLS at all.
        const auto has_tls = [this](const std::string& other) {
            return known(other) && field(locks(other), "tlsMode") != "off";
        };
        // A link that loses large packets stalls handshakes. The check `ports` has the remedy for that.
        const auto can_judge = [&](const std::string& other) {
            return has_tls(other) && !has_black_hole(diagnostics(id)["connections"], other);
        };
        std::set<std::string> failed;
        for (const auto& handshake : diagnostics(id)["connections"]["handshakes"].elements()) {
            const auto other = field(handshake, "id");
            if (!handshake["error"].exists() || !can_judge(other)) continue;
            failed.insert(other);
            add(id, Grade::warning,
                text::concat("TLS from ", id, " to the ", field(handshake, "port"), " port of ", other,
                             " fails, so tls.mode=require disconnects them: ", field(handshake, "error")),
                "Give both a tls.ca that holds the CAs of both certificates, and reload them.");
        }
        for (const auto& peer : locks(id)["plainPeers"].elements()) {
            const auto other = field(peer, "id");
            if (can_judge(other) && !failed.contains(other))
                add(id, Grade::warning,
                    text::concat("The Raft connection between ", id, " and ", other,
                                 " has no TLS: ", field(peer, "why")),
                    "Members try TLS again by themselves. If this stays, read the journal of " + other + ".");
        }
        if (locks(id)["node"]["plain"].boolean() == true)
            add(id, mode == "require" ? Grade::error : Grade::warning,
                "The node of " + id +
                    " has last called without TLS and not on loopback, so under tls.mode=require it cannot "
                    "sequence.",
                "Give the node an https URL, or one on loopback" + let_it_lead(id));
        std::vector<std::string> callers;
        for (const auto& caller : locks(id)["plainCallers"].elements())
            callers.push_back(field(caller, "address") + " on the " + field(caller, "port") + " port, " +
                              age_of(caller));
        if (callers.empty()) return;
        if (mode == "require") return add(id, Grade::ok, "refused without TLS: " + shortened(callers));
        add(id, Grade::warning, "tls.mode=require on " + id + " would lock out: " + shortened(callers) + ".",
            std::string{"Give these clients an https or wss URL and the CA certificate."} + new_record);
    }

    void check_auth(const Member& member) {
        const auto& id = member.id;
        const auto mode = field(locks(id), "authMode");
        if (mode == "off") return;
        std::vector<std::string> callers;
        for (const auto& caller : locks(id)["refusedCallers"].elements()) {
            const auto name = field(caller, "name");
            callers.push_back((name.empty() ? "" : name + " at ") + field(caller, "address") + " (" +
                              field(caller, "method") + " needs " + field(caller, "needs") + ", " +
                              age_of(caller) + ")");
        }
        if (member.voter && !member.is_witness()) check_node_credential(id, mode == "enforce");
        if (mode == "enforce") {
            if (!callers.empty()) add(id, Grade::ok, "refused: " + shortened(callers));
            return;
        }
        if (!callers.empty())
            add(id, Grade::warning,
                "auth.mode=enforce on " + id + " would lock out: " + shortened(callers) + ".",
                std::string{"Give these callers a credential with that role."} + new_record);
    }

    // A node calls its conductor only when it sequences, so a wrong token would first show at a failover.
    void check_node_credential(const std::string& id, bool enforced) {
        const auto node = locks(id)["node"];
        const auto credential = field(node, "credential");
        const auto fix = "Put the present token into the node's conductor URL" + let_it_lead(id);
        if (credential == "superseded")
            add(id, Grade::warning,
                "The node of " + id +
                    " has last shown the older of two tokens. Without that line it could not sequence.",
                fix);
        else if (credential == "refused" && node["hasToken"].boolean() == true)
            add(id, enforced ? Grade::error : Grade::warning,
                "The node of " + id +
                    " has last shown a token that auth.file does not give the role node, so under "
                    "auth.mode=enforce it cannot sequence.",
                fix);
        else if (locks(id)["nodeSeen"].boolean() != true && (!enforced || node.exists()))
            add(id, enforced ? Grade::error : Grade::warning,
                "The node of " + id +
                    " has never shown a credential with the role node, so under auth.mode=enforce it might not "
                    "be able to take over.",
                fix);
    }

    const cluster_view::Cluster& cluster_;
    const std::map<std::string, MemberFacts>& facts_;
    std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> examine_locks(const cluster_view::Cluster& cluster,
                                   const std::map<std::string, MemberFacts>& facts) {
    return LockExamination{cluster, facts}.run();
}

}  // namespace conductor::conductorctl::doctor
