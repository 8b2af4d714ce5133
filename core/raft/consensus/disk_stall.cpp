#include "core/raft/consensus/disk_stall.hpp"

namespace conductor::consensus {

// A stalled member starts no election, so a stricter limit would stop the chain for good on disks that were
// fast enough before. A laxer one gains nothing: a vote takes two flushes, and would stall the member again.
bool ends_stall(Duration probe, Duration stall_timeout) {
    return 2 * probe < stall_timeout;
}

}  // namespace conductor::consensus
