#include "core/tools/conductorctl/cluster/session.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/config/load.hpp"
#include "core/config/remedies.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/addressee.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/fitness.hpp"
#include "core/tools/cluster_view/member_query.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

constexpr Duration default_call_timeout = std::chrono::seconds{5};
constexpr Duration quick_survey_timeout = std::chrono::milliseconds{250};
constexpr Duration full_survey_interval = std::chrono::seconds{10};

std::set<std::string> timed_out_members(const Cluster& cluster) {
    std::set<std::string> out;
    for (const auto& member : cluster.members)
        if (member.cause == cluster_view::NoReport::timed_out) out.insert(member.id);
    return out;
}

std::optional<Contact> peer_contact(const config::PeerRpc& peer, const Credentials& credentials,
                                    const Context& context) {
    auto endpoint = http::read_endpoint(peer.url, peer.ca);
    const auto entry = "peers.rpc " + go_quote(peer.id) + ": ";
    if (!peer.token_file.empty() && config::read_token(peer.token_file).empty())
        context.warn(entry + "token_file " + peer.token_file + " cannot be read or is empty");
    if (!endpoint) {
        context.warn(entry + endpoint.error().text);
        return std::nullopt;
    }
    // An https address may be a proxy that wants the peer's token. A conductor wants the operator's.
    const bool as_operator = !endpoint->trust && credentials.own() && !credentials.own()->get()->token.empty();
    if (const auto token = config::read_token(peer.token_file); !token.empty() && !as_operator)
        endpoint->url.authorization = "Bearer " + token;
    return Contact{peer.id, credentials.for_named(std::move(*endpoint))};
}

std::optional<http::Endpoint> listed_endpoint(const Cluster& cluster, const std::string& id) {
    for (const auto& member : cluster.members) {
        if (!member.report) continue;
        for (const auto& server : member.report->servers) {
            if (server.id != id || server.rpc.ends_with(url_mask)) continue;
            if (auto endpoint = http::read_endpoint(server.rpc, "")) return std::move(*endpoint);
        }
    }
    return std::nullopt;
}

/// The first variable that names a proxy for op-conductor-ops and other programs; null if there is none.
const char* proxy_variable() {
    for (const auto* name :
         {"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"})
        if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return name;
    return nullptr;
}

bool has_no_connection(const Member& member) {
    using enum cluster_view::NoReport;
    return !member.report && (member.cause == other || member.cause == timed_out || member.cause == no_route);
}

bool is_of_other_cluster(const Report& report, const std::string& cluster_id) {
    return !cluster_id.empty() && !report.cluster_id.empty() && report.cluster_id != cluster_id;
}

}  // namespace

bool is_unknown_method(const Response& response) {
    return !response && response.error().kind == http::RpcFailure::Kind::remote &&
           response.error().code == -32601;
}

Session::Session(const Context& context)
    : context_{context},
      real_{context.surroundings == nullptr ? real_surroundings() : nullptr},
      surroundings_{context.surroundings != nullptr ? *context.surroundings : *real_},
      file_{read_cluster_file(context)},
      credentials_{context, file_},
      address_hint_{
          "Check that conductord runs and that this is its rpc.port, or give another member with --rpc URL."} {
    if (context.has("--cert") || file_.own_authority)
        trust_ = value_or_fail(TlsTrust::make(file_.certificates), exit_usage);
    // A file given as the argument names the whole cluster, so --rpc and its variable are ignored.
    const auto lists = context.has("CLUSTER_FILE") ? std::vector<std::string>{} : context.list("--rpc");
    for (const auto& list : lists) {
        if (list.empty()) throw CommandError{"--rpc is empty", {}, exit_usage};
        for (const auto& url : urls_in_list(list))
            include({"", credentials_.for_named(endpoint_of(url, file_.certificates, "--rpc"))});
    }
    for (auto& listed : file_.members) {
        listed.conductor = credentials_.for_named(std::move(listed.conductor));
        include({listed.id, listed.conductor, listed.node});
        if (listed.conductor.trust) trust_ = listed.conductor.trust;
    }
    trust_ = credentials_.trust_for_discovered(std::move(trust_));
    if (given_.empty()) read_local_daemon();
    if (const auto problem = named_file_problem(context); real_ && !problem.empty()) context.warn(problem);
}

