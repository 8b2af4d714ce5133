// A real RPC server on a real socket, with test doubles for Raft, the control loop and the proxied nodes. The
// destructor stops its threads and connections.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/rpc/commit_handler.hpp"
#include "core/conductor/rpc/conductor_methods.hpp"
#include "core/conductor/rpc/operator_methods.hpp"
#include "core/conductor/rpc/routes.hpp"
#include "core/lib/http/server.hpp"
#include "core/lib/runtime/io_threads.hpp"
#include "core/opstack/proxy/proxy.hpp"

namespace conductor::rpc::test {

/// Records commits and completes them immediately, except after hold_back(true).
class FakeCommitter final : public control::Committer {
public:
    void commit(payload::Envelope envelope, std::string caller, control::CommitDone done) override;
    void fail_with(std::optional<control::CommitError> error);
    void hold_back(bool hold) { holding_back_ = hold; }
    /// Completes the commits that were held back.
    void complete_held();
    [[nodiscard]] std::vector<payload::Envelope> received() const;

private:
    mutable std::mutex mutex_;
    std::atomic<bool> holding_back_{false};
    std::optional<control::CommitError> error_;
    std::vector<payload::Envelope> received_;
    std::vector<control::CommitDone> held_;
};

/// The state of Raft and of the control loop, as the read methods and the probes see it.
class FakeMemberState final : public control::RaftView, public control::ControlView {
public:
    bool holds_lease() const override { return leads_; }
    control::LeaderView leader() const override { return leader_; }
    control::MembershipView membership() const override { return membership_; }
    std::string not_ready() const override { return not_ready_; }
    bool paused() const override { return paused_; }
    bool stopped() const override { return stopped_; }
    bool sequencer_healthy() const override { return healthy_; }
    bool leader_overridden() const override { return overridden_; }
    bool declines_traffic() const override { return false; }

    // Set these before the first request.
    std::atomic<bool> leads_{true};
    bool paused_{false}, stopped_{false}, healthy_{true}, overridden_{false};
    control::LeaderView leader_;
    control::MembershipView membership_;
    std::string not_ready_;
};

/// Returns the same result for every proxied call.
class FakeUpstream final : public Upstream {
public:
    boost::asio::awaitable<Answer> ask(Backend backend, std::string method, std::string params) override;

    // Set these before the first request.
    Answer answer_{std::string{"null"}};
    std::function<void()> during_call_;

    struct Call {
        Backend backend{};
        std::string method;
        std::string params;
    };
    [[nodiscard]] std::vector<Call> calls() const;

private:
    mutable std::mutex mutex_;
    std::vector<Call> calls_;
};

/// Records operator calls and completes all with the same result, or never.
class FakeOperator final : public control::ControlOperator, public control::ClusterOperator {
public:
    void pause(std::string by, control::OperatorDone done) override;
    void resume(control::OperatorDone done) override { receive("resume", std::move(done)); }
    void waive_peer_check(control::OperatorDone done) override { receive("waive", std::move(done)); }
    void stop(control::OperatorDone done) override { receive("stop", std::move(done)); }
    void override_leader(control::LeaderOverride request, control::OperatorDone done) override;
    void change(control::ChangeRequest request, control::OperatorDone done) override;
    void transfer(std::optional<ServerId> target, std::string address, std::string by,
                  control::OperatorDone done) override;
    void reset_head(BlockHash hash, control::OperatorDone done) override;

    std::string warning;  ///< for membership changes; set it before the first call
    void answer_with(std::string error);
    void hold_back() { holding_back_ = true; }
    [[nodiscard]] std::vector<std::string> received() const;
    /// The client address of the last pause or override.
    [[nodiscard]] std::string by() const;

private:
    void receive(std::string operation, control::OperatorDone done);

    mutable std::mutex mutex_;
    std::atomic<bool> holding_back_{false};
    std::string error_;
    std::string client_address_;
    std::vector<std::string> received_;
};

class RecordingObserver final : public RpcObserver {
public:
    struct Call {
        std::string method;
        std::optional<int> error_code;
        bool notification{false};
        std::size_t result_bytes{0};
    };
    void call_answered(const CallRecord& record) override;
    void payload_transcoded(Duration) override { ++transcoded; }
    void commit_answered(const CommitRecord& record) override;
    void body_refused(std::uint64_t declared, std::uint64_t limit) override;
    void connection_refused() override { ++connections_refused; }

    [[nodiscard]] std::vector<Call> calls() const;
    std::atomic<int> transcoded{0};
    std::atomic<int> commits{0};
    std::atomic<int> commits_failed{0};
    std::atomic<int> bodies_refused{0};
    std::atomic<int> connections_refused{0};

private:
    mutable std::mutex mutex_;
    std::vector<Call> calls_;
};

struct FixtureOptions {
    http::HttpServerOptions http;
    RouteOptions routes;
    payload::Strictness strictness;
    bool refuse_bad_hash{false};
    bool compat_go{false};
    bool admin{false};  ///< `rpc.enable-admin`
};
/// The defaults of op-conductor v1.19: 5 MiB, its version text; waits short enough for tests.
[[nodiscard]] FixtureOptions op_conductor_options();

class RpcFixture {
public:
    explicit RpcFixture(FixtureOptions options = op_conductor_options());
    ~RpcFixture();
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
    void stop();

    FakeCommitter committer;
    FakeMemberState state;
    FakeUpstream upstream;
    FakeOperator operators;
    RecordingObserver observer;

private:
    IoThreads threads_{2};
    CommitHandler commits_;
    MethodTable methods_;
    std::unique_ptr<Routes> routes_;

public:
    std::unique_ptr<http::HttpServer> server;

private:
    std::uint16_t port_{0};
    bool stopped_{false};
};

}  // namespace conductor::rpc::test
