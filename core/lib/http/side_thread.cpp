#include "core/lib/http/side_thread.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>

#include "core/lib/runtime/task_group.hpp"

namespace conductor::http {

namespace asio = boost::asio;

namespace {

asio::awaitable<void> work_and_wake(asio::awaitable<void> work, std::shared_ptr<asio::steady_timer> waiting) {
    co_await std::move(work);
    const auto executor = waiting->get_executor();
    asio::post(executor, [timer = std::move(waiting)] { timer->cancel(); });
}

}  // namespace

asio::awaitable<void> run_on(asio::any_io_executor executor, asio::awaitable<void> work) {
    const auto own = co_await asio::this_coro::executor;
    const auto waiting = std::make_shared<asio::steady_timer>(own, asio::steady_timer::time_point::max());
    co_await asio::this_coro::throw_if_cancelled(false);
    TaskGroup job;
    job.spawn(executor, work_and_wake(std::move(work), waiting));
    co_await waiting->async_wait(asio::as_tuple(asio::use_awaitable));
    co_await job.stop();
    co_await asio::this_coro::throw_if_cancelled(true);
    const auto state = co_await asio::this_coro::cancellation_state;
    if (state.cancelled() != asio::cancellation_type::none)
        throw boost::system::system_error{asio::error::operation_aborted};
}

bool SideThread::Load::admits(std::size_t bytes) const noexcept {
    return jobs < max_jobs && (bytes > large_job ? !large : small_bytes + bytes <= small_jobs_total);
}

// A part of the thread's load, if it was admitted.
class SideThread::Job {
public:
    Job(SideThread& thread, std::size_t bytes) : thread_{thread}, bytes_{bytes} {
        const std::lock_guard lock{thread_.mutex_};
        auto& load = thread_.load_;
        admitted_ = load.admits(bytes_);
        if (!admitted_) return;
        ++load.jobs;
        if (bytes_ > large_job) {
            load.large = true;
        } else {
            load.small_bytes += bytes_;
        }
    }
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;
    ~Job() {
        if (!admitted_) return;
        const std::lock_guard lock{thread_.mutex_};
        auto& load = thread_.load_;
        --load.jobs;
        if (bytes_ > large_job) {
            load.large = false;
        } else {
            load.small_bytes -= bytes_;
        }
    }
    [[nodiscard]] bool admitted() const noexcept { return admitted_; }

private:
    SideThread& thread_;
    std::size_t bytes_;
    bool admitted_{false};
};

bool SideThread::has_room(std::size_t bytes) const {
    const std::lock_guard lock{mutex_};
    return load_.admits(bytes);
}

asio::awaitable<bool> SideThread::try_run(std::size_t bytes, asio::awaitable<void>& work) {
    const Job job{*this, bytes};
    if (!job.admitted()) co_return false;
    if (executor_) {
        co_await run_on(executor_, std::move(work));
    } else {
        co_await std::move(work);
    }
    co_return true;
}

}  // namespace conductor::http