// The local peers.rpc lets the tool work while the local daemon is down.
void Session::read_local_daemon() {
    const auto local = context_.local_daemon();
    Contact own{local.settings.raft.server_id,
                credentials_.for_named(endpoint_of(local.rpc_url, "", "rpc.addr"))};
    if (const auto node = http::read_endpoint(local.settings.node.url, file_.certificates)) own.node = *node;
    include(own);
    for (const auto& peer : local.settings.peers.rpc)
        if (const auto other = peer_contact(peer, credentials_, context_)) known_.emplace(peer.id, *other);
    address_hint_ =
        local.rpc_source.empty()
            ? "No local configuration sets rpc.port, so this is the default port. Give the conductor's "
              "address with --rpc URL or CONDUCTORCTL_RPC."
            : "The port is from " + local.rpc_source +
                  ". Check that conductord runs, or give another member with --rpc URL.";
    if (real_ && local.rpc_source.empty() && local.settings.raft.server_id.empty()) {
        std::vector<std::string> names;
        for (const auto& other : neighbours_of(context_.packaged_chain())) names.push_back(other.name());
        if (!names.empty())
            address_hint_ = "Choose a chain of this host with --network: " + text::join(names) + ".";
    }
    if (!local.problems.empty()) address_hint_ += " Not read: " + text::join(local.problems, "; ");
}

std::string Session::network() const {
    for (auto name : {cluster().network(), file_.network, context_.packaged_chain().instance})
        if (!name.empty()) return name;
    for (const auto& member : cluster().members) {
        const auto& report = member.report;
        if (report && !report->foreign_node && report->node_chain && !report->node_chain->chain_id.empty())
            return "chain id " + report->node_chain->chain_id;
    }
    return {};
}

void Session::include(const Contact& wanted) {
    const auto same = std::ranges::find_if(given_, [&](const Contact& other) {
        return other.conductor.url == wanted.conductor.url || (!wanted.id.empty() && other.id == wanted.id);
    });
    if (same == given_.end()) {
        given_.push_back(wanted);
    } else {
        *same = wanted;
    }
}

void Session::include_local_peers() {
    for (const auto& [id, peer] : known_)
        if (std::ranges::count(given_, id, &Contact::id) == 0) include(peer);
}

void Session::include_reported_peers() {
    const auto* named = given_.size() == 1 && file_.path.empty() ? cluster().find(given_.front().id) : nullptr;
    if (named == nullptr || !named->report) return;
    for (const auto& [id, url] : named->report->peers.configured) {
        auto endpoint = http::read_endpoint(url, "");
        if (!endpoint || url.ends_with(url_mask))
            throw CommandError{"the URL of " + id + " in peers.rpc has a path, which may be secret",
                               cluster_view::secret_path_remedy};
        if (endpoint->trust && trust_) endpoint->trust = trust_;
        include({id, credentials_.for_discovered(std::move(*endpoint), id)});
    }
    refresh();
}

std::optional<Contact> Session::known_contact(const std::string& id) const {
    if (const auto found = std::ranges::find(given_, id, &Contact::id); found != given_.end()) return *found;
    if (const auto found = known_.find(id); found != known_.end()) return found->second;
    return std::nullopt;
}

cluster_view::Survey Session::run_survey(std::vector<Contact> contacts, bool discover,
                                         std::optional<Duration> limit) {
    cluster_view::SurveyPlan plan{.contacts = std::move(contacts),
                                  .trust = trust_,
                                  .discover = discover,
                                  .cluster_id = cluster_id_,
                                  .credentials = credentials_.own()};
    if (context_.has("--timeout")) plan.timeout = context_.duration("--timeout");
    if (limit) plan.timeout = std::min(plan.timeout, *limit);
    auto found = surroundings_.survey(plan);
    for (auto& row : found.cluster.members)
        if (row.locked() && row.unlock.empty()) row.unlock = credentials_.hint(row.error);
    return found;
}

