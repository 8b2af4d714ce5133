#include "core/daemon/cluster/cluster_admin.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>

#include "core/conductor/rpc/pending.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/dial_errors.hpp"

namespace conductor::daemon {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using control::MemberChange;

namespace {

constexpr auto connection_limit = 5s;
constexpr auto port_opening_limit = 2s;  // a starting conductor answers RPC before its Raft port is open
constexpr auto redial_interval = 50ms;
constexpr auto first_status_limit = 1s;
constexpr auto own_port_limit = 200ms;  // the own host refuses at once
constexpr auto condition_poll_interval = 5ms;
const char* const not_leader = control::not_leader_error;

using RaftOutcome = raft_node::RequestError;  // an empty text means success

raft_node::RequestDone completion_for(const rpc::Pending<RaftOutcome>& pending) {
    return [pending](const auto& result) { pending.give(result ? RaftOutcome{} : result.error()); };
}

consensus::Change to_consensus(MemberChange change) {
    switch (change) {
        case MemberChange::add_voter:
            return consensus::Change::add_voter;
        case MemberChange::add_nonvoter:
            return consensus::Change::add_nonvoter;
        case MemberChange::demote_voter:
            return consensus::Change::demote_voter;
        case MemberChange::remove:
            return consensus::Change::remove_server;
    }
    return consensus::Change::remove_server;
}

const char* failure_message(MemberChange change) {
    switch (change) {
        case MemberChange::add_voter:
            return "failed to add voter";
        case MemberChange::add_nonvoter:
            return "failed to add non-voter";
        case MemberChange::demote_voter:
            return "failed to demote voter";
        case MemberChange::remove:
            return "failed to remove voter";
    }
    return "failed to remove voter";
}

enum class Match : std::uint8_t { different, same };  // within() cannot return a bool

asio::awaitable<Match> compare_resolved(std::string first, std::string second) {
    const auto a = transport::split_address(first);
    const auto b = transport::split_address(second);
    if (!a || !b || a->port != b->port) co_return Match::different;
    const auto of_a = co_await resolve(a->host, a->port);
    const auto of_b = co_await resolve(b->host, b->port);
    const bool overlap = of_a && of_b && std::ranges::find_first_of(*of_a, *of_b) != of_a->end();
    co_return overlap ? Match::same : Match::different;
}

/// The likely cause of a refused connection. Empty under compat=go, whose requests take no advice.
std::string listener_hint(const control::ChangeRequest& request) {
    if (!request.warn || request.address.starts_with("127.0.0.1:")) return {};
    return "; if " + request.id.text() +
           " runs, check its consensus.addr: the default accepts connections only at 127.0.0.1";
}

/// Returns Go's error text if the member's address accepts no connection. Retries a refused connection until
/// `retry_until`.
asio::awaitable<std::string> connection_test(const control::ChangeRequest& request, Instant retry_until) {
    while (true) {
        const auto socket = co_await transport::dial(request.address, connection_limit);
        if (socket) co_return std::string{};
        auto error = transport::failed_dial(request.address, socket.error());
        if (socket.error() != asio::error::connection_refused) co_return error;
        if (now() >= retry_until) co_return error + listener_hint(request);
        co_await pause_for(redial_interval);
    }
}

}  // namespace

void ClusterAdmin::change(control::ChangeRequest request, control::OperatorDone done) {
    asio::post(core_, [this, request = std::move(request), done = std::move(done)]() mutable {
        tasks_.spawn(core_.get_executor(), change_members(std::move(request), std::move(done)));
    });
}

void ClusterAdmin::transfer(std::optional<ServerId> target, std::string address, std::string by,
                            control::OperatorDone done) {
    asio::post(core_, [this, target = std::move(target), address = std::move(address), by = std::move(by),
                       done = std::move(done)]() mutable {
        tasks_.spawn(core_.get_executor(), transfer_leadership(std::move(target), std::move(address),
                                                               std::move(by), std::move(done)));
    });
}

asio::awaitable<void> ClusterAdmin::change_members(control::ChangeRequest request, control::OperatorDone done) {
    const auto log_failure = [&](const char* message, const std::string& error) {
        failures_.log(
            logging::Level::error, message,
            {{"id", request.id}, {"addr", request.address}, {"version", request.version}, {"err", error}});
    };
    const bool adds = request.change == MemberChange::add_voter || request.change == MemberChange::add_nonvoter;
    if (adds) {
        const bool leads = raft_node_ != nullptr && raft_node_->is_raft_leader();
        const auto retry_until = now() + (leads ? port_opening_limit : 0s);
        auto error = co_await connection_test(request, retry_until);
        if (!error.empty()) {
            log_failure("connection test to member addr failed", error);
            co_return done(std::move(error));
        }
    }
    if (raft_node_ == nullptr) co_return done(not_leader);
    if (adds && raft_node_->is_raft_leader()) {
        auto duplicate = co_await duplicate_address_error(request.id, request.address);
        if (!duplicate.empty()) {
            log_failure(failure_message(request.change), duplicate);
            co_return done(std::move(duplicate));
        }
    }

    const rpc::Pending<RaftOutcome> pending{core_.get_executor()};
    raft_node_->change(to_consensus(request.change), request.id, request.address, request.version,
                       completion_for(pending));
    const auto outcome = co_await pending.wait();
    if (!outcome) co_return;
    if (!outcome->text.empty()) log_failure(failure_message(request.change), outcome->text);
    if (outcome->text.empty() && adds && request.id != self_) co_await warn_after_adding(request);
    done(outcome->text);
}

asio::awaitable<void> ClusterAdmin::warn_after_adding(const control::ChangeRequest& request) {
    auto warning = co_await own_address_warning(request);
    const auto of_pause = co_await pause_warning(request);
    if (!warning.empty() && !of_pause.empty()) warning += "; ";
    warning += of_pause;
    if (request.warn && !warning.empty()) request.warn(warning);
}

// A leader opens all its connections itself, so otherwise only the next failover would show this fault.
asio::awaitable<std::string> ClusterAdmin::own_address_warning(const control::ChangeRequest& request) const {
    const auto servers = raft_node_->membership().servers;
    const auto own = std::ranges::find(servers, self_, &consensus::Server::id);
    if (!request.warn || own == servers.end() || is_loopback_address(request.address)) co_return std::string{};
    if (!is_loopback_address(own->address)) {
        const auto socket = co_await transport::dial(own->address, own_port_limit);
        if (socket || socket.error() != asio::error::connection_refused) co_return std::string{};
    }
    co_return "other hosts cannot reach " + self_.text() + " at " + own->address +
        ": set its consensus.addr and consensus.advertised, restart it, and add it again if its address has "
        "changed";
}

// New members usually start paused. If the operator forgets to resume them, a failover stops the chain.
asio::awaitable<std::string> ClusterAdmin::pause_warning(const control::ChangeRequest& request) {
    if (request.change != MemberChange::add_voter) co_return std::string{};
    auto paused = peer_status::Tristate::unknown;
    std::function<bool()> polled = [&] {
        const auto view = peers_();
        const auto* row = view.find(request.id);
        if (row == nullptr) return false;
        paused = row->status.paused;
        return row->known || row->asked;
    };
    const bool running = co_await wait_until(std::move(polled), now() + first_status_limit);
    if (!running || paused == peer_status::Tristate::no) co_return std::string{};
    const bool certain = paused == peer_status::Tristate::yes;
    const std::string advice =
        certain
            ? " is paused and will not sequence after a failover: call conductor_resume on it"
            : " may be paused, the leader cannot ask its RPC: call conductor_resume on it, and check peers.rpc";
    logging::log(certain ? logging::Level::warn : logging::Level::info, "the new voter" + advice,
                 {{"id", request.id}, {"event", "member_paused"}});
    co_return request.id.text() + advice;
}

// Detects another name for a member's address, which would make one process count as two voters. Consensus
// itself rejects identical texts. A name that does not resolve matches no member.
asio::awaitable<std::string> ClusterAdmin::duplicate_address_error(ServerId id, std::string address) const {
    const auto servers = raft_node_->membership().servers;
    const auto until = now() + connection_limit;
    for (const auto& server : servers) {
        if (server.id == id || server.address == address) continue;
        auto comparing = compare_resolved(address, server.address);
        const auto match = co_await within(until - now(), std::move(comparing));
        if (match && *match == Match::same)
            co_return "found duplicate address in configuration: " + address + " leads to " + server.id.text() +
                " at " + server.address;
    }
    co_return std::string{};
}

void ClusterAdmin::reset_head(BlockHash hash, control::OperatorDone done) {
    asio::post(core_, [this, hash, done = std::move(done)] { moves_.reset_head(hash, done); });
}

// op-conductor sends TimeoutNow to any given address; this node dials the one in the membership. That may be a
// host name, while `conductor_leaderWithID` gave the caller the resolved address.
asio::awaitable<std::string> ClusterAdmin::wrong_address_error(ServerId target, std::string address) const {
    const auto servers = raft_node_->membership().servers;
    const auto server = std::ranges::find(servers, target, &consensus::Server::id);
    if (server == servers.end() || address.empty() || server->address == address) co_return std::string{};
    auto comparing = compare_resolved(address, server->address);
    const auto match = co_await within(connection_limit, std::move(comparing));
    if (match && *match == Match::same) co_return std::string{};
    co_return "failed to make TimeoutNow RPC to " + target.text() + ": " + address + " is not its address, " +
        server->address + " is";
}

asio::awaitable<void> ClusterAdmin::transfer_leadership(std::optional<ServerId> requested_target,
                                                        std::string address, std::string by,
                                                        control::OperatorDone done) {
    if (auto refusal = moves_.transfer_refusal(requested_target); !refusal.empty())
        co_return done(std::move(refusal));
    const control::OperatorDone ended = [this, requested_target, address, done](const std::string& error) {
        if (!error.empty() && requested_target)
            failures_.log(logging::Level::error, "failed to transfer leadership to server",
                          {{"id", *requested_target}, {"addr", address}, {"err", error}});
        else if (!error.empty())
            failures_.log(logging::Level::error, "failed to transfer leadership", {{"err", error}});
        done(error);
    };
    const auto target = requested_target.value_or(ServerId{});
    const auto error = co_await wrong_address_error(target, address);
    error.empty() ? moves_.transfer(requested_target, by, ended) : ended(error);
}

asio::awaitable<bool> ClusterAdmin::wait_until(std::function<bool()> settled, Instant until) {
    asio::steady_timer timer{core_};
    while (!settled() && now() < until) {
        timer.expires_after(condition_poll_interval);
        const auto [failed] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
        if (failed) co_return false;
    }
    co_return true;
}

}  // namespace conductor::daemon
