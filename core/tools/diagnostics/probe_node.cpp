// Finds out whether a standby's op-node reaches its own conductor
// (docs/design/doctor.md#the-probe-of-the-node).
//
// op-node asks its conductor who leads before it looks at the hash of a start. So the probe requests a start on
// a block that cannot exist, and listens for that question. It uses a connection of its own, and none of the
// driver.
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <future>
#include <thread>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::diagnostics {

namespace {

using namespace std::chrono_literals;
using auth::LeaderQuestion;

// Not zero, which is the head of an older op-node that has not found its head yet.
constexpr auto start_on_no_block = R"(["0x0000000000000000000000000000000000000000000000000000000000000001"])";
constexpr Duration call_limit = 1500ms;  // op-node itself waits 1 s for its conductor
constexpr Duration shortest_pause = 40ms;
constexpr int rounds = 3;

struct Window {
    Instant from, until;
    [[nodiscard]] bool has(const LeaderQuestion& question) const {
        return from <= question.at && question.at <= until;
    }
};

std::string outcome(const char* result, const std::string& detail = {}) {
    return json::Object{}.add("result", result).add("detail", detail).text();
}

std::optional<report::Report> ask_for_report(const ProbeTargets& targets) {
    const auto promise = std::make_shared<std::promise<report::Report>>();
    auto future = promise->get_future();
    targets.read_report([promise](report::Report report) { promise->set_value(std::move(report)); });
    if (future.wait_for(1s) != std::future_status::ready) return std::nullopt;
    return future.get();
}

std::string why_not_probed(const report::Report& report) {
    if (report.witness) return "it is a witness";
    if (report.leader || report.overridden || report.sequencing == true)
        return "it leads, is overridden or sequences";
    if (report.foreign_node) return "its node is on another chain";
    if (!report.sequencing || report.not_ready.text.starts_with("starting"))
        return "its node does not respond, or uses no conductor";
    // The end of the name is masked if a token begins with `node`.
    const bool is_op_node = report.node && report.node->recognised && report.node->name.starts_with("op-");
    return is_op_node ? "" : "its node is not known to be of a kind that the probe cannot start";
}

/// The call of the only caller that has asked in every window, and never between them. A monitor asks too.
const LeaderQuestion* call_of_node(const std::vector<LeaderQuestion>& questions,
                                   const std::vector<Window>& windows) {
    // A proxy may open a connection for each call, so the port is left out in a second try.
    for (const auto place : {&LeaderQuestion::peer, &LeaderQuestion::address})
        for (const auto& candidate : questions) {
            std::vector<int> calls(windows.size() + 1);  // the last one counts those between the windows
            for (const auto& other : questions) {
                if (other.*place != candidate.*place || other.call.token != candidate.call.token) continue;
                const auto window =
                    std::ranges::find_if(windows, [&](const Window& one) { return one.has(other); });
                if (++calls.at(static_cast<std::size_t>(window - windows.begin())); calls.back() > 0) break;
            }
            if (calls.back() == 0 && std::ranges::count(calls, 0) == 1) return &candidate;
        }
    return nullptr;
}

// op-node's error is never passed on, because it may quote a URL with a token.
const char* meaning_of(const std::string& error) {
    const auto has = [&](std::string_view words) { return error.find(words) != std::string::npos; };
    if (has("not the leader") || has("permission denied")) return "other_conductor";
    if (has("unauthorized") || has("401 Unauthorized")) return "credential";
    if (has("block hash does not match") || has("no prestate")) return "told_to_lead";
    if (has("TLS required") || has("server gave HTTP response")) return "wrong_scheme";
    if (has("x509:") || has("tls:")) return "certificate";
    return has("leader check failed") ? "unreachable" : "inconclusive";
}

class NodeProbe {
public:
    NodeProbe(const ProbeTargets& targets, http::Endpoint node) : targets_{targets}, node_{std::move(node)} {}

    // kona-node ignores the hash, and would start. The driver's word may be two seconds old, and it takes a
    // node without a name for op-node. So the program that will get the call must show that it is the driver's
    // node, and that it has op-node's name and the RPC server of go-ethereum.
    bool is_op_node(const report::Report& report) {
        const auto self = call("opp2p_self", "[]");
        const auto text = self ? *self : "";
        const auto info = json::View::parse(text);
        const auto agent = info["userAgent"].string();
        if (!agent || !(agent->empty() || agent->starts_with("optimism"))) return false;
        if (!report.peer_id.empty() && info["peerID"].string() != report.peer_id) return false;
        const auto refusal = call("optimism_outputAtBlock", "[]");
        return !refusal &&
               refusal.error().message.find("missing value for required argument") != std::string::npos;
    }

    std::string run() {
        std::vector<Window> windows;
        std::string meaning;
        targets_.callers->listen();
        std::this_thread::sleep_for(shortest_pause);
        // With a wrong URL, op-node keeps dialling for a minute before it answers.
        bool is_quick = true;
        for (int round = 0; round < rounds && is_quick; ++round) {
            const auto from = now();
            const auto answer = call("admin_startSequencer", start_on_no_block);
            windows.push_back({from, now()});
            is_quick = now() - from < call_limit / 2;
            meaning = meaning_of(answer ? "" : answer.error().message);
            if (meaning == "inconclusive" && now() - from >= call_limit) meaning = "unreachable";
            std::this_thread::sleep_for(std::clamp<Duration>(now() - from, shortest_pause, call_limit / 4));
        }
        const auto questions = targets_.callers->take_questions();
        // Only these two errors show that some conductor has answered the node.
        if (meaning != "other_conductor" && meaning != "told_to_lead") return outcome(meaning.c_str());
        if (const auto* own = call_of_node(questions, windows)) {
            targets_.callers->note_node(own->call);
            if (!own->has_role) return outcome("credential");
            return own->address_served ? outcome("ok") : outcome("public_address", own->address);
        }
        const bool is_noisy = std::ranges::all_of(windows, [&](const Window& window) {
            return std::ranges::any_of(questions, [&](const auto& question) { return window.has(question); });
        });
        return is_noisy ? outcome("inconclusive", "other callers ask its conductor all the time")
                        : outcome(meaning.c_str());
    }

private:
    Result<std::string, http::RpcFailure> call(const char* method, const char* params) {
        http::RpcCall request{node_, method};
        request.params = params;
        request.limit = call_limit;
        auto answer = boost::asio::co_spawn(io_, rpc_.call(std::move(request)), boost::asio::use_future);
        io_.restart();
        while (answer.wait_for(0s) != std::future_status::ready) io_.run_one();
        return answer.get();
    }

    const ProbeTargets& targets_;
    const http::Endpoint node_;
    boost::asio::io_context io_{1};
    http::Client client_;
    http::JsonRpcClient rpc_{client_};
};

}  // namespace

std::string probe_node(const ProbeTargets& targets) {
    const auto before = ask_for_report(targets);
    if (!before) return outcome("inconclusive", "its conductor is busy");
    if (const auto why = why_not_probed(*before); !why.empty()) return outcome("not_probed", why);
    const auto node = opstack::consensus_node(targets.settings);
    if (!node) return outcome("not_probed", "it has no node.rpc");
    NodeProbe probe{targets, *node};
    if (!probe.is_op_node(*before))
        return outcome("not_probed", "its node is not known to be of a kind that the probe cannot start");
    auto result = probe.run();
    const auto after = ask_for_report(targets);
    if (!after || after->term != before->term || after->leader_id != before->leader_id)
        return outcome("inconclusive", "the leader has changed meanwhile");
    return result;
}

}  // namespace conductor::diagnostics
