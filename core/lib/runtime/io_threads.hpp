// A pool of threads, each with its own io_context. Code on one of them needs no strand, and an event wakes only
// its own thread. Two threads on a shared io_context would wake each other for every event.
#pragma once

#include <atomic>
#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <vector>

namespace conductor {

class IoThreads {
public:
    explicit IoThreads(unsigned threads);
    IoThreads(const IoThreads&) = delete;
    IoThreads& operator=(const IoThreads&) = delete;
    /// Calls stop() and join().
    ~IoThreads();

    /// Returns the executors in round-robin order. Any thread.
    [[nodiscard]] boost::asio::any_io_executor next() noexcept;
    /// Work that has not begun is dropped. From any thread.
    void stop();
    /// Returns when all work is done, or after stop(). Must not be called from a thread of the pool.
    void join();

private:
    struct Thread;
    std::vector<std::unique_ptr<Thread>> threads_;
    std::atomic<unsigned> turn_{0};
};

}  // namespace conductor
