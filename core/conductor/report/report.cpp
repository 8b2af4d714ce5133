#include "core/conductor/report/report.hpp"

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

json::Object object_of(const std::map<std::string, std::string>& texts) {
    json::Object out;
    for (const auto& [key, text] : texts) out.add(key, text);
    return out;
}

std::string block_json(const std::optional<Block>& block) {
    if (!block) return "null";
    return json::Object{}.add("number", block->number).add("hash", block->hash).text();
}

std::string string_at(const json::View& object, std::string_view key) {
    return object[key].string().value_or("");
}

std::vector<std::string> strings_at(const json::View& object, std::string_view key) {
    std::vector<std::string> out;
    for (const auto& item : object[key].elements()) out.push_back(item.string().value_or(""));
    return out;
}

std::optional<Block> read_block(const json::View& block) {
    const auto number = block["number"].u64();
    if (!number) return std::nullopt;
    return Block{*number, string_at(block, "hash")};
}

std::string obstacle_json(const std::optional<StartObstacle>& obstacle) {
    if (!obstacle) return "null";
    json::Array members;
    for (const auto& id : obstacle->members) members.add(id);
    return json::Object{}.add("reason", code_of(obstacle->reason)).add("members", members).text();
}

std::optional<StartObstacle> read_obstacle(const json::View& obstacle) {
    const auto code = obstacle["reason"].string();
    if (!code) return std::nullopt;
    StartObstacle out{read_start_reason(*code)};
    for (const auto& id : obstacle["members"].elements()) out.members.push_back(id.string().value_or(""));
    return out;
}

std::string pause_json(const std::optional<Pause>& pause) {
    if (!pause) return "null";
    return json::Object{}
        .add("sinceMs", pause->since_ms)
        .add("by", pause->by)
        .add("reason", pause->reason)
        .add("drained", pause->drained)
        .text();
}

std::optional<Pause> read_pause(const json::View& pause) {
    if (!pause.is_object()) return std::nullopt;
    return Pause{pause["sinceMs"].i64(), string_at(pause, "by"), string_at(pause, "reason"),
                 pause["drained"].boolean().value_or(false)};
}

std::optional<json::Object> node_json(const std::optional<peer_status::NodeTraits>& node) {
    if (!node) return std::nullopt;
    return json::Object{}
        .add("name", node->name)
        .add("recognised", node->recognised)
        .add("refusedCommitHarms", node->refusal_harms)
        .add("pollingDisturbs", node->polling_disturbs)
        .add("overrideMakesNoBlock", node->override_futile);
}

std::optional<peer_status::NodeTraits> read_node(const json::View& node) {
    if (!node.is_object()) return std::nullopt;
    return peer_status::NodeTraits{.name = string_at(node, "name"),
                                   .refusal_harms = node["refusedCommitHarms"].boolean() == true,
                                   .polling_disturbs = node["pollingDisturbs"].boolean() == true,
                                   .override_futile = node["overrideMakesNoBlock"].boolean() == true,
                                   .recognised = node["recognised"].boolean() != false};
}

json::Array checks_json(const std::vector<CheckState>& checks) {
    json::Array out;
    for (const auto& check : checks)
        out.add(json::Object{}
                    .add("name", check.name)
                    .add("gate", check.gate)
                    .add("verdict", check.verdict)
                    .add("reason", check.reason)
                    .add("broken", check.broken)
                    .add("sinceMs", check.since_ms)
                    .add("cause", check.cause));
    return out;
}

std::vector<CheckState> read_checks(const json::View& checks) {
    std::vector<CheckState> out;
    for (const auto& check : checks.elements())
        out.push_back({string_at(check, "name"), check["gate"].boolean().value_or(true),
                       string_at(check, "verdict"), string_at(check, "reason"),
                       check["broken"].boolean().value_or(false), check["sinceMs"].i64(),
                       check["cause"].string().value_or(string_at(check, "name"))});
    return out;
}

json::Array faults_json(const std::vector<PluginFault>& faults) {
    json::Array out;
    for (const auto& fault : faults)
        out.add(json::Object{}
                    .add("instance", fault.instance)
                    .add("plugin", fault.plugin)
                    .add("crashed", fault.crashed)
                    .add("hangs", fault.hangs)
                    .add("error", fault.error));
    return out;
}

