#include "tests/support/network.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <deque>
#include <stdexcept>

#include "tests/support/port.hpp"

namespace conductor::test {
namespace {

constexpr std::size_t most_queued = std::size_t{4} << 20U;  // per direction; then the sender waits
constexpr std::size_t piece_bytes = std::size_t{64} << 10U;

sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
}

void close_quietly(int& file) {
    if (file >= 0) ::close(file);
    file = -1;
}

/// Returns a bound socket, or -1 if the port is taken.
int bound(std::uint16_t port) {
    const int file = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int on = 1;
    ::setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    const auto address = loopback(port);
    if (::bind(file, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return file;
    ::close(file);
    return -1;
}

}  // namespace

struct Network::Port {
    std::string from;  ///< empty: a Raft port, open to all hosts
    std::string to;
    std::uint16_t target{0};
    int listener{-1};
    HeldPort reserved{};
};

/// One direction of a connection.
struct Network::Pipe {
    int* in{nullptr};
    int* out{nullptr};
    std::string from, to;
    std::deque<std::string> pieces{};
    std::size_t queued{0};
    bool ended{false};  ///< nothing more comes in
    bool shut{false};   ///< the end was passed on to the receiver
};

struct Network::Connection {
    int client{-1};
    int server{-1};
    bool forgotten{false};  ///< one side is gone without the other's knowledge
    Pipe up{&client, &server, {}, {}};
    Pipe down{&server, &client, {}, {}};
    ~Connection() {
        close_quietly(client);
        close_quietly(server);
    }
};

Network::Network() {
    if (::pipe2(wake_, O_CLOEXEC | O_NONBLOCK) != 0) throw std::runtime_error("no pipe");
    thread_ = std::thread{[this] { run(); }};
}

Network::~Network() {
    {
        const std::lock_guard lock{mutex_};
        ending_ = true;
    }
    wake();
    thread_.join();
    for (auto& port : ports_) close_quietly(port->listener);
    for (auto& end : wake_) close_quietly(end);
}

void Network::wake() {
    (void)!::write(wake_[1], "", 1);
}

std::uint16_t Network::add(Port port) {
    port.listener = bound(port.reserved.number());
    if (port.listener < 0 || ::listen(port.listener, 256) != 0)
        throw std::runtime_error("no port to listen on");
    const auto number = port.reserved.number();
    {
        const std::lock_guard lock{mutex_};
        ports_.push_back(std::make_unique<Port>(std::move(port)));
    }
    wake();
    return number;
}

std::uint16_t Network::proxy_port(const std::string& from, const std::string& to, std::uint16_t target) {
    return add({from, to, target});
}

std::uint16_t Network::raft_proxy_port(const std::string& to, std::uint16_t target) {
    return add({{}, to, target});
}

void Network::cut(const std::string& from, const std::string& to) {
    {
        const std::lock_guard lock{mutex_};
        cuts_.emplace(from, to);
    }
    wake();
}

void Network::cut_off(const std::string& host) {
    {
        const std::lock_guard lock{mutex_};
        for (const auto& port : ports_) {
            if (port->to == host) continue;
            cuts_.emplace(host, port->to);
            cuts_.emplace(port->to, host);
        }
    }
    wake();
}

void Network::heal() {
    {
        const std::lock_guard lock{mutex_};
        cuts_.clear();
    }
    wake();
}

void Network::open(const std::string& host, bool open) {
    {
        const std::lock_guard lock{mutex_};
        for (auto& port : ports_) {
            if (port->to != host || open == (port->listener >= 0)) continue;
            if (!open) {
                close_quietly(port->listener);
                continue;
            }
            port->listener = bound(port->reserved.number());
            if (port->listener < 0 || ::listen(port->listener, 256) != 0)
                throw std::runtime_error("another process has taken a proxy port");
        }
    }
    wake();
}

void Network::forget_connections_of(const std::string& host) {
    {
        const std::lock_guard lock{mutex_};
        for (auto& connection : connections_) {
            const bool dialled = connection->up.from == host;
            if (!dialled && connection->up.to != host) continue;
            connection->forgotten = true;
            close_quietly(dialled ? connection->client : connection->server);
        }
    }
    wake();
}

bool Network::is_cut(const Pipe& pipe) const {
    return cuts_.contains({pipe.from, pipe.to});
}

void Network::accept(Port& port) {
    auto connection = std::make_unique<Connection>();
    connection->client = ::accept4(port.listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (connection->client < 0) return;
    connection->server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;
    ::setsockopt(connection->server, SOL_SOCKET, SO_REUSEADDR, &on,
                 sizeof on);  // a server may bind this port later
    const auto target = loopback(port.target);
    if (::connect(connection->server, reinterpret_cast<const sockaddr*>(&target), sizeof target) != 0) return;
    ::fcntl(connection->server, F_SETFL, ::fcntl(connection->server, F_GETFL) | O_NONBLOCK);
    for (const int end : {connection->client, connection->server})
        ::setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    connection->up.from = connection->down.to = port.from;
    connection->up.to = connection->down.from = port.to;
    connections_.push_back(std::move(connection));
}

// A Raft request begins with its type and a map whose first key is the sender's address: 00 89 a4 "Addr" ae
// "127.0.0.1:4711".
void Network::identify_sender(Connection& connection, const std::string& first) {
    constexpr std::size_t address_at = 8;
    const std::string key{
        "\xa4"
        "Addr"};
    if (first.size() <= address_at || first.compare(2, key.size(), key) != 0) return;
    const auto length = static_cast<unsigned char>(first[address_at - 1]) & 0x1fU;
    const auto address = first.substr(address_at, length);
    const auto number = std::strtoul(address.c_str() + address.rfind(':') + 1, nullptr, 10);
    for (const auto& port : ports_)
        if (port->from.empty() && port->reserved.number() == number)
            connection.up.from = connection.down.to = port->to;
}

void Network::receive(Connection& connection, Pipe& pipe) {
    std::string bytes(piece_bytes, '\0');
    const auto got = ::recv(*pipe.in, bytes.data(), bytes.size(), 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0) {
        pipe.ended = true;
        return;
    }
    bytes.resize(static_cast<std::size_t>(got));
    if (&pipe == &connection.up && pipe.from.empty()) identify_sender(connection, bytes);
    if (connection.forgotten) return;
    pipe.queued += bytes.size();
    pipe.pieces.push_back(std::move(bytes));
}

bool Network::can_deliver(const Pipe& pipe) const {
    return !pipe.pieces.empty() && *pipe.out >= 0 && !is_cut(pipe);
}

void Network::deliver(Connection& connection, Pipe& pipe) {
    while (can_deliver(pipe)) {
        auto& piece = pipe.pieces.front();
        const auto put = ::send(*pipe.out, piece.data(), piece.size(), MSG_NOSIGNAL);
        if (put < 0 && errno == EAGAIN) return;
        if (put < 0) {
            close_quietly(connection.client);
            close_quietly(connection.server);
            return;
        }
        const auto count = static_cast<std::size_t>(put);
        pipe.queued -= count;
        piece.erase(0, count);
        if (piece.empty()) pipe.pieces.pop_front();
    }
    if (!pipe.ended || pipe.shut || !pipe.pieces.empty() || is_cut(pipe)) return;
    pipe.shut = true;
    if (*pipe.out >= 0) ::shutdown(*pipe.out, SHUT_WR);
}

void Network::run() {
    std::vector<pollfd> polled;
    std::unique_lock lock{mutex_};
    while (!ending_) {
        polled.assign(1, {wake_[0], POLLIN, 0});
        for (const auto& port : ports_) polled.push_back({port->listener, POLLIN, 0});
        for (const auto& connection : connections_) {
            for (auto* pipe : {&connection->up, &connection->down}) {
                const bool reads = !pipe->ended && pipe->queued < most_queued;
                polled.push_back({reads ? *pipe->in : -1, POLLIN, 0});
                polled.push_back({can_deliver(*pipe) ? *pipe->out : -1, POLLOUT, 0});
            }
        }
        const auto listening = ports_.size();
        const auto connected = connections_.size();
        lock.unlock();
        ::poll(polled.data(), polled.size(), 1000);
        lock.lock();

        char bytes[64];
        while (::read(wake_[0], bytes, sizeof bytes) > 0) continue;
        for (std::size_t i = 0; i < listening; ++i)
            if ((polled[1 + i].revents & POLLIN) != 0 && ports_[i]->listener >= 0) accept(*ports_[i]);
        for (std::size_t i = 0; i < connected; ++i) {
            auto& connection = *connections_[i];
            auto* events = &polled[1 + listening + 4 * i];
            for (auto* pipe : {&connection.up, &connection.down}) {
                if ((events->revents & (POLLIN | POLLHUP | POLLERR)) != 0 && *pipe->in >= 0)
                    receive(connection, *pipe);
                deliver(connection, *pipe);
                events += 2;
            }
        }
        std::erase_if(connections_, [](const auto& connection) {
            if (connection->client < 0 && connection->server < 0) return true;
            if (connection->forgotten) return connection->up.ended || connection->down.ended;
            return connection->up.shut && connection->down.shut;
        });
    }
    connections_.clear();
}

}  // namespace conductor::test
