// Read-index. The leader notes a commit index of its own term, then waits until a quorum has accepted requests
// that were sent later. See docs/design/raft.md#reads-without-a-log-entry.
#include <algorithm>

#include "core/raft/consensus/state.hpp"

namespace conductor::consensus {

void Raft::State::read_requested(const ReadIndexRequest& request) {
    if (!leader_state) return refuse(request.request_id, RejectReason::not_leader);
    leader_state->reads.push_back({request.request_id, std::nullopt, {}});
}

void Raft::State::note_reads() {
    if (commit < leader_state->noop) return;  // the commits of earlier leaders are not known yet
    for (auto& read : leader_state->reads) {
        if (read.index) continue;
        read.index = commit;
        read.min_request = next_exchange;
    }
}

void Raft::State::serve_reads() {
    if (leader_state->reads.empty()) return;
    const auto proven = quorum_confirmed();
    auto& reads = leader_state->reads;
    const auto waiting = std::partition(reads.begin(), reads.end(), [&](const PendingRead& read) {
        return read.index && read.min_request <= proven;
    });
    for (auto read = reads.begin(); read != waiting; ++read)
        out.reads.push_back({read->request_id, *read->index});
    reads.erase(reads.begin(), waiting);
}

}  // namespace conductor::consensus
