// Asks op-node whether it uses a conductor; the control loop starts and stops nothing before that. The probe
// repeats every 5 s while RPC, metrics and Raft already run. It gives up after 60 failed calls in a row, but
// waits without limit while the node responds "no". Core thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/conductor/control/loop_interfaces.hpp"

namespace conductor::daemon {

class NodeProbe {
public:
    /// One attempt. The result is ActiveIs or Failed; `unsupported` means that the node lacks the method.
    using Ask = std::function<void(Duration limit, std::function<void(control::Answer)>)>;
    struct Outcome {
        bool method_missing{false};  ///< the node counts as ready, as in op-conductor
        std::string error;           ///< fatal for the process; empty if the node is ready
    };

    /// Begins at once and takes over the alarm of `loop`. `done` is called once, unless this object is
    /// destroyed first. While `is_spared` holds, the driver may withhold the question from a node that is busy,
    /// so an error of the node does not count as a failed call.
    NodeProbe(
        control::CoreLoop& loop, Duration limit, Ask ask, std::function<void(Outcome)> done,
        std::function<bool()> is_spared = [] { return false; });
    ~NodeProbe() { loop_.cancel_alarm(); }
    NodeProbe(const NodeProbe&) = delete;
    NodeProbe& operator=(const NodeProbe&) = delete;

    /// What the last attempt has found, as for `Report::not_ready`. Empty before the first result.
    [[nodiscard]] const std::string& waits_for() const { return waits_for_; }

private:
    void attempt();
    void retry_later();
    void answered(const control::Answer& answer);

    control::CoreLoop& loop_;
    Duration limit_;
    Ask ask_;
    std::function<void(Outcome)> done_;
    std::function<bool()> is_spared_;
    std::string waits_for_;
    int attempts_{0};            ///< since the last response
    int disabled_responses_{0};  ///< responses "no conductor enabled" since the last warning
    std::shared_ptr<NodeProbe*> self_;
};

}  // namespace conductor::daemon
