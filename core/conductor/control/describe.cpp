#include "core/conductor/control/describe.hpp"

namespace conductor::control {

namespace {
constexpr Duration repeat_period = std::chrono::seconds{30};
}

std::string to_text(const LoopState& loop_state) {
    const auto text = [](bool value) { return value ? "true" : "false"; };
    return std::string{"leader: "} + text(loop_state.leader) + ", healthy: " + text(loop_state.healthy) +
           ", active: " + text(loop_state.active);
}

std::optional<std::uint64_t> RepeatFilter::pass(Instant now, const std::string& text) {
    if (text == text_ && now - logged_ < repeat_period) {
        ++suppressed_;
        return std::nullopt;
    }
    const auto held = text == text_ ? suppressed_ : 0;
    text_ = text;
    logged_ = now;
    suppressed_ = 0;
    return held;
}

}  // namespace conductor::control
