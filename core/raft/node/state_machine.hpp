// The replicated state, as the node loop sees it. The state is a register: a command either replaces it or
// leaves it unchanged, and the first bytes of the command tell which. After a restart the loop therefore reads
// one entry in full, however long the log is. All calls run on the core thread, except that the disk thread
// reports the stored log during NodeLoop::start().
#pragma once

#include <cstddef>
#include <optional>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::raft_node {

class StateMachine {
public:
    virtual ~StateMachine() = default;

    /// How many bytes of a command entry_stored() needs.
    [[nodiscard]] virtual std::size_t prefix_bytes() const = 0;
    /// An entry was appended, or has replaced its unreadable copy. It may be uncommitted. For other entry types
    /// than commands the call is omitted or `command` is empty.
    virtual void entry_stored(LogIndex index, ByteSpan command) = 0;
    /// The entries at `from` and above were removed.
    virtual void log_truncated(LogIndex from) = 0;
    /// The entries below `first_kept` were removed.
    virtual void log_compacted(LogIndex first_kept) = 0;

    /// The last entry in (applied, to] that would replace the state. The loop may skip all others.
    [[nodiscard]] virtual std::optional<LogIndex> last_effective(LogIndex applied, LogIndex to) const = 0;
    /// Applies a committed command. After an error the state is unchanged and the entry is ignored.
    [[nodiscard]] virtual Result<void, ErrorText> apply(LogIndex index, const Bytes& command) = 0;
    /// The entry is permanently unreadable: last_effective() must not return it again.
    virtual void ignore(LogIndex index) = 0;

    /// The current state. The initial state has no bytes.
    [[nodiscard]] virtual Bytes snapshot() const = 0;
    [[nodiscard]] virtual Result<void, ErrorText> check_snapshot(const Bytes& state) const = 0;
    /// Replaces the state by that at index `last`. After an error the state is unchanged.
    [[nodiscard]] virtual Result<void, ErrorText> restore(LogIndex last, const Bytes& state) = 0;
};

}  // namespace conductor::raft_node
