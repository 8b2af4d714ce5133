// The service manager's side of sd_notify(3): a datagram socket that receives the messages. Blocking; one
// thread.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace conductor::test {

class NotifySocket {
public:
    /// `path` is the value of NOTIFY_SOCKET. A leading '@' means an abstract socket.
    explicit NotifySocket(const std::string& path);
    ~NotifySocket();
    NotifySocket(const NotifySocket&) = delete;
    NotifySocket& operator=(const NotifySocket&) = delete;

    /// The next message, or nothing within `limit`.
    [[nodiscard]] std::optional<std::string> next(std::chrono::milliseconds limit);
    /// Returns all messages up to the first one that contains `text`. Empty after `limit`.
    [[nodiscard]] std::vector<std::string> until(const std::string& text, std::chrono::milliseconds limit);
    /// How many messages equal to `text` come within `period`; others are dropped.
    [[nodiscard]] std::size_t count(const std::string& text, std::chrono::milliseconds period);
    /// Discards the received messages.
    void drain();

private:
    int fd_{-1};
};

}  // namespace conductor::test