json::Array missing_json(const std::vector<MissingPlugin>& plugins) {
    json::Array out;
    for (const auto& one : plugins)
        out.add(json::Object{}
                    .add("instance", one.instance)
                    .add("error", one.error)
                    .add("runs", one.runs)
                    .add("needed", one.needed));
    return out;
}

std::vector<MissingPlugin> read_missing(const json::View& plugins) {
    std::vector<MissingPlugin> out;
    for (const auto& one : plugins.elements())
        out.push_back({string_at(one, "instance"), string_at(one, "error"), one["runs"].boolean() == true,
                       one["needed"].boolean() == true});
    return out;
}

std::vector<PluginFault> read_faults(const json::View& faults) {
    std::vector<PluginFault> out;
    for (const auto& fault : faults.elements())
        out.push_back({string_at(fault, "instance"), string_at(fault, "plugin"),
                       fault["crashed"].boolean() == true, string_at(fault, "error"),
                       fault["hangs"].boolean() == true});
    return out;
}

std::string branch_json(Branch branch) {
    if (branch == Branch::unknown) return "null";
    return json::quote(branch == Branch::forked ? "forked" : "on_chain");
}

Branch read_branch(const std::string& code) {
    if (code == "forked") return Branch::forked;
    return code == "on_chain" ? Branch::on_chain : Branch::unknown;
}

// Version 0.1 sends only sentences. This is the one place that reads them. Its `startError` ends with
// ` (code)` or ` (code: id id)`.
void read_sentences_of_0_1(Report& report) {
    report.address_moved = report.not_ready.starts_with("listed as ");
    report.vote_held = report.not_ready == "vote is held";
    const std::string_view error = report.start_error;
    if (error.empty()) return;
    auto& obstacle = report.start_obstacle.emplace();
    const auto open = error.rfind(" (");
    if (open == std::string_view::npos || !error.ends_with(')')) return;
    const auto words = text::split(error.substr(open + 2, error.size() - open - 3), ' ');
    if (words.empty()) return;
    obstacle.reason = read_start_reason(text::trim(words.front(), ":"));
    if (obstacle.reason != StartReason::unknown) obstacle.members.assign(words.begin() + 1, words.end());
}

std::string log_end_json(const Report& report) {
    const auto& end = report.log_end;
    if (!end) return "null";
    json::Object out;
    out.add("number", end->block.number).add("hash", end->block.hash);
    out.add("parentHash", end->parent).add("commitFailed", end->commit_failed);
    return out.add("timestamp", report.log_end_timestamp_s).add("nodeHasLeft", report.off_log).text();
}

std::optional<LogEnd> read_log_end(const json::View& in) {
    const auto block = read_block(in);
    if (!block) return std::nullopt;
    return LogEnd{*block, in["parentHash"].string().value_or(""), in["commitFailed"].boolean() == true};
}

}  // namespace

std::uint64_t recovery_term(std::string_view cluster_id) {
    const auto dash = cluster_id.find('-');
    if (dash == std::string_view::npos) return 0;
    return text::to_integer<std::uint64_t>(cluster_id.substr(dash + 1)).value_or(0);
}

std::string events_json(const std::vector<Event>& events) {
    json::Array out;
    for (const auto& event : events) {
        json::Object entry;
        entry.add("unixMs", event.unix_ms).add("term", event.term).add("kind", event.kind);
        entry.add("member", event.member).add("reason", event.reason);
        if (!event.by.empty()) entry.add("by", event.by);
        if (event.planned) entry.add("planned", true);
        if (event.last_block_ms != 0) entry.add("lastBlockMs", event.last_block_ms);
        if (event.first_block_ms != 0) entry.add("firstBlockMs", event.first_block_ms);
        if (!event.target.empty()) entry.add("target", event.target);
        if (!event.choice.empty()) entry.add("choice", event.choice);
        out.add(entry);
    }
    return out.text();
}

std::vector<Event> read_events(std::string_view text) {
    std::vector<Event> events;
    for (const auto& event : json::View::parse(text).elements())
        events.push_back({event["unixMs"].i64().value_or(0), event["term"].u64().value_or(0),
                          string_at(event, "kind"), string_at(event, "member"), string_at(event, "reason"),
                          string_at(event, "by"), event["planned"].boolean().value_or(false),
                          event["lastBlockMs"].i64().value_or(0), event["firstBlockMs"].i64().value_or(0),
                          string_at(event, "target"), string_at(event, "choice")});
    return events;
}

