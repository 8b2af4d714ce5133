// A member's port to its simulated node, and its health checks.
#pragma once

#include "core/conductor/member/ports.hpp"
#include "core/config/settings.hpp"
#include "process.hpp"
#include "raft_loop.hpp"

namespace conductor::sim::hosts {

class Driver final : public member::NodeQueries, public control::HealthCheck, private control::CallPort {
public:
    using TakeAnswer = std::function<void(control::Answer)>;
    Driver(Process& process, RaftLoop& log, const config::Settings& settings)
        : process_{process},
          node_{*process.host.node_rpc},
          engine_{*process.host.execution_rpc},
          log_{log},
          settings_{settings} {}

    void ask(const control::Task& task, const TakeAnswer& done);
    /// As of the last read_chain() that the node has answered.
    [[nodiscard]] const std::map<std::string, std::string>& chain_facts() const { return chain_facts_; }

    [[nodiscard]] control::CallPort& node_calls() override { return *this; }
    void read_head(HeadDone done) override;
    void read_block(BlockNumber number, TakeAnswer done) override { ask(control::AskBlock{number}, done); }
    void read_evidence(const control::Link& newest, EvidenceDone done) override;
    void read_payload(const control::Head& block, PayloadDone done) override;
    void read_traits(TraitsDone done) override;
    void read_chain(ChainDone done) override;
    void read_conductor_flag(TakeAnswer done) override;
    void confirm_stop(StopConfirmed done) override;
    void probe_override(std::function<void(bool)> done) override;
    [[nodiscard]] bool probing() const override { return probes_ > 0; }
    void judge(Duration limit, std::function<void(std::optional<control::Finding>)> done) override;

private:
    void make(const control::Action& action, TakeAnswer done) override { ask(action.task, done); }
    void abandon(control::Call /*call*/) override {}
    using Failure = std::optional<control::Failed>;
    /// Calls `then` when the program has answered, or after `limit`.
    void call(const Program& program, Duration limit, const std::function<void(const Failure&)>& then);
    void call_for_status(const std::function<void(const Failure&)>& then);
    [[nodiscard]] Duration time_of_call(const Program& program) const;
    void finish(const control::Task& task, Instant until, const TakeAnswer& done);
    [[nodiscard]] bool has_dropped_blocks() const;
    [[nodiscard]] control::Answer answer(const control::Task& task);

    Process& process_;
    Node& node_;
    Node& engine_;  ///< the same, unless a port is wrong
    RaftLoop& log_;
    const config::Settings& settings_;
    int probes_{0};
    Instant status_thread_free_at_{};
    std::map<std::string, std::string> chain_facts_;
};

/// A check that asks something else than the node.
class CustomCheck final : public control::HealthCheck {
public:
    explicit CustomCheck(std::function<bool()> fails) : fails_{std::move(fails)} {}
    void judge(Duration /*limit*/, std::function<void(std::optional<control::Finding>)> done) override {
        using enum control::CheckStatus;
        done(control::Finding{fails_() ? unhealthy : healthy, control::FaultClass::hard, {}, {}});
    }

private:
    std::function<bool()> fails_;
};

}  // namespace conductor::sim::hosts
