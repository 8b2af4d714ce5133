#include "core/plugin/tls_connection.hpp"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <sstream>

namespace conductor::plugin {

using std::chrono::milliseconds;
using Kind = HttpError::Kind;

TlsConnection::TlsConnection(const TlsTrust& trust) : session_{trust} {}

TlsConnection::~TlsConnection() {
    if (fd_ >= 0) ::close(fd_);
}

void TlsConnection::serve(SteadyTime until, int cancel_fd) {
    until_ = until;
    cancel_fd_ = cancel_fd;
}

std::optional<HttpError> TlsConnection::connect(const boost::asio::ip::tcp::endpoint& to) {
    std::ostringstream place;
    place << "dial tcp " << to << ": ";
    fd_ = ::socket(to.data()->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd_ < 0) return HttpError{Kind::unreachable, place.str() + std::strerror(errno)};
    const int on = 1;  // as open_caller() of core/runtime/listener
    ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    int error = ::connect(fd_, to.data(), static_cast<socklen_t>(to.size())) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
        if (auto failed = wait(POLLOUT)) return failed;
        socklen_t size = sizeof error;
        ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) return HttpError{Kind::unreachable, place.str() + "connect: " + std::strerror(error)};
    const int yes = 1;  // a connection that delays small packets works too
    (void)::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    return std::nullopt;
}

std::optional<HttpError> TlsConnection::greet(const std::string& host) {
    session_.begin(fd_, host);
    while (true) {
        const auto step = session_.greet();
        if (step == TlsSession::Step::done) return std::nullopt;
        if (auto failed = more(step)) return failed;
    }
}

std::optional<HttpError> TlsConnection::send(std::string_view bytes, std::size_t& sent) {
    auto rest = bytes;
    while (true) {
        const auto step = session_.send(rest);
        sent = bytes.size() - rest.size();
        if (step == TlsSession::Step::done) return std::nullopt;
        if (auto failed = more(step)) return failed;
    }
}

Result<std::string_view, HttpError> TlsConnection::receive(std::string& buffer) {
    while (true) {
        std::size_t got = 0;
        const auto step = session_.receive(buffer, got);
        if (step == TlsSession::Step::done) return std::string_view{buffer}.substr(0, got);
        if (auto failed = more(step)) return *failed;
    }
}

bool TlsConnection::quiet() const {
    return session_.quiet();
}

// Waits for what the last step lacks; an error where nothing can help it.
std::optional<HttpError> TlsConnection::more(TlsSession::Step step) const {
    if (step == TlsSession::Step::wants_read) return wait(POLLIN);
    if (step == TlsSession::Step::wants_write) return wait(POLLOUT);
    return HttpError{Kind::unreachable, session_.why()};
}

// A poll() of the socket and of the cancellation.
std::optional<HttpError> TlsConnection::wait(short events) const {
    while (true) {
        const auto left = std::chrono::ceil<milliseconds>(until_ - std::chrono::steady_clock::now());
        if (left <= milliseconds::zero()) return HttpError{Kind::timed_out, "context deadline exceeded"};
        std::array<pollfd, 2> watched{pollfd{fd_, events, 0}, pollfd{cancel_fd_, POLLIN, 0}};
        constexpr milliseconds longest{60'000};
        const auto limit = static_cast<int>(std::min(left, longest).count());
        if (::poll(watched.data(), watched.size(), limit) <= 0) continue;
        if (watched[1].revents != 0) return HttpError{Kind::cancelled, "context canceled"};
        if (watched[0].revents != 0) return std::nullopt;
    }
}

}  // namespace conductor::plugin