std::string observers_json(const std::vector<ObserverState>& observers) {
    json::Array out;
    for (const auto& observer : observers) {
        json::Array open;
        for (const auto& told : observer.open)
            open.add(json::Object{}
                         .add("key", told.key)
                         .add("code", told.code)
                         .add("member", told.member)
                         .add("text", told.text)
                         .add("fix", told.fix)
                         .add("critical", told.critical)
                         .add("toldMs", told.told_ms)
                         .add("seen", told.seen)
                         .add("causes", told.causes)
                         .add("likeness", told.likeness)
                         .add("filtered", told.filtered));
        json::Object ended;
        for (const auto& [key, at] : observer.ended) ended.add(key, at);
        out.add(json::Object{}
                    .add("name", observer.name)
                    .add("sinceMs", observer.since_ms)
                    .add("open", open)
                    .add("ended", ended));
    }
    return out.text();
}

std::vector<ObserverState> read_observers(std::string_view text) {
    std::vector<ObserverState> out;
    for (const auto& observer : json::View::parse(text).elements()) {
        out.push_back({string_at(observer, "name"), observer["sinceMs"].i64().value_or(0)});
        for (const auto& told : observer["open"].elements())
            out.back().open.push_back(
                {string_at(told, "key"), string_at(told, "code"), string_at(told, "member"),
                 string_at(told, "text"), string_at(told, "fix"), told["critical"].boolean() == true,
                 told["toldMs"].i64().value_or(1), told["seen"].boolean().value_or(true),
                 strings_at(told, "causes"), string_at(told, "likeness"), told["filtered"].boolean() == true});
        for (const auto& [key, at] : observer["ended"].members()) out.back().ended[key] = at.i64().value_or(0);
    }
    return out;
}

std::string to_json(const Report& report) {
    json::Array servers;
    for (const auto& server : report.servers)
        servers.add(json::Object{}
                        .add("id", server.id)
                        .add("address", server.address)
                        .add("voter", server.voter)
                        .add("rpc", server.rpc));
    json::Array contacts;
    for (const auto& contact : report.contacts)
        contacts.add(json::Object{}.add("id", contact.id).add("ageMs", contact.age_ms).add("lag", contact.lag));
    return json::Object{}
        .add("id", report.id)
        .add("version", report.version)
        .add("unixMs", report.unix_ms)
        .add("leader", report.leader)
        .add("leaderId", report.leader_id)
        .add("term", report.term)
        .add("address", report.address)
        .add("servers", servers)
        .add("membershipVersion", report.membership_version)
        .add("clusterId", report.cluster_id)
        .add("refusedLeader", report.refused_leader)
        .add("voteHeld", report.vote_held)
        .add("notReady", report.not_ready)
        .add("addressMoved", report.address_moved)
        .add("awaitedPeers", report.awaited_peers)
        .add("displaced", report.displaced)
        .add("health", report.health)
        .add("healthReason", report.health_reason)
        .add("paused", report.paused)
        .raw("pause", pause_json(report.pause))
        .add("overridden", report.overridden)
        .add("overrideUntilMs", report.override_until_ms)
        .add("overrideEnding", report.override_ending)
        .raw("overrideHead", block_json(report.override_head))
        .add("heldOverrides", report.held_overrides)
        .add("overrideEnded", report.override_ended)
        .add("sequencing", report.sequencing)
        .add("startError", report.start_error)
        .raw("startObstacle", obstacle_json(report.start_obstacle))
        .add("publishesUnstored", report.publishes_unstored)
        .raw("head", block_json(report.head))
        .raw("storedHead", block_json(report.stored_head))
        .raw("logEnd", log_end_json(report))
        .raw("branch", branch_json(report.branch))
        .add("offersRival", report.offers_rival)
        .add("nodeObstacle", report.node_obstacle)
        .add("left", report.left)
        .add("abandoned", report.abandoned)
        .add("followsReorganisations", report.follows_reorganisations)
        .add("receivesBlocks", report.receives_blocks)
        .add("stranded", report.stranded)
        .add("headAgeMs", report.head_age_ms)
        .add("storedHeadAgeMs", report.stored_head_age_ms)
        .add("watchedMs", report.watched_ms)
        .add("settings", object_of(report.settings))
        .raw("events", events_json(report.events))
        .add("blockTimeMs", report.block_time_ms)
        .add("continues", report.continues)
        .add("priority", report.priority)
        .add("gaveUp", report.gave_up)
        .add("gossipMissingMs", report.gossip_missing_ms)
        .add("witness", report.witness)
        .add("hasBuilder", report.has_builder)
        .add("relayConnected", report.relay_connected)
        .add("contacts", contacts)
        .add("unreachablePeers", report.unreachable_peers)
        .add("unknownPeers", report.unknown_peers)
        .add("tlsMode", report.tls_mode)
        .add("certificateLeftMs", report.certificate_left_ms)
        .add("certificateExpiresSoon", report.certificate_expires_soon)
        .add("certificateHosts", report.certificate_hosts)
        .add("exhausted", report.exhausted)
        .add("reloadRefused", report.reload_refused)
        .add("restartPending", report.restart_pending)
        .add("checks", checks_json(report.checks))
        .add("pluginFaults", faults_json(report.plugin_faults))
        .raw("observers", observers_json(report.observers))
        .add("relapseWaitMs", report.relapse_wait_ms)
        .add("loopbackPeers", report.loopback_peers)
        .add("configuredPeers", object_of(report.configured_peers))
        .add("unknownKeys", report.unknown_keys)
        .add("keepsUnknownKeys", report.keeps_unknown_keys)
        .add("unknownLayout", report.unknown_layout)
        .add("wrongHash", report.wrong_hash)
        .add("missingPlugins", missing_json(report.missing_plugins))
        .add("wrongChain", report.wrong_chain)
        .add("readers", report.readers)
        .add("node", node_json(report.node))
        .add("guardsCommits", report.guards_commits)
        .add("changedPlugins", report.changed_plugins)
        .add("drainedPeers", report.drained_peers)
        .text();
}

