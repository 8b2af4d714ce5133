#include "core/tools/cluster_view/member_query.hpp"

#include "core/lib/base/json_view.hpp"
#include "core/lib/http/jsonrpc_client.hpp"

namespace conductor::cluster_view {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t method_not_found = -32601;
constexpr std::int64_t permission_denied = -32001;
constexpr auto no_conductor = "this is not a conductor: ";

/// Calls without parameters that share one deadline.
class Calls {
public:
    Calls(http::Client& client, Duration timeout)
        : rpc_{client}, deadline_{std::chrono::steady_clock::now() + timeout} {}

    /// The result as JSON. If it is empty, error() has the reason.
    awaitable<std::string> ask(const http::Endpoint& endpoint, const char* method,
                               Callee callee = Callee::other) {
        http::RpcCall call{endpoint, method};
        call.callee = callee;
        call.limit =
            std::max<Duration>(deadline_ - std::chrono::steady_clock::now(), std::chrono::milliseconds{1});
        call.repeat = http::Repeat::once;
        auto result = co_await rpc_.call(std::move(call));
        failure_.reset();
        if (result) co_return std::move(*result);
        failure_ = result.error();
        co_return std::string{};
    }

    awaitable<std::optional<bool>> flag(const http::Endpoint& endpoint, const char* method) {
        const auto text = co_await ask(endpoint, method);
        co_return json::View::parse(text).boolean();
    }

    [[nodiscard]] bool method_missing() const {
        return failure_ && failure_->kind == http::RpcFailure::Kind::remote &&
               failure_->code == method_not_found;
    }

    [[nodiscard]] bool unanswered() const {
        return failure_ && failure_->kind == http::RpcFailure::Kind::transport;
    }

    /// Why the last call gave no usable result.
    [[nodiscard]] NoReport cause() const {
        using Kind = http::RpcFailure::Kind;
        if (failure_ && is_lockout(*failure_)) return NoReport::locked;
        if (!failure_ || method_missing() || failure_->kind == Kind::no_answer) return NoReport::no_conductor;
        if (failure_->kind != Kind::transport) return NoReport::other;
        if (failure_->cause == http::Errc::timed_out) return NoReport::timed_out;
        const bool no_route =
            failure_->cause == http::Errc::unreachable || failure_->cause == http::Errc::no_address;
        return no_route ? NoReport::no_route : NoReport::other;
    }

    [[nodiscard]] bool hangs() const { return failure_ && failure_->accepted; }

