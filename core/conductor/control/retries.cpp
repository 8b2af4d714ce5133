#include "core/conductor/control/retries.hpp"

namespace conductor::control {

void Retries::reset() {
    backoff_.reset();
    next_try_.reset();
    errors_.reset();
}

std::optional<Line> Retries::failure_line(Instant now, const std::string& error, const char* event,
                                          const LoopState& began_in) {
    const auto repeated = errors_.pass(now, error);
    if (!repeated) return std::nullopt;
    Line line{Level::error,
              "failed to execute step, queueing another one to retry",
              event,
              {{"err", error}, {"status", to_text(began_in)}}};
    if (*repeated > 0) line.fields.push_back({"repeated", *repeated});
    return line;
}

}  // namespace conductor::control
