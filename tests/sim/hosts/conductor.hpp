// conductord on a simulated host: the product's own member::Member, with simulated ports. This class is its
// clock and its log, and takes the place of the RPC server.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/conductor/member/member.hpp"
#include "core/lib/base/json_view.hpp"
#include "driver.hpp"
#include "peer_calls.hpp"
#include "raft_loop.hpp"
#include "saved_files.hpp"
#include "settings.hpp"

namespace conductor::sim::hosts {

struct RpcRequest {
    std::string method;
    std::string params;  ///< JSON
    std::string query;   ///< of the URL
    std::string caller;
};
struct RpcAnswer {
    std::string text{"null"};  ///< the result as JSON, or the error message
    std::int64_t code{0};      ///< 0: success; negative: of JSON-RPC; positive: an HTTP status
    std::string data{};
};

class Conductor final : public Process, member::Clock, control::ControlObserver {
public:
    /// Stamps the host's data directory. Returns why the daemon does not start on it, or an empty text.
    [[nodiscard]] static std::string open_directory(Host& its_host);
    explicit Conductor(Host& its_host);
    void begin();
    void shut_down();
    /// Runs the checks that its host has now.
    void reload_checks();

    [[nodiscard]] bool is_elected() const { return raft_.raft().role() == consensus::Role::leader; }
    [[nodiscard]] bool is_drained() {
        const auto& pause = member_.orders().orders().state().paused;
        return pause && pause->drained;
    }
    [[nodiscard]] member::Member& member() { return member_; }
    [[nodiscard]] const consensus::Identity& identity() const { return raft_.identity(); }

    // Calls of its node.
    [[nodiscard]] bool claims_leadership() const {
        return (raft_.holds_lease() && !member_.denies_leadership()) || member_.loop().leader_overridden();
    }
    void commit(const payload::Envelope& block, const Respond<bool>& respond);
    /// `conductor_overrideLeader` without arguments.
    void node_calls_back();

    // Calls of other conductors.
    void receive(const consensus::Sender& from, const consensus::Message& request,
                 const Respond<RaftLoop::Reply>& respond);
    void answer_membership(const Host& asking, const Respond<peer_status::PeerAnswer>& respond);
    /// The process of that member has ended, and its host refuses connections.
    void connection_closed(const std::string& other);

    // Calls of conductorctl.
    void report(const Respond<report::Report>& respond);
    void serve(const RpcRequest& request, const Respond<RpcAnswer>& respond);

private:
    using Done = control::OperatorDone;

    // ---- conductor.cpp ----
    [[nodiscard]] RaftLoop::Events raft_events();
    void open_log();
    void start_raft(const std::optional<member::PeerAnswers>& early);
    void probe_node();
    void watch_links();
    void exit_when_saved();

    [[nodiscard]] Instant now() const override { return world.schedule.now(); }
    [[nodiscard]] std::chrono::nanoseconds wall() const override;
    void post(std::function<void()> work) override { later({}, std::move(work)); }
    void after(Duration delay, std::function<void()> action) override { later(delay, std::move(action)); }
    void wake_at(Instant when, std::function<void()> work) override;
    void cancel_alarm() override { ++alarm_; }
    void write_log(const control::Line& line) override;
    void count(const control::Count& /*count*/) override {}
    void round_ended(const control::HealthStatus& /*health*/) override {}

    // ---- conductor_rpc.cpp: the methods that conductorctl calls ----
    void change_members(consensus::Change change, const std::vector<json::View>& params, const Done& done);
    void reset_head(const std::string& hash, const Done& done, const Respond<RpcAnswer>& respond);
    void call_node(const std::string& method, const std::string& argument, const Respond<RpcAnswer>& respond);

    const HostSettings& settings_{settings_of(host)};
    RaftLoop raft_;
    Driver driver_{*this, raft_, settings_.daemon};
    CustomCheck gate_{[&node = host.node, &of = host] {
        return node.custom_gate_fails || node.fails_standing_gate ||
               (node.gate_asks_engine && node.engine_down) ||
               (node.signer_down && !of.has_certificate_gate && !of.has_signer_gate);
    }};
    CustomCheck signer_gate_{[&node = host.node] { return node.signer_down; }};
    CustomCheck certificate_advice_{[&node = host.node] { return node.advice_fails; }};
    PeerCalls peers_{*this, settings_.daemon};
    SavedFiles saved_{*this};
    std::uint64_t alarm_{0};
    consensus::VoteHold vote_hold_{consensus::VoteHold::none};
    member::Member member_;
};

}  // namespace conductor::sim::hosts
