#include "core/raft/node/waiters.hpp"

namespace conductor::raft_node {

void Waiters::add(consensus::Position position, RequestDone done) {
    waiting_.emplace(position, std::move(done));
}

void Waiters::applied(consensus::Position position, const Result<void, RequestError>& result) {
    while (!waiting_.empty() && waiting_.begin()->first.index <= position.index) {
        auto node = waiting_.extract(waiting_.begin());
        if (node.key() == position) {
            node.mapped()(result);
        } else {
            node.mapped()(leadership_lost(false));
        }
    }
}

void Waiters::fail_above(LogIndex index, const RequestError& error) {
    auto waiting = std::exchange(waiting_, {});
    while (!waiting.empty() && waiting.begin()->first.index <= index)
        waiting_.insert(waiting.extract(waiting.begin()));
    for (auto& [position, done] : waiting) done(error);
}

}  // namespace conductor::raft_node
