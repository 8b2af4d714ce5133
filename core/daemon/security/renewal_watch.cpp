#include "core/daemon/security/renewal_watch.hpp"

#include <boost/asio/post.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "core/plugin/common/timer_thread.hpp"

namespace conductor::daemon {

// Polls the content. inotify would miss a swapped link above the file, and changes on a network volume.
class RenewalWatch::Poll : public std::enable_shared_from_this<Poll> {
public:
    Poll(boost::asio::io_context& core, Events events, const LockFiles& applied)
        : core_{core}, events_{std::move(events)}, values_{applied.values}, applied_{applied.digests} {}

    void run() {
        std::vector<std::string> reported;
        for (auto previous = applied_; pause();) {
            const auto digests = read_lock_digests(values_);
            // Half of auth.file may be valid too, so a change counts only when two polls agree.
            if (std::exchange(previous, digests) != digests) continue;
            std::vector<std::string> problems;
            // A refused set is read again although it is unchanged: a certificate may not be valid yet.
            if (digests != applied_) {
                auto files = read_lock_files(values_);
                if (files && files->digests == digests && read_lock_digests(values_) == digests)
                    return post([usable = std::move(*files)](Events& events) { events.usable(usable); });
                if (files) continue;
                problems = files.error();
            }
            if (std::exchange(reported, problems) != problems)
                post([problems](Events& events) { events.refused(problems); });
        }
    }

    void cancel() {
        const std::lock_guard lock{mutex_};
        cancelled_ = true;
        woken_.notify_one();
    }

private:
    static constexpr std::chrono::seconds period{1};

    bool pause() {
        std::unique_lock lock{mutex_};
        return !woken_.wait_for(lock, period, [this] { return cancelled_; });
    }

    void post(std::function<void(Events&)> event) {
        const std::lock_guard lock{mutex_};
        if (cancelled_) return;  // the core thread may be gone
        boost::asio::post(core_, [self = shared_from_this(), event = std::move(event)] {
            if (!self->cancelled_) event(self->events_);
        });
    }

    boost::asio::io_context& core_;
    Events events_;
    const config::Resolved values_;
    const LockDigests applied_;
    std::mutex mutex_;
    std::condition_variable woken_;
    bool cancelled_{false};  ///< only the core thread writes it
};

// One thread runs all polls in turn, so that a renewal needs no new one.
void RenewalWatch::follow(const LockFiles& applied) {
    stop();
    if (applied.values.text("tls.cert").empty() && applied.values.text("auth.file").empty()) return;
    poll_ = std::make_shared<Poll>(core_, events_, applied);
    try {
        static auto& thread = *new plugin::TimerThread;  // never joined: it may be blocked on the disk
        thread.at(std::chrono::steady_clock::now(), [poll = poll_] {
            poll->run();
            return plugin::TimerThread::never;
        });
    } catch (const std::system_error& error) {  // the first files come with a reload, at the limit of tasks
        events_.refused({std::string{"renewed files cannot be watched until a reload: "} + error.what()});
    }
}

void RenewalWatch::stop() {
    if (poll_) std::exchange(poll_, nullptr)->cancel();
}

}  // namespace conductor::daemon