std::optional<Report> read_report(std::string_view text) {
    const auto in = json::View::parse(text);
    const auto leader = in["leader"].boolean();
    const auto paused = in["paused"].boolean();
    Report report;
    report.id = string_at(in, "id");
    if (report.id.empty() || !leader || !paused) return std::nullopt;
    report.version = string_at(in, "version");
    report.unix_ms = in["unixMs"].i64();
    report.leader = *leader;
    report.leader_id = string_at(in, "leaderId");
    report.term = in["term"].u64();
    report.address = string_at(in, "address");
    for (const auto& server : in["servers"].elements()) {
        const auto voter = server["voter"].boolean();
        if (!voter || string_at(server, "id").empty()) return std::nullopt;
        report.servers.push_back(
            {string_at(server, "id"), string_at(server, "address"), *voter, string_at(server, "rpc")});
    }
    report.membership_version = in["membershipVersion"].u64().value_or(0);
    report.cluster_id = string_at(in, "clusterId");
    report.refused_leader = string_at(in, "refusedLeader");
    report.vote_held = in["voteHeld"].boolean().value_or(false);
    report.not_ready = string_at(in, "notReady");
    report.displaced = in["displaced"].boolean().value_or(false);
    for (const auto& id : in["awaitedPeers"].elements())
        report.awaited_peers.push_back(id.string().value_or(""));
    report.health = string_at(in, "health");
    report.health_reason = string_at(in, "healthReason");
    report.paused = *paused;
    report.overridden = in["overridden"].boolean().value_or(false);
    report.pause = read_pause(in["pause"]);
    report.override_until_ms = in["overrideUntilMs"].i64();
    report.override_ending = in["overrideEnding"].boolean().value_or(false);
    for (const auto& id : in["heldOverrides"].elements())
        report.held_overrides.push_back(id.string().value_or(""));
    report.override_ended = in["overrideEnded"].boolean().value_or(false);
    report.sequencing = in["sequencing"].boolean();
    report.start_error = string_at(in, "startError");
    if (const auto moved = in["addressMoved"].boolean()) {
        report.address_moved = *moved;
        report.start_obstacle = read_obstacle(in["startObstacle"]);
    } else {
        read_sentences_of_0_1(report);
    }
    report.publishes_unstored = in["publishesUnstored"].boolean().value_or(false);
    report.head = read_block(in["head"]);
    report.stored_head = read_block(in["storedHead"]);
    report.log_end = read_log_end(in["logEnd"]);
    report.log_end_timestamp_s = in["logEnd"]["timestamp"].u64();
    report.off_log = in["logEnd"]["nodeHasLeft"].boolean() == true;
    report.override_head = read_block(in["overrideHead"]);
    report.branch = read_branch(string_at(in, "branch"));
    report.offers_rival = in["offersRival"].boolean().value_or(false);
    report.node_obstacle = string_at(in, "nodeObstacle");
    report.left = in["left"].boolean().value_or(false);
    report.abandoned = in["abandoned"].boolean().value_or(false);
    report.follows_reorganisations = in["followsReorganisations"].boolean().value_or(false);
    report.receives_blocks = in["receivesBlocks"].boolean().value_or(false);
    report.stranded = in["stranded"].boolean().value_or(false);
    report.head_age_ms = in["headAgeMs"].i64();
    report.stored_head_age_ms = in["storedHeadAgeMs"].i64();
    report.watched_ms = in["watchedMs"].i64();
    for (const auto& [name, value] : in["settings"].members())
        report.settings[name] = value.string().value_or("");
    report.events = read_events(in["events"].raw());
    report.block_time_ms = in["blockTimeMs"].i64();
    report.continues = string_at(in, "continues");
    report.priority = in["priority"].u64().value_or(0);
    report.gave_up = in["gaveUp"].boolean().value_or(false);
    report.gossip_missing_ms = in["gossipMissingMs"].i64();
    report.witness = in["witness"].boolean().value_or(false);
    report.has_builder = in["hasBuilder"].boolean().value_or(false);
    report.relay_connected = in["relayConnected"].boolean();
    for (const auto& contact : in["contacts"].elements())
        report.contacts.push_back({string_at(contact, "id"), contact["ageMs"].i64(), contact["lag"].u64()});
    report.unreachable_peers = strings_at(in, "unreachablePeers");
    report.unknown_peers = strings_at(in, "unknownPeers");
    report.relapse_wait_ms = in["relapseWaitMs"].i64();
    for (const auto& [id, url] : in["configuredPeers"].members())
        report.configured_peers[id] = url.string().value_or("");
    report.loopback_peers = strings_at(in, "loopbackPeers");
    report.unknown_keys = strings_at(in, "unknownKeys");
    report.keeps_unknown_keys = in["keepsUnknownKeys"].boolean();
    report.unknown_layout = string_at(in, "unknownLayout");
    report.wrong_hash = string_at(in, "wrongHash");
    report.wrong_chain = string_at(in, "wrongChain");
    if (in["readers"].raw().starts_with('[')) report.readers = strings_at(in, "readers");
    report.tls_mode = string_at(in, "tlsMode");
    report.certificate_left_ms = in["certificateLeftMs"].i64();
    report.certificate_expires_soon = in["certificateExpiresSoon"].boolean() == true;
    report.certificate_hosts = strings_at(in, "certificateHosts");
    report.exhausted = string_at(in, "exhausted");
    report.reload_refused = string_at(in, "reloadRefused");
    report.restart_pending = strings_at(in, "restartPending");
    report.checks = read_checks(in["checks"]);
    report.plugin_faults = read_faults(in["pluginFaults"]);
    report.missing_plugins = read_missing(in["missingPlugins"]);
    report.changed_plugins = strings_at(in, "changedPlugins");
    if (in["drainedPeers"].is_array()) report.drained_peers = strings_at(in, "drainedPeers");
    report.observers = read_observers(in["observers"].raw());
    report.node = read_node(in["node"]);
    report.guards_commits = in["guardsCommits"].boolean().value_or(false);
    return report;
}

std::vector<Report> read_reports(std::string_view text) {
    std::vector<Report> reports;
    for (const auto& element : json::View::parse(text).elements())
        if (auto report = read_report(element.raw())) reports.push_back(std::move(*report));
    return reports;
}

}  // namespace conductor::cluster_view
