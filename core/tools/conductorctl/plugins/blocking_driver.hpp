// The calls of a driver for a trial. Each blocks until the driver returns, or until its time limit.
#pragma once

#include "core/plugin/kinds/sequencer_driver.hpp"
#include "core/tools/conductorctl/plugins/trial.hpp"

namespace conductor::conductorctl {

class BlockingDriver {
public:
    template <class T>
    using Answer = Result<T, plugin::CallError>;
    using Driver = plugin::SequencerDriver;

    BlockingDriver(plugin::Instance& instance, Duration limit) : driver_{instance}, limit_{limit} {}

    template <class T, class Function, class... Arguments>
    Answer<T> ask(Function function, const Arguments&... arguments) {
        return outcome_of<Answer<T>>(
            [&](const auto& done) { (driver_.*function)(arguments..., limit_, done); });
    }

    Answer<bool> active() { return ask<bool>(&Driver::active); }
    Answer<plugin::Block> head() { return ask<plugin::Block>(&Driver::unsafe_head); }
    Answer<control::Done> start(const BlockHash& head) { return ask<control::Done>(&Driver::start, head); }
    Answer<control::Done> stop() { return ask<control::Done>(&Driver::stop); }

private:
    Driver driver_;
    Duration limit_;
};

}  // namespace conductor::conductorctl
