// The callers that wait for log entries to be applied. The key is index and term: by index alone, another
// leader's entry could acknowledge a proposal that was truncated. Callers of one entry are answered in order of
// arrival. Core thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/lib/base/result.hpp"
#include "core/raft/consensus/raft.hpp"

namespace conductor::raft_node {

struct RequestError {
    std::optional<consensus::RejectReason> why;  ///< empty if the protocol did not reject the request
    std::string text;                            ///< in the words of hashicorp/raft
    bool from_state_machine{false};
    bool outcome_unknown{false};  ///< the entry may still be committed
};
using RequestDone = std::function<void(Result<void, RequestError>)>;

[[nodiscard]] inline RequestError leadership_lost(bool outcome_unknown = true) {
    return {consensus::RejectReason::leadership_lost, "leadership lost while committing log", false,
            outcome_unknown};
}

class Waiters {
public:
    void add(consensus::Position position, RequestDone done);
    [[nodiscard]] bool waits_for(consensus::Position position) const { return waiting_.contains(position); }
    /// Answers the callers that wait for `position`. Fails all others up to that index, because their entries
    /// can no longer be committed.
    void applied(consensus::Position position, const Result<void, RequestError>& result);
    /// Fails the callers that wait for an index above `index`.
    void fail_above(LogIndex index, const RequestError& error);
    void fail_all(const RequestError& error) { fail_above(LogIndex{}, error); }
    [[nodiscard]] std::size_t size() const noexcept { return waiting_.size(); }

private:
    struct ByIndex {
        bool operator()(const consensus::Position& a, const consensus::Position& b) const noexcept {
            return a.index != b.index ? a.index < b.index : a.term < b.term;
        }
    };
    std::multimap<consensus::Position, RequestDone, ByIndex> waiting_;
};

}  // namespace conductor::raft_node
