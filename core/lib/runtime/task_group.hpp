// Owns the coroutines of one component, so that none runs detached and shutdown can wait for all of them. Any
// thread. Each task runs and is cancelled on its own executor, which must be one thread or a strand.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <memory>

namespace conductor {

class TaskGroup {
public:
    TaskGroup();
    TaskGroup(const TaskGroup&) = delete;
    TaskGroup& operator=(const TaskGroup&) = delete;
    /// Aborts the process if a task is still running. Await stop() first.
    ~TaskGroup();

    /// Starts `task` on `executor`. After stop() it returns false and does not run the task. A task may end
    /// with the exception of its cancellation; any other exception aborts the process.
    bool spawn(const boost::asio::any_io_executor& executor, boost::asio::awaitable<void> task);

    /// Tasks that have not ended.
    [[nodiscard]] std::size_t size() const;

    /// Cancels all tasks and waits for them, even if the caller is cancelled meanwhile. There is no timeout, so
    /// tasks must react to cancellation. May be called repeatedly. A caller that is already cancelled must
    /// first run `co_await this_coro::throw_if_cancelled(false)`, or its `co_await` throws before stop()
    /// begins.
    boost::asio::awaitable<void> stop();

private:
    struct State;
    std::shared_ptr<State> state_;  // shared with completions, which may run after the group is gone
};

}  // namespace conductor
