#include "core/daemon/startup/service_manager.hpp"

#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr auto status_period = 1s;
// Sent every second during startup, so the start fails only if the core thread hangs for 30 s.
constexpr std::string_view extend_timeout = "EXTEND_TIMEOUT_USEC=30000000";

std::string take_variable(const char* name) {
    const char* value = std::getenv(name);
    std::string out = value == nullptr ? "" : value;
    ::unsetenv(name);
    return out;
}

}  // namespace

ServiceSocket ServiceSocket::from_environment() {
    ServiceSocket out;
    out.address = take_variable("NOTIFY_SOCKET");
    const auto period = text::to_integer<long long>(take_variable("WATCHDOG_USEC"));
    const auto watched_pid = take_variable("WATCHDOG_PID");
    const bool for_us = watched_pid.empty() || text::to_integer<pid_t>(watched_pid) == ::getpid();
    if (period && *period > 0 && for_us) out.watchdog = std::chrono::microseconds{*period};
    return out;
}

ServiceManager::ServiceManager(boost::asio::io_context& core, ServiceSocket socket)
    : socket_{std::move(socket)}, watchdog_timer_{core}, status_timer_{core} {
    if (socket_.address.empty()) return;
    // AF_VSOCK addresses and relative paths are not supported.
    auto name = socket_.address;
    if (name.size() < 2 || name.size() >= sizeof(sockaddr_un::sun_path) || name.find_first_of("/@") != 0) {
        logging::warn("NOTIFY_SOCKET is not a Unix socket address, not notifying the service manager",
                      {{"address", socket_.address}});
        return;
    }
    if (name.front() == '@') name.front() = '\0';
    endpoint_.path(name);
    fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

ServiceManager::~ServiceManager() {
    end();
}

void ServiceManager::open(std::function<std::string()> status) {
    if (fd_ < 0) return;
    status_ = std::move(status);
    report_status();
    if (socket_.watchdog) ping_watchdog();
}

void ServiceManager::ready() {
    if (ready_) return;
    ready_ = true;
    send("READY=1");
}

// Type=notify-reload (systemd 253) needs the timestamp to tell a new READY from an old one.
void ServiceManager::reloading() {
    if (!ready_ || stopping_ || reloading_) return;
    reloading_ = true;
    const auto since = std::chrono::steady_clock::now().time_since_epoch();
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(since).count();
    send("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(micros));
}

void ServiceManager::reloaded() {
    if (std::exchange(reloading_, false) && !stopping_) send("READY=1");
}

void ServiceManager::stopping() {
    if (stopping_) return;
    stopping_ = true;
    send("STOPPING=1\nSTATUS=stopping");
}

void ServiceManager::end() {
    watchdog_timer_.cancel();
    status_timer_.cancel();
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
}

void ServiceManager::ping_watchdog() {
    send("WATCHDOG=1");
    watchdog_timer_.expires_after(*socket_.watchdog / 2);
    watchdog_timer_.async_wait([this](const auto& error) {
        if (!error && fd_ >= 0) ping_watchdog();
    });
}

void ServiceManager::report_status() {
    if (!stopping_) {
        auto line = status_();
        // systemd would read a second line as another message.
        std::ranges::replace(line, '\n', ' ');
        if (line != last_status_) send("STATUS=" + line);
        last_status_ = std::move(line);
        if (!ready_) send(extend_timeout);
    }
    status_timer_.expires_after(status_period);
    status_timer_.async_wait([this](const auto& error) {
        if (!error && fd_ >= 0) report_status();
    });
}

void ServiceManager::send(std::string_view message) {
    if (fd_ < 0) return;
    const auto size = static_cast<socklen_t>(endpoint_.size());
    if (::sendto(fd_, message.data(), message.size(), MSG_NOSIGNAL, endpoint_.data(), size) >= 0) return;
    if (std::exchange(warned_, true)) return;
    logging::warn("cannot notify the service manager",
                  {{"address", socket_.address}, {"err", std::strerror(errno)}});
}

}  // namespace conductor::daemon
