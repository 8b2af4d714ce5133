// The reset with which Base's node begins. It has a head when the first one has ended. But each call to its
// sequencer before that queues another reset, and it builds only when all of them have ended.
#pragma once

#include <cstdint>

#include "core/lib/runtime/clock.hpp"

namespace conductor::simnode {

class FirstReset {
public:
    void begin(Duration takes) {
        takes_ = takes;
        head_at_ = ends_ = now() + takes;
        count_ = 1;
    }
    void sequencer_called() {
        if (!runs()) return;
        ends_ += takes_;
        ++count_;
    }

    [[nodiscard]] bool lacks_head() const { return now() < head_at_; }
    [[nodiscard]] bool runs() const { return now() < ends_; }
    /// Since the last restart, with those that wait.
    [[nodiscard]] std::uint64_t count() const { return count_; }

private:
    Duration takes_{};
    Instant head_at_{};
    Instant ends_{};
    std::uint64_t count_{0};
};

}  // namespace conductor::simnode
