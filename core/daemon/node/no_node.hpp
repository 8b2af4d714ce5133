// Stands in for the node of a witness: it never sequences, and every other call fails.
#pragma once

#include "core/conductor/control/loop_interfaces.hpp"
#include "core/plugin/kinds/sequencer_driver.hpp"

namespace conductor::daemon {

class NoNode final : public control::CallPort, public plugin::DriverTurns {
public:
    void make(const control::Action& action, std::function<void(control::Answer)> done) override {
        if (std::holds_alternative<control::AskActive>(action.task)) return done(control::ActiveIs{false});
        done(control::Failed{control::FailureKind::unsupported, "a witness has no node"});
    }
    void abandon(control::Call) override {}
    [[nodiscard]] bool take_turn(plugin::DriverTurn) override { return false; }
};

}  // namespace conductor::daemon
