// The check `standby` of doctor: the settings that only a leader uses.
#include <algorithm>
#include <array>

#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/doctor/checks.hpp"

namespace conductor::conductorctl::doctor {

namespace {

struct ProbeFault {
    std::string_view result;
    Grade grade;
    std::string_view fact;  ///< continues "The node of ID"
    std::string_view remedy;
};

constexpr auto probe_faults = std::to_array<ProbeFault>({
    {"unreachable", Grade::error, "does not reach a conductor, so it could not take over",
     "Correct op-node's conductor URL, OP_NODE_CONDUCTOR_RPC, with the port"},
    {"other_conductor", Grade::error, "calls another member's conductor, so it could not take over",
     "Point OP_NODE_CONDUCTOR_RPC at the conductor on op-node's own host"},
    {"told_to_lead", Grade::error, "calls another member's conductor, which leads, or it has kept an override",
     "Check that OP_NODE_CONDUCTOR_RPC names the conductor on op-node's own host"},
    {"credential", Grade::error, "shows its conductor no token that may commit, so it could not take over",
     "Put a token with the role node into OP_NODE_CONDUCTOR_RPC"},
    {"certificate", Grade::error, "fails the TLS handshake with its conductor, so it could not take over",
     "Let op-node trust the CA in tls.ca, as with SSL_CERT_FILE, and give OP_NODE_CONDUCTOR_RPC a host that "
     "the conductor's certificate names"},
    {"wrong_scheme", Grade::error, "and its conductor disagree about TLS, so it could not take over",
     "Begin OP_NODE_CONDUCTOR_RPC with https:// if tls.mode is require, and with http:// if it is off"},
    {"public_address", Grade::warning,
     "calls its conductor from a public address, so its first commits would be refused for some seconds",
     "Give OP_NODE_CONDUCTOR_RPC a private address, or a token with the role node"},
});

Finding probe_finding(const cluster_view::Member& member, const MemberFacts& facts) {
    const auto probe = json::View::parse(facts.node_probe);
    const auto result = probe["result"].string().value_or("inconclusive");
    auto detail = probe["detail"].string().value_or("");
    if (result == "ok") return {"standby", member.id, Grade::ok, "its node reaches it, and may commit"};
    if (const auto* fault = std::ranges::find(probe_faults, result, &ProbeFault::result);
        fault != probe_faults.end())
        return {"standby", member.id, fault->grade,
                text::concat("The node of ", member.id, " ", fault->fact,
                             detail.empty() ? "." : " (" + detail + ")."),
                text::concat(fault->remedy, ". Then restart op-node on ", member.id, ".")};
    if (facts.node_probe.empty())
        return {"standby", member.id, Grade::skipped,
                "its node was not probed, because its conductor offers no probe, or has not answered"};
    if (detail.empty()) detail = "its node has given an unexpected answer";
    return {
        "standby", member.id, Grade::skipped,
        (result == "not_probed" ? "its node was not probed, because " : "the probe is inconclusive, because ") +
            detail};
}

}  // namespace

std::vector<Finding> examine_standbys(const cluster_view::Cluster& cluster,
                                      const std::map<std::string, MemberFacts>& facts) {
    std::vector<Finding> findings;
    std::vector<std::string> with_miner, without_miner;
    for (const auto& member : cluster.members) {
        if (!member.report || member.is_witness()) continue;
        const auto& own = facts.at(member.id);
        if (!member.report->leader) findings.push_back(probe_finding(member, own));
        const auto has_miner =
            json::View::parse(own.diagnostics)["connections"]["engine"]["minerApi"].boolean();
        if (has_miner && !cluster.on_other_chain(member))
            (*has_miner ? with_miner : without_miner).push_back(member.id);
    }
    // A chain whose batcher does not throttle has the API on no engine.
    for (const auto& id : with_miner.empty() ? std::vector<std::string>{} : without_miner)
        findings.push_back(
            {"standby", id, Grade::warning,
             text::concat("The engine of ", id, " lacks the miner API, unlike that of ", text::join(with_miner),
                          ". A batcher that throttles exits when ", id, " leads."),
             "Add miner to --http.api of that engine, and restart it."});
    return findings;
}

}  // namespace conductor::conductorctl::doctor
