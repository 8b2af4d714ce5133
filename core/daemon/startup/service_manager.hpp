// Reports readiness, status, reloads and shutdown to systemd, and pings its watchdog. The protocol is
// sd_notify(3): one datagram per message to NOTIFY_SOCKET, if that is set. A message that cannot be sent at
// once is dropped. Core thread; call from_environment() before any thread starts.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::daemon {

struct ServiceSocket {
    std::string address;  ///< a path, or '@' and an abstract name; empty without a service manager
    std::optional<std::chrono::microseconds> watchdog;

    /// Reads and unsets NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID, so that child processes do not use them.
    /// Ignores a watchdog that is meant for another process or has no positive period.
    [[nodiscard]] static ServiceSocket from_environment();
};

class ServiceManager {
public:
    /// The watchdog is pinged from `core`, so it fires if the core thread hangs.
    ServiceManager(boost::asio::io_context& core, ServiceSocket socket);
    ~ServiceManager();
    ServiceManager(const ServiceManager&) = delete;
    ServiceManager& operator=(const ServiceManager&) = delete;

    /// Starts to ping the watchdog twice per period. Calls `status` every second and sends the line if it has
    /// changed. Until ready(), also extends systemd's start timeout every second.
    void open(std::function<std::string()> status);
    void ready();
    /// Reports a reload, which lasts until reloaded(). Does nothing before ready().
    void reloading();
    void reloaded();
    /// The pings continue until end(), so the watchdog also covers the shutdown.
    void stopping();
    /// Nothing is sent any more.
    void end();

private:
    void ping_watchdog();
    void report_status();
    void send(std::string_view message);

    const ServiceSocket socket_;
    boost::asio::local::datagram_protocol::endpoint endpoint_;
    int fd_{-1};
    bool ready_{false};
    bool reloading_{false};
    bool stopping_{false};
    bool warned_{false};
    std::function<std::string()> status_;
    std::string last_status_;
    boost::asio::steady_timer watchdog_timer_;
    boost::asio::steady_timer status_timer_;
};

}  // namespace conductor::daemon
