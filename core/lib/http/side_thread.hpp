// A thread for work that would hold up a network thread, with a limit on the work that it has at once
// (docs/design/load.md#cpu-time). Any thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <mutex>
#include <utility>

namespace conductor::http {

/// Runs `work` on `executor`. If the caller is cancelled, it cancels the work and waits for its end. A plain
/// co_spawn cannot do this: Boost 1.81 may free the cancellation signal while the other thread still uses it.
boost::asio::awaitable<void> run_on(boost::asio::any_io_executor executor, boost::asio::awaitable<void> work);

class SideThread {
public:
    static constexpr std::size_t max_jobs = 32;
    static constexpr std::size_t large_job = std::size_t{1} << 20U;  ///< only one job may be larger
    static constexpr std::size_t small_jobs_total = std::size_t{8} << 20U;

    /// Without an executor, a job runs on the thread of its caller.
    explicit SideThread(boost::asio::any_io_executor executor) : executor_{std::move(executor)} {}

    /// Runs `work`, whose input has `bytes`. If the thread has no room, returns false and leaves `work` as it
    /// is.
    boost::asio::awaitable<bool> try_run(std::size_t bytes, boost::asio::awaitable<void>& work);
    /// Whether try_run() would succeed now.
    [[nodiscard]] bool has_room(std::size_t bytes) const;

private:
    struct Load {
        std::size_t jobs{0};
        std::size_t small_bytes{0};
        bool large{false};
        [[nodiscard]] bool admits(std::size_t bytes) const noexcept;
    };
    class Job;

    const boost::asio::any_io_executor executor_;
    mutable std::mutex mutex_;
    Load load_;
};

}  // namespace conductor::http
