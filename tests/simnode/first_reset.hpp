// The reset with which Base's node begins. Each call to its sequencer meanwhile queues another one. The node
// shows its engine's head at once, and a safe head after the first reset. It derives, imports and builds only
// when all have ended.
#pragma once

#include <cstdint>

#include "core/lib/runtime/clock.hpp"

namespace conductor::simnode {

class FirstReset {
public:
    void begin(Duration takes) {
        takes_ = takes;
        first_ends_ = ends_ = now() + takes;
        count_ = 1;
    }
    void sequencer_called() {
        if (!runs()) return;
        ends_ += takes_;
        ++count_;
    }

    [[nodiscard]] bool lacks_safe_head() const { return now() < first_ends_; }
    [[nodiscard]] Instant ends() const { return ends_; }
    [[nodiscard]] bool runs() const { return now() < ends_; }
    /// Since the last restart, with those that wait.
    [[nodiscard]] std::uint64_t count() const { return count_; }

private:
    Duration takes_{};
    Instant first_ends_{};
    Instant ends_{};
    std::uint64_t count_{0};
};

}  // namespace conductor::simnode