// A host that is switched off would cost every step of a change the whole timeout. Once it has timed out, a
// short timeout is enough, as long as all other members respond within it.
cluster_view::Survey Session::survey_all(const std::vector<Contact>& contacts) {
    if (!hanging_.empty() && now() < next_full_survey_) {
        auto quick = run_survey(contacts, true, quick_survey_timeout);
        // A slow op-conductor gives a partial report instead of an error.
        const bool partial = std::ranges::any_of(quick.cluster.members, [this](const Member& row) {
            const auto* before = cluster().find(row.id);
            return row.report && !row.report->head && before != nullptr && before->report &&
                   before->report->head;
        });
        if (!partial && std::ranges::includes(hanging_, timed_out_members(quick.cluster))) return quick;
    }
    auto full = run_survey(contacts, true);
    hanging_ = timed_out_members(full.cluster);
    next_full_survey_ = now() + full_survey_interval;
    return full;
}

// An address of --rpc may be a load balancer, which leads to another member at the next call. It stays in use
// only if the member's own address cannot be reached from here.
void Session::leave_shared_addresses() {
    for (const auto& id : std::exchange(maybe_shared_, {})) {
        const auto given = std::ranges::find(given_, id, &Contact::id);
        if (given == given_.end()) continue;
        auto own = *given;
        own.conductor = listed_endpoint(cluster(), id).value_or(given->conductor);
        if (own.conductor.shown() == given->conductor.shown()) continue;
        if (own.conductor.trust && trust_) own.conductor.trust = trust_;
        own.conductor = credentials_.for_discovered(std::move(own.conductor), id);
        if (const auto found = probe(own); !found.report || is_of_other_cluster(*found.report, cluster_id_))
            continue;
        left_.insert_or_assign(id, *given);
        *given = own;
        known_.insert_or_assign(id, own);
        survey_.contacts.insert_or_assign(id, own);
    }
}

const Cluster& Session::refresh() {
    leave_shared_addresses();
    const auto is_given = [this](const std::string& id) {
        return std::ranges::count(given_, id, &Contact::id) > 0;
    };
    auto contacts = given_;
    for (const auto& [id, other] : known_)
        if (!is_given(id)) contacts.push_back(other);
    survey_ = survey_all(contacts);
    if (cluster_id_.empty()) cluster_id_ = cluster().cluster_id;
    if (const auto* proxy = real_ ? proxy_variable() : nullptr;
        proxy != nullptr && std::ranges::any_of(cluster().members, has_no_connection))
        context_.warn(std::string{proxy} + " is ignored: conductorctl connects to each member directly");

    // Remember the members that responded: the given address may be the next one to fail.
    for (const auto& row : survey_.cluster.members) {
        if (!row.takes_calls() || row.id == row.rpc) continue;
        const auto& asked = contact(row.id);
        known_.insert_or_assign(row.id, asked);
        for (auto& given : given_) {
            if (!given.id.empty() || given.conductor.url != asked.conductor.url) continue;
            given.id = row.id;
            maybe_shared_.push_back(row.id);
        }
    }
    if (cluster().voters() > 0) {
        std::erase_if(survey_.cluster.members, [&](const Member& row) {
            const bool active =
                row.foreign || (row.report && (row.report->leader || row.report->sequencing == true));
            return !row.listed && !active && known_.contains(row.id) && !is_given(row.id);
        });
    }
    return cluster();
}

const Cluster& Session::connect() {
    std::vector<std::string> errors;
    for (const auto& row : refresh().members) {
        if (row.report) return cluster();
        errors.push_back(row.rpc + ": " + row.error);
    }
    if (const auto* locked = cluster().first_locked())
        throw CommandError{text::join(errors, "; "), locked->unlock};
    for (const auto& row : cluster().members)
        if (row.cause == cluster_view::NoReport::other_id)
            throw CommandError{row.id + ": " + row.error, to_text(advice_for_silence(row))};
    auto fix = address_hint_;
    if (std::ranges::any_of(cluster().members, &Member::hangs))
        fix =
            std::string{"The conductor accepts connections, but hangs. "} + cluster_view::mtu_hint + " " + fix;
    throw CommandError{(errors.size() > 1 ? "no conductor responds: " : "") + text::join(errors, "; "), fix};
}

