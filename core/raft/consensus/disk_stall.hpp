// When a disk that has hung counts as working again (docs/design/raft.md#disk-failures). The node loop and the
// simulator share this rule. Pure.
#pragma once

#include "core/lib/base/clock.hpp"

namespace conductor::consensus {

/// The pause between two test writes on a stalled disk.
inline constexpr Duration stall_probe_pause = std::chrono::milliseconds{500};

/// `probe` is the time of a flushed test write, which ran after all earlier writes.
[[nodiscard]] bool ends_stall(Duration probe, Duration stall_timeout);

}  // namespace conductor::consensus
