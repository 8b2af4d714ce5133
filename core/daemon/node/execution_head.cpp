#include "core/daemon/node/execution_head.hpp"

#include <utility>

namespace conductor::daemon {

void ExecutionHead::ask(Done done) {
    waiting_.push_back(std::move(done));
    if (waiting_.size() == 1) tasks_.spawn(node_.executor(), query());
}

boost::asio::awaitable<void> ExecutionHead::query() {
    const auto block = co_await node_.head(limit_);
    std::optional<peer_status::Head> head;
    if (block) head = peer_status::Head{block->number, block->hash};
    for (const auto& done : std::exchange(waiting_, {})) done(head);
}

}  // namespace conductor::daemon
