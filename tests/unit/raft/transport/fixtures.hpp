// Transport fixtures: an acceptor on its own thread with scripted responses, and a plain client socket.
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <mutex>
#include <thread>
#include <vector>

#include "core/raft/transport/acceptor.hpp"

namespace conductor::test {

/// One io_context and its thread.
class CoreThread {
public:
    CoreThread() : thread_{[this] { io_.run(); }} {}
    ~CoreThread() {
        work_.reset();
        thread_.join();
    }
    CoreThread(const CoreThread&) = delete;
    CoreThread& operator=(const CoreThread&) = delete;

    boost::asio::io_context& io() { return io_; }
    /// Runs a function on the core thread and waits for it.
    template <class Function>
    auto on(Function function) {
        std::packaged_task<decltype(function())()> task{std::move(function)};
        auto result = task.get_future();
        boost::asio::post(io_, [&task] { task(); });
        return result.get();
    }
    void finish(boost::asio::awaitable<void> last) {
        boost::asio::co_spawn(io_, std::move(last), boost::asio::use_future).get();
    }

private:
    boost::asio::io_context io_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
    std::thread thread_;
};

/// Events from another thread that a test can wait for.
template <class Item>
class EventList {
public:
    void add(Item item) {
        const std::lock_guard lock{mutex_};
        items_.push_back(std::move(item));
        changed_.notify_all();
    }
    /// Waits until there are `count` items. Returns false after `limit`.
    bool wait_for(std::size_t count, std::chrono::seconds limit = std::chrono::seconds{20}) {
        std::unique_lock lock{mutex_};
        return changed_.wait_for(lock, limit, [&] { return items_.size() >= count; });
    }
    std::vector<Item> all() {
        const std::lock_guard lock{mutex_};
        return items_;
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Item> items_;
};

struct Request {
    consensus::Connection connection;
    consensus::Exchange exchange;
    consensus::Sender from;
    consensus::Message message;
};

/// The sender of the tests' requests.
inline const consensus::Sender leader{ServerId{"seq-a"}, "10.0.0.1:50050"};

/// A member that responds through `answer`. By default it accepts every request at once.
class Member {
public:
    using Answer = std::function<void(transport::Acceptor&, const Request&)>;
    explicit Member(transport::AcceptorOptions options = {}, Answer answer = accept,
                    std::function<bool(const std::string&, const std::string&)> knows = knows_all);
    ~Member();

    std::uint16_t port() { return port_; }
    std::string address() { return "127.0.0.1:" + std::to_string(port_); }
    CoreThread& core() { return core_; }
    transport::Acceptor& acceptor() { return *acceptor_; }
    EventList<Request>& requests() { return requests_; }
    /// The servers whose last connection has closed.
    EventList<ServerId>& left() { return left_; }
    transport::AcceptorStats stats() {
        return core_.on([this] { return acceptor_->stats(); });
    }
    std::size_t connections() {
        return core_.on([this] { return acceptor_->connections(); });
    }
    void stop();

    static void accept(transport::Acceptor& acceptor, const Request& request);
    static bool knows_all(const std::string&, const std::string&) { return true; }

private:
    CoreThread core_;
    EventList<Request> requests_;
    EventList<ServerId> left_;
    std::unique_ptr<transport::Acceptor> acceptor_;
    std::uint16_t port_{0};
    bool stopped_{false};
};

/// A blocking socket whose reads give up after ten seconds.
class ClientSocket {
public:
    explicit ClientSocket(std::uint16_t port);
    void send(ByteSpan bytes);
    void send(const Bytes& bytes) { send(bytes.span()); }
    /// Reads `bytes` bytes, or fewer if the stream ends.
    std::vector<std::uint8_t> read(std::size_t bytes);
    /// Whether the other side closes, within ten seconds, without a further byte.
    bool closed_by_peer();
    bool send_fails(ByteSpan bytes);
    /// False under qemu-user, which passes on only the first four bytes of TCP_INFO.
    bool has_tcp_info();
    void shutdown_send();
    void close();

private:
    boost::asio::io_context io_;
    boost::asio::ip::tcp::socket socket_;
};

/// Whether `holds` becomes true within ten seconds.
bool eventually(const std::function<bool()>& holds);

}  // namespace conductor::test
