#include "core/daemon/cluster/hash_check.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include "core/conductor/payload/block_hash.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

HashCheck::HashCheck(control::Committer& next) : next_{next}, thread_{[this] { work(); }} {}

HashCheck::~HashCheck() {
    {
        const std::lock_guard lock{mutex_};
        stopping_ = true;
    }
    changed_.notify_all();
    thread_.join();
}

void HashCheck::commit(payload::Envelope envelope, std::string caller, control::CommitDone done) {
    ++in_flight_;
    auto answered = [this, envelope, done = std::move(done)](Result<void, control::CommitError> result) {
        const bool stored = result.has_value();
        done(std::move(result));
        last_answer_ = now();
        --in_flight_;
        if (!stored) return;  // it may be a block of another chain, with other forks
        const std::lock_guard lock{mutex_};
        enqueue(envelope);
    };
    next_.commit(std::move(envelope), std::move(caller), std::move(answered));
}

void HashCheck::check_stored(const payload::Envelope& envelope) {
    const std::lock_guard lock{mutex_};
    if (in_flight_ == 0 && envelope.hash != last_queued_) enqueue(envelope);
}

// The caller holds the mutex.
void HashCheck::enqueue(const payload::Envelope& envelope) {
    last_queued_ = envelope.hash;
    if (queue_.size() >= queue_limit) {
        ++stats_.not_checked;
        return;
    }
    queue_.push_back(envelope);
    if (queue_.size() == 1) changed_.notify_one();
}

// Polls, so that a commit need not wake this thread. Takes no lock: this thread has the lowest priority, and
// the core thread would have to wait if it were preempted while holding one.
void HashCheck::wait_for_quiet() {
    while (!stopping_ && (in_flight_ > 0 || now() - last_answer_.load() < quiet_time))
        std::this_thread::sleep_for(quiet_time);
}

HashCheck::Stats HashCheck::stats() const {
    const std::lock_guard lock{mutex_};
    return stats_;
}

void HashCheck::work() {
    // Lowest priority: the sequencer may run on the same host.
    (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 19);
    std::unique_lock lock{mutex_};
    while (true) {
        changed_.wait(lock, [&] { return stopping_ || !queue_.empty(); });
        if (stopping_) return;
        auto envelope = std::move(queue_.front());
        queue_.pop_front();
        lock.unlock();
        check(std::exchange(envelope, {}));  // its memory is freed without the lock
        lock.lock();
    }
}

void HashCheck::check(const payload::Envelope& envelope) {
    const auto checked = payload::judge_block_hash(envelope, [this] { wait_for_quiet(); });
    auto error =
        checked ? "" : "block " + std::to_string(envelope.number.value()) + ": " + checked.error().text;
    {
        const std::lock_guard lock{mutex_};
        stats_.error.swap(error);
        if (!checked) ++stats_.wrong;
        if (checked) ++(*checked == payload::HashIs::right ? stats_.right : stats_.not_checked);
    }
    if (checked) return;
    ++unlogged_;
    if (!log_limiter_.due(now())) return;
    logging::error("committed payload has a bad block hash", {{"number", envelope.number},
                                                              {"err", checked.error().text},
                                                              {"times", std::exchange(unlogged_, 0)},
                                                              {"event", "wrong_hash"}});
}

}  // namespace conductor::daemon
