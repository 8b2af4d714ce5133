// Runs a command of conductorctl a second time on the answers that it got, without a message to the simulated
// world. So a comparison can hash both formats of one command (tests/sim/README.md#comparing-two-builds).
#pragma once

#include <vector>

#include "core/tools/conductorctl/cluster/surroundings.hpp"

namespace conductor::sim::hosts {

/// Ends a command as SIGKILL would.
struct Killed {};

struct Recording {
    /// One call that has blocked.
    struct Step {
        Instant ended_at{};
        cluster_view::Survey survey{};
        std::vector<conductorctl::Response> responses{};
        std::vector<std::string> dial_errors{};
    };
    const config::LocalDaemon& local;
    Instant began_at{};
    std::int64_t began_unix_ms{0};
    std::vector<Step> steps{};
};

/// Kills the command at the end of the recording.
class Replay final : public conductorctl::Surroundings {
public:
    explicit Replay(const Recording& recording) : recording_{recording} {}

    [[nodiscard]] Instant now() const override {
        return played_ == 0 ? recording_.began_at : recording_.steps[played_ - 1].ended_at;
    }
    [[nodiscard]] std::int64_t unix_ms() const override {
        return recording_.began_unix_ms + (now() - recording_.began_at) / std::chrono::milliseconds{1};
    }
    void sleep(Duration /*time*/) override { next(); }
    cluster_view::Survey survey(const cluster_view::SurveyPlan& /*plan*/) override { return next().survey; }
    std::vector<conductorctl::Response> call_all(const std::vector<http::RpcCall>& calls) override {
        http::RpcFailure failure;
        failure.message = "not recorded";
        auto responses = next().responses;
        responses.resize(calls.size(), failure);
        return responses;
    }
    std::vector<std::string> dial_all(const std::vector<std::string>& addresses, Duration /*limit*/) override {
        auto errors = next().dial_errors;
        errors.resize(addresses.size(), "not recorded");
        return errors;
    }
    [[nodiscard]] config::LocalDaemon local_daemon(const conductorctl::Context& /*context*/) const override {
        return recording_.local;
    }

private:
    const Recording::Step& next() {
        if (played_ == recording_.steps.size()) throw Killed{};
        return recording_.steps[played_++];
    }

    const Recording& recording_;
    std::size_t played_{0};
};

}  // namespace conductor::sim::hosts
