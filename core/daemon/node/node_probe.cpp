#include "core/daemon/node/node_probe.hpp"

#include "core/conductor/report/report.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr int max_attempts = 60;
constexpr Duration probe_interval = std::chrono::seconds{5};
constexpr int attempts_per_minute = std::chrono::minutes{1} / probe_interval;

}  // namespace

NodeProbe::NodeProbe(control::CoreLoop& loop, Duration limit, Ask ask, std::function<void(Outcome)> done,
                     std::function<bool()> is_spared)
    : loop_{loop},
      limit_{limit},
      ask_{std::move(ask)},
      done_{std::move(done)},
      is_spared_{std::move(is_spared)},
      self_{std::make_shared<NodeProbe*>(this)} {
    loop_.post([self = std::weak_ptr{self_}] {
        if (const auto alive = self.lock()) (*alive)->attempt();
    });
}

void NodeProbe::attempt() {
    ++attempts_;
    ask_(limit_, [self = std::weak_ptr{self_}](const control::Answer& answer) {
        if (const auto alive = self.lock()) (*alive)->answered(answer);
    });
}

void NodeProbe::answered(const control::Answer& answer) {
    if (const auto* enabled = std::get_if<control::ActiveIs>(&answer)) {
        if (enabled->active) return done_({});
        waits_for_ = report::conductor_not_enabled;
        if (disabled_responses_ == 0)
            logging::warn("conductor is not enabled on sequencer, waiting",
                          {{"fix",
                            "restart the node with its conductor enabled, as with "
                            "OP_NODE_CONDUCTOR_ENABLED=true and OP_NODE_CONDUCTOR_RPC"},
                           {"event", "conductor_not_enabled"}});
        disabled_responses_ = (disabled_responses_ + 1) % attempts_per_minute;
        attempts_ = 0;
        return retry_later();
    }
    const auto* failed = std::get_if<control::Failed>(&answer);
    CONDUCTOR_CHECK(failed != nullptr);
    if (failed->kind == control::FailureKind::unsupported) return done_({true, {}});
    waits_for_ = "starting: it waits for its node: " + failed->text;
    if (failed->kind == control::FailureKind::remote_error && is_spared_()) attempts_ %= attempts_per_minute;
    if (attempts_ >= max_attempts)
        return done_({false, "failed to connect to sequencer: operation failed permanently after " +
                                 std::to_string(max_attempts) + " attempts: " + failed->text});
    if (attempts_ % attempts_per_minute == 1)
        logging::warn("waiting for the node to say whether it uses a conductor",
                      {{"attempt", attempts_},
                       {"attempts", max_attempts},
                       {"err", failed->text},
                       {"event", "waiting_for_node"}});
    retry_later();
}

void NodeProbe::retry_later() {
    loop_.wake_at(loop_.now() + probe_interval, [self = std::weak_ptr{self_}] {
        if (const auto alive = self.lock()) (*alive)->attempt();
    });
}

}  // namespace conductor::daemon