Member Session::probe(const Contact& wanted) {
    return *run_survey({wanted}, false).cluster.find(wanted.id);
}

const Member& Session::member(const std::string& id) const {
    if (const auto* found = cluster().find(id)) return *found;
    if (std::ranges::count(file_.networks, id) != 0)
        throw CommandError{
            go_quote(id) +
                " is a network, not a member; choose it with --network, and all its members with --all",
            "conductorctl " + context_.command + " --help", exit_usage};
    std::vector<std::string> ids;
    ids.reserve(cluster().members.size());
    for (const auto& row : cluster().members) ids.push_back(row.id);
    throw CommandError{"unknown member " + go_quote(masked_urls(id)) + "; " + suggestion(id, ids),
                       "conductorctl members", exit_usage};
}

std::string Session::chosen_id() const {
    if (context_.has("ID")) return member(context_.value("ID")).id;
    if (given_.size() == 1 && !given_.front().id.empty()) return given_.front().id;
    throw CommandError{"name the member", "conductorctl " + context_.command + " ID", exit_usage};
}

const Contact& Session::contact(const std::string& id) const {
    if (const auto* row = cluster().find(id); row != nullptr && !row->rpc_error.empty())
        throw CommandError{closed_port_of(*row), row->cause == cluster_view::NoReport::secret_path
                                                     ? cluster_view::secret_path_remedy
                                                     : "Run the command on the host of " + id +
                                                           ", or open that port: see rpc.addr and peers.rpc."};
    return address_of(id);
}

const Contact& Session::address_of(const std::string& id) const {
    if (const auto found = survey_.contacts.find(id); found != survey_.contacts.end()) return found->second;
    if (const auto* row = cluster().find(id);
        row != nullptr && row->cause == cluster_view::NoReport::secret_path)
        throw CommandError{id + ": " + row->error, cluster_view::secret_path_remedy};
    throw CommandError{"the RPC address of " + id + " is unknown",
                       "Set peers.rpc on every member, or use --cluster FILE."};
}

Duration Session::timeout() const {
    return context_.has("--timeout") ? context_.duration("--timeout") : default_call_timeout;
}

std::vector<std::string> Session::dial_all(const std::vector<std::string>& addresses) {
    return surroundings_.dial_all(addresses, timeout());
}

std::vector<Response> Session::call_all(std::vector<http::RpcCall> calls, Duration at_least) {
    for (auto& request : calls) request.limit = std::max(timeout(), at_least);
    return surroundings_.call_all(calls);
}

Response Session::call(const http::Endpoint& endpoint, const std::string& method, const std::string& params,
                       Duration at_least) {
    return call_all({http::RpcCall{endpoint, method, params}}, at_least).front();
}

std::string Session::option_of(const http::Endpoint& conductor, std::string_view name) {
    const auto options = call(conductor, "conductor_config");
    return options ? json::View::parse(*options)["options"][name]["value"].string().value_or("") : "";
}

std::string Session::doubt_about(const std::string& id) {
    leave_shared_addresses();
    const auto found = probe(contact(id));
    if (!found.report) return found.error;
    return is_of_other_cluster(*found.report, cluster_id_) ? "it belongs to another cluster" : "";
}

// The address may lead elsewhere between the proof and the call. conductord then refuses the call; op-conductor
// ignores the addressee.
http::Endpoint Session::addressed_to(const std::string& id) const {
    auto endpoint = contact(id).conductor;
    endpoint.url.target = http::with_addressee(endpoint.url.target, id);
    return endpoint;
}