    /// cause() as a sentence.
    [[nodiscard]] std::string error() const {
        using Kind = http::RpcFailure::Kind;
        constexpr std::size_t longest = 300;
        if (!failure_) return std::string{no_conductor} + "its response has another shape";
        if (method_missing()) return std::string{no_conductor} + "it has no conductor_ methods";
        if (failure_->kind == Kind::no_answer)
            return std::string{no_conductor} + "its response is not JSON-RPC";
        if (cause() == NoReport::timed_out) return "timed out";
        if (failure_->kind == Kind::transport && failure_->cause == http::Errc::refused)
            return "connection refused";
        return printable(failure_->message.substr(0, longest));
    }

private:
    http::JsonRpcClient rpc_;
    std::chrono::steady_clock::time_point deadline_;
    std::optional<http::RpcFailure> failure_;
};

// Early versions of op-conductor return the bare list of servers.
bool read_membership(const std::string& text, Report& report) {
    const auto in = json::View::parse(text);
    const bool bare = text.starts_with('[');
    if (!bare && !in["version"].u64()) return false;
    report.membership_version = in["version"].u64().value_or(0);
    for (const auto& server : (bare ? in : in["servers"]).elements()) {
        const auto id = server["id"].string().value_or("");
        if (id.empty()) return false;
        report.servers.push_back(
            {id, server["addr"].string().value_or(""), server["suffrage"].u64() == 0U, ""});
    }
    return true;
}

awaitable<void> query_node(Calls& calls, const http::Endpoint& node, Report& report) {
    report.sequencing = co_await calls.flag(node, "admin_sequencerActive");
    const auto status = co_await calls.ask(node, "optimism_syncStatus");
    const auto head = json::View::parse(status)["unsafe_l2"];
    const auto number = head["number"].u64();
    const auto hash = head["hash"].string().value_or("");
    if (number && names_a_block(hash)) report.head = Block{*number, hash};
}

awaitable<std::optional<Report>> query_op_conductor(Calls& calls, const Contact& contact) {
    const auto& conductor = contact.conductor;
    Report report;
    const auto membership = co_await calls.ask(conductor, "conductor_clusterMembership");
    if (!read_membership(membership, report)) co_return std::nullopt;
    const auto leads = co_await calls.flag(conductor, "conductor_leader");
    if (!leads) co_return std::nullopt;
    const auto active = co_await calls.flag(conductor, "conductor_active");
    if (!active) co_return std::nullopt;
    const auto healthy = co_await calls.flag(conductor, "conductor_sequencerHealthy");
    if (!healthy) co_return std::nullopt;
    const auto leader = co_await calls.ask(conductor, "conductor_leaderWithID");
    if (leader.empty()) co_return std::nullopt;
    const auto version = co_await calls.ask(conductor, "health_status");

    const auto leader_id = json::View::parse(leader)["id"].string().value_or("");
    report.overridden = is_override_in_place_of_id(leader_id);
    if (!report.overridden) report.leader_id = leader_id;
    report.leader = *leads && !report.overridden;
    report.id = contact.id;
    if (report.leader && !leader_id.empty() && leader_id != contact.id) {
        // Only a leader tells its id. It may have lost leadership between the two calls.
        const auto still_leads = co_await calls.flag(conductor, "conductor_leader");
        if (!still_leads) co_return std::nullopt;
        report.leader = *still_leads;
        if (report.leader) report.id = leader_id;
    }
    report.paused = !*active;
    report.health = *healthy ? Health::healthy : Health::unhealthy;
    report.version = json::View::parse(version).string().value_or("");
    // The conductor passes calls on to its node only while it leads.
    const auto& node = contact.node ? *contact.node : conductor;
    if (contact.node || *leads) co_await query_node(calls, node, report);
    co_return report;
}

// After a failed handshake the client has gone on without TLS, and the member's refusal hides that cause.
awaitable<void> explain_lockout(Calls& calls, const Contact& contact, Member& member) {
    auto strict = contact.conductor;
    if (!strict.member.credentials || calls.unanswered()) co_return;
    auto own = *strict.member.credentials->get();
    const bool withheld = !strict.member.named && !own.token.empty();
    if (own.tls.mode == tls::Mode::prefer && !strict.trust) {
        own.tls.mode = tls::Mode::require;
        strict.member.credentials = std::make_shared<const Live<http::OwnCredentials>>(std::move(own));
        co_await calls.ask(strict, "conductor_status");
        if (!calls.unanswered()) co_return;
        member.error += " (without TLS, after: " + calls.error() + ")";
    } else if (own.tls.mode != tls::Mode::off) {
        co_return;
    }
    if (withheld)
        member.unlock =
            "It got no token, because no certificate has proved that it is a member. Correct its "
            "certificate or the CA of --cert. If it has no TLS, name its address with --rpc or "
            "--cluster.";
}

}  // namespace

bool is_lockout(const http::RpcFailure& failure) {
    using Kind = http::RpcFailure::Kind;
    if (failure.kind == Kind::remote)
        return failure.code == permission_denied && read_error(failure.message).denies_role;
    if (failure.kind == Kind::status) return failure.code == 401 || failure.code == 403;
    // A handshake that times out proves no more than any other silence.
    return failure.kind == Kind::transport && failure.cause == http::Errc::unreachable &&
           read_error(failure.message).handshake_failed;
}

awaitable<std::vector<Report>> query_cluster(http::Client& client, const Contact& contact, Duration timeout) {
    Calls calls{client, timeout};
    const auto all = co_await calls.ask(contact.conductor, "conductor_clusterStatus");
    co_return read_reports(all);
}

awaitable<void> query_member(http::Client& client, const Contact& contact, Duration timeout, Member& member) {
    Calls calls{client, timeout};
    // The survey compares the id in this answer.
    const auto callee = contact.id.empty() ? Callee::other : Callee::member;
    const auto status = co_await calls.ask(contact.conductor, "conductor_status", callee);
    member.report = read_report(status);
    member.conductord = member.report.has_value();
    if (calls.method_missing()) member.report = co_await query_op_conductor(calls, contact);
    if (!member.report) {
        member.error = calls.error();
        member.cause = calls.cause();
        member.hangs = calls.hangs();
    }
    if (member.locked()) co_await explain_lockout(calls, contact, member);
    member.certificate_expired = read_error(member.error).theirs_expired;
}

}  // namespace conductor::cluster_view
