#include "plugins/driver-op-node/origin_watch.hpp"

namespace admin {

void OriginWatch::observe(const conductor::Json& status) try {
    const auto head = status.hash("/unsafe_l2/hash");
    const auto origin = status.hash("/unsafe_l2/l1origin/hash");
    const auto height = status.natural("/unsafe_l2/l1origin/number");
    const auto reached = status.natural("/current_l1/number");
    conductor::Hash canonical{};  // at the origin's height; also zero while derivation has no block
    if (reached == height) canonical = status.hash("/current_l1/hash");
    if (reached == height + 1) canonical = status.hash("/current_l1/parentHash");

    const std::scoped_lock lock{mutex_};
    if (canonical == origin)
        replaced_origin_.reset();
    else if (canonical != conductor::Hash{})
        replaced_origin_ = origin;
    orphaned_head_ = replaced_origin_ == origin ? std::optional{head} : std::nullopt;
} catch (const conductor::Failure&) {
    // A status without these fields proves nothing.
}

bool OriginWatch::is_orphaned(const conductor::Hash& head) const {
    const std::scoped_lock lock{mutex_};
    return orphaned_head_ == head;
}

void OriginWatch::forget() {
    const std::scoped_lock lock{mutex_};
    replaced_origin_.reset();
    orphaned_head_.reset();
}

}  // namespace admin