Response Session::try_command(const std::string& id, const std::string& method, const std::string& params) {
    if (const auto doubt = doubt_about(id); !doubt.empty())
        throw CommandError{
            id + " at " + contact(id).conductor.shown() + ": " + doubt + "; " + method + " was not sent",
            "conductorctl status"};
    auto response = call(addressed_to(id), method, params, change_timeout);
    if (!response && response.error().kind == http::RpcFailure::Kind::status &&
        response.error().code == http::misdirected_request)
        throw CommandError{
            id + " at " + contact(id).conductor.shown() + ": another member got the call, and refused it",
            "Give the member's own address with --rpc or --cluster, not that of a load balancer."};
    return response;
}

std::string Session::command(const std::string& id, const std::string& method, const std::string& params) {
    const auto response = try_command(id, method, params);
    if (response) return *response;
    const auto& endpoint = contact(id).conductor;
    const auto error = explain(endpoint, method, response);
    const bool responded =
        response.error().kind == http::RpcFailure::Kind::remote || cluster_view::is_lockout(response.error());
    throw CommandError{id + " at " + error.what(),
                       responded ? error.fix : "The call may have taken effect. Check: conductorctl status"};
}

// The conductor comes first, because it certainly knows the right node.
Response Session::call_node(const std::string& id, const std::string& method, const std::string& hash) {
    const bool reads =
        method == "optimism_syncStatus" || method == "admin_sequencerActive" || method == "block_at";
    const auto limit = reads ? Duration{} : change_timeout;
    leave_shared_addresses();
    const auto& target = address_of(id);
    if (member(id).foreign) throw CommandError{id + " belongs to another cluster", "conductorctl status"};
    if (member(id).conductord && (member(id).takes_calls() || !target.node)) {
        const auto params = hash.empty() ? params_of(method) : params_of(method, hash);
        auto response = reads ? call(addressed_to(id), "conductor_callNode", params)
                              : try_command(id, "conductor_callNode", params);
        const bool declined = !response && response.error().data == json::quote("declined");
        if (!declined || !target.node) return response;
    }
    if (!target.node)
        throw CommandError{"the node of " + id + " is unknown", "Give its node_rpc_url with --cluster FILE."};
    return call(*target.node, method, hash.empty() ? "[]" : params_of(hash), limit);
}

bool Session::may_override_node(const std::string& id) {
    const auto allowed = [&] {
        const auto answer = call(addressed_to(id), "conductor_callNode", params_of("caller_may_override"));
        return !answer || json::View::parse(*answer).boolean() != false;
    };
    leave_shared_addresses();
    if (allowed()) return true;
    // The member's listed address may lead through NAT, which hides that this tool runs on the member's host.
    const auto left = left_.extract(id);
    if (!left || !is_loopback_host(left.mapped().conductor.url.host)) return false;
    include(left.mapped());
    known_.insert_or_assign(id, left.mapped());
    survey_.contacts.insert_or_assign(id, left.mapped());
    return allowed();
}

CommandError Session::explain(const http::Endpoint& endpoint, const std::string& method,
                              const Response& failed) {
    using Kind = http::RpcFailure::Kind;
    const auto failure = failed.error();
    const auto prefix = endpoint.shown() + ": ";
    if (cluster_view::is_lockout(failure))
        return CommandError{prefix + failure.message, credentials_.hint(failure.message)};
    if (failure.kind == Kind::no_answer)
        return CommandError{prefix + "this is not a conductor: its response is not JSON-RPC", address_hint_};
    if (!is_unknown_method(failed))
        return CommandError{prefix + failure.message, failure.kind == Kind::remote ? "" : address_hint_};
    if (is_unknown_method(call(endpoint, "conductor_active")))
        return CommandError{prefix + "this is not a conductor: it has no conductor_ methods", address_hint_};
    if (is_unknown_method(call(endpoint, "conductor_peerStatus")))
        return CommandError{prefix + "this is op-conductor, which has no " + method};
    return CommandError{
        prefix + "the daemon does not serve " + method,
        (context_.command == "reload"
             ? "Send it SIGHUP. Where it runs: " + config::remedies(context_.packaged_chain()).reload + ". Or: "
             : "") +
            "Set OP_CONDUCTOR_RPC_ENABLE_ADMIN=true on this member and restart it."};
}

}  // namespace conductor::conductorctl
