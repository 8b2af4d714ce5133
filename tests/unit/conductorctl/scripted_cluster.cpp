#include "tests/unit/conductorctl/scripted_cluster.hpp"

#include <algorithm>
#include <sstream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/tools/conductorctl/cli/command_table.hpp"
#include "core/tools/conductorctl/cluster/surroundings.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::test {

namespace {

using conductorctl::Response;

Response success(const std::string& json) {
    return Response{boost::system::in_place_value, json};
}

Response remote_error(std::int64_t code, const std::string& message) {
    http::RpcFailure failure;
    failure.kind = http::RpcFailure::Kind::remote;
    failure.code = code;
    failure.message = message;
    return failure;
}

Response unknown_method() {
    return remote_error(-32601, "the method does not exist/is not available");
}

class Script final : public conductorctl::Surroundings {
public:
    explicit Script(ScriptedCluster& cluster) : cluster_{cluster} {}

    [[nodiscard]] Instant now() const override { return now_; }
    [[nodiscard]] std::int64_t unix_ms() const override { return 0; }
    void sleep(Duration time) override { now_ += time; }
    [[nodiscard]] config::LocalDaemon local_daemon(const conductorctl::Context&) const override { return {}; }
    std::vector<std::string> dial_all(const std::vector<std::string>& addresses, Duration) override {
        return {addresses.size(), conductorctl::dial_refused};
    }

    cluster_view::Survey survey(const cluster_view::SurveyPlan& plan) override {
        cluster_.on_survey();
        if (auto& leader = cluster_.reports.at("a"); producing_) {
            leader.sequencing = true;
            leader.head = leader.stored_head = report::Block{leader.head.value().number + 1, "0xee"};
        }
        cluster_view::SurveyRounds rounds{plan};
        for (auto queries = rounds.next(); !queries.empty(); queries = rounds.next()) {
            for (auto& [contact, member] : queries) {
                const auto& id = contact.conductor.url.host;
                if (cluster_.silent.contains(id)) continue;
                member.report = cluster_.reports.at(id);
                member.conductord = !cluster_.op_conductors.contains(id);
            }
        }
        return rounds.result();
    }

    std::vector<Response> call_all(const std::vector<http::RpcCall>& calls) override {
        std::vector<Response> responses;
        responses.reserve(calls.size());
        for (const auto& call : calls) responses.push_back(serve(call));
        return responses;
    }

private:
    [[nodiscard]] Response ask_node(const report::Report& report, const std::vector<json::View>& params) const {
        const auto method = params.at(0).string();
        if (method == "admin_sequencerActive") return success(report.sequencing == true ? "true" : "false");
        if (method == "block_at") {
            const auto found = cluster_.hashes.find(std::stoull(params.at(1).string().value()));
            return success(found == cluster_.hashes.end() ? "null"
                                                          : json::Object{}.add("hash", found->second).text());
        }
        const auto head = cluster_.own_head.value_or(report.head.value());
        return success(json::Object{}
                           .add("unsafe_l2", json::Object{}.add("number", head.number).add("hash", head.hash))
                           .text());
    }

    Response serve(const http::RpcCall& call) {
        auto& report = cluster_.reports.at(call.url.host);
        const auto params = json::View::parse(call.params).elements();
        if (call.method == "conductor_callNode") return ask_node(report, params);
        if (call.method == "conductor_active") return success("true");
        if (call.method == "conductor_peerStatus")
            return success(json::Object{}.raw("seenOverrides", cluster_.seen_overrides).text());
        if (call.method == "conductor_effectiveConfig") return unknown_method();
        cluster_.on_change();
        if (call.method == "conductor_resetUnsafeHead") {
            if (!serves_reset(report)) return unknown_method();
            if (params.at(0).string() != report.head.value().hash) return remote_error(-32000, "another head");
        }
        cluster_.changes.push_back(report.id + " " + call.method + " " + call.params);
        report.peers.overridden.clear();
        producing_ = true;
        return success("null");
    }

    ScriptedCluster& cluster_;
    Instant now_{};
    bool producing_{false};  // every change is taken to let the leader start
};

}  // namespace

ScriptedCluster::ScriptedCluster() {
    for (const auto* id : {"a", "b", "c"}) add(id, true);
}

report::Report& ScriptedCluster::add(const std::string& id, bool voter) {
    Report report{.id = id, .leader = id == "a", .leader_id = "a", .term = 2, .address = id + ":1"};
    if (!reports.empty()) report.servers = reports.begin()->second.servers;
    report.membership_version = 5;
    report.health = report::Health::stalled;
    report.sequencing = false;
    report.head = report.stored_head = Block{100, "0x64"};
    report.fork.branch = cluster_view::Branch::on_chain;
    report.fork.follows_reorganisations = true;
    report.head_age_ms = report.stored_head_age_ms = report.watched_ms = 60'000;
    reports[id] = report;
    for (auto& [name, each] : reports) each.servers.push_back({id, id + ":1", voter, "http://" + id});
    return reports[id];
}

ScriptedCluster::Run ScriptedCluster::run(const std::string& command,
                                          const std::map<std::string, std::string>& values) {
    std::ostringstream output;
    Script script{*this};
    conductorctl::Context context{output, output};
    context.command = command;
    context.surroundings = &script;
    context.values = {{"--rpc", {"http://a"}}, {"--yes", {"true"}}, {"--wait", {"10s"}}};
    for (const auto& [name, value] : values) context.values[name] = {value};
    const auto commands = conductorctl::all_commands();
    int code = 0;
    try {
        code = std::ranges::find(commands, command, &conductorctl::Command::name)->run(context);
    } catch (const conductorctl::CommandError& error) {
        code = context.report(error);
    }
    return {code, output.str()};
}

}  // namespace conductor::test
