// The RPC server of a simulated conductor: the methods that conductorctl calls.
#include "conductor.hpp"
#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/addressee.hpp"
#include "core/opstack/bindings/node_call_facts.hpp"
#include "core/raft/consensus/describe.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr std::int64_t application_error = -32000;
constexpr std::int64_t method_not_found = -32601;

json::Object block_json(const Block& block) {
    json::Object out;
    out.add("hash", to_hex(block.hash))
        .add("number", block.number.value())
        .add("parentHash", to_hex(block.parent));
    return out;
}

/// `already` is op-node's error if it is in the wanted state.
RpcAnswer node_result(const control::Answer& answer, const char* already) {
    if (const auto* failed = std::get_if<control::Failed>(&answer)) return {failed->text, application_error};
    const auto& done = std::get<control::Done>(answer);
    if (done.already) return {already, application_error};
    return {done.head ? json::quote(to_hex(*done.head)) : "null"};
}

}  // namespace

void Conductor::serve(const RpcRequest& request, const Respond<RpcAnswer>& respond) {
    static const std::map<std::string, consensus::Change> changes{
        {"conductor_addServerAsVoter", consensus::Change::add_voter},
        {"conductor_addServerAsNonvoter", consensus::Change::add_nonvoter},
        {"conductor_demoteVoter", consensus::Change::demote_voter},
        {"conductor_removeServer", consensus::Change::remove_server}};
    const auto& method = request.method;
    const auto params = json::View::parse(request.params).elements();
    const auto param = [&](std::size_t place) { return place < params.size() ? params[place] : json::View{}; };
    const Done done = [respond](const std::string& error) {
        respond(error.empty() ? RpcAnswer{} : RpcAnswer{error, application_error});
    };
    if (http::is_for_another(request.query, host.id))
        return respond({"this is " + host.id, http::misdirected_request});

    if (method == "conductor_status")
        return report([respond](const report::Report& state) { respond({to_json(state)}); });
    if (method == "conductor_peerStatus")
        return member_.own_status(
            [respond](const peer_status::Status& status) { respond({status_json(status)}); });
    if (method == "conductor_peers") return respond({peer_status::table_json(member_.peers())});
    if (method == "conductor_active") return respond({member_.loop().paused() ? "false" : "true"});
    if (method != "conductor_callNode" || param(0).string() != "optimism_syncStatus") world.disturb();
    if (method == "conductor_pause")
        return member_.orders().pause_for(
            {request.caller, param(0).is_object() && !param(0)["keep"].exists(),
             param(0)["reason"].string().value_or(""), param(0)["drain"].boolean() == true,
             param(0).is_object() ? control::PauseLasts::until_resume : control::PauseLasts::until_restart},
            done);
    if (method == "conductor_resume") {
        member_.history().operator_call(method, "[]", request.caller);
        return member_.orders().resume(done);
    }
    if (method == "conductor_overrideLeader") {
        control::LeaderOverride order{param(0).boolean() == true, std::nullopt, request.caller};
        if (const auto seconds = param(1).i64()) order.lasts = std::chrono::seconds{*seconds};
        return member_.orders().override_leader(order, done);
    }
    if (method == "conductor_waivePeerCheck") return member_.orders().waive_peer_check(done);
    if (method == "conductor_bootstrap") return member_.bootstrap(done);
    if (const auto change = changes.find(method); change != changes.end())
        return change_members(change->second, params, done);
    if (method.starts_with("conductor_transferLeader")) world.transfer_asked_at = world.schedule.now();
    if (method == "conductor_transferLeader")
        return member_.moves().transfer(std::nullopt, request.caller, done);
    if (method == "conductor_transferLeaderToServer")
        return member_.moves().transfer(ServerId{param(0).string().value_or("")}, request.caller, done);
    if (method == "conductor_resetUnsafeHead") return reset_head(param(0).string().value_or(""), done, respond);
    if (method == "conductor_callNode")
        return call_node(param(0).string().value_or(""), param(1).string().value_or(""), respond);
    respond({"the method " + method + " does not exist/is not available", method_not_found});
}

void Conductor::change_members(consensus::Change change, const std::vector<json::View>& params,
                               const Done& done) {
    const bool adds = change == consensus::Change::add_voter || change == consensus::Change::add_nonvoter;
    const auto address = adds ? params.at(1).string().value_or("") : "";
    if (const auto* added = world.at(address); adds && !(world.reaches(host, added) && added->conductor))
        return later(2s, [done, address] { done("dial tcp " + address + ": connect: connection refused"); });
    raft_.submit(consensus::ConfChangeRequest{{},
                                              change,
                                              ServerId{params.at(0).string().value_or("")},
                                              address,
                                              LogIndex{params.back().u64().value_or(0)}},
                 [done](const std::optional<consensus::Refused>& refused) {
                     done(refused ? consensus::client_text(*refused) : "");
                 });
}

void Conductor::reset_head(const std::string& hash, const Done& done, const Respond<RpcAnswer>& respond) {
    world.reset_asked_at = now();
    member_.report([this, hash, done, respond](const report::Report& state) {
        if (!serves_reset(state))
            return respond(
                {"the method conductor_resetUnsafeHead does not exist/is not available", method_not_found});
        const auto* block = host.chain.find(hash);
        member_.moves().reset_head(block == nullptr ? BlockHash{} : block->hash, done);
    });
}

void Conductor::call_node(const std::string& method, const std::string& argument,
                          const Respond<RpcAnswer>& respond) {
    const auto facts = opstack::node_call_facts(member_);
    if (const auto refusal = opstack::node_call_refusal(facts, method); !refusal.empty())
        return respond({refusal, application_error,
                        opstack::node_call_forks(facts, method) ? "" : json::quote("declined")});
    auto& node = *host.node_rpc;
    if (!node.up()) return respond({"connection refused", application_error});
    if (method == "optimism_syncStatus")
        return respond(
            {json::Object{}.add("unsafe_l2", block_json(node.headless ? Block{} : node.head())).text()});
    if (method == "admin_sequencerActive") return respond({node.active() ? "true" : "false"});
    if (method == "admin_overrideLeader") return respond(node_result(node.override_conductor(), ""));
    if (method == "block_at") {
        const auto* block =
            node.at(BlockNumber{text::to_integer<std::uint64_t>(argument).value_or(UINT64_MAX)});
        return respond({block == nullptr ? "null" : block_json(*block).text()});
    }
    if (method == "post_stored")
        return driver_.ask(control::PostPayload{BlockNumber{text::to_integer<std::uint64_t>(argument).value()}},
                           [respond](const control::Answer& answer) { respond(node_result(answer, "")); });
    const bool starts = method == "admin_startSequencer";
    const auto* on = host.chain.find(argument);
    const auto task = starts ? control::Task{control::StartSequencer{on == nullptr ? BlockHash{} : on->hash}}
                             : control::Task{control::StopSequencer{}};
    const auto pass_on = [this, task, respond, starts](bool overridden) {
        if (overridden) return respond({opstack::override_kept, application_error});
        driver_.ask(task, [respond, starts](const control::Answer& answer) {
            respond(node_result(answer, starts ? "sequencer already running" : "sequencer not running"));
        });
    };
    if (starts && facts.needs_probe) return driver_.probe_override(pass_on);
    pass_on(false);
}

}  // namespace conductor::sim::hosts
