// A blocking HTTP client that sends arbitrary bytes and returns responses unchanged, for tests of malformed
// requests. Every wait has a timeout. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace conductor::rpc::test {

struct RawAnswer {
    std::string version;
    int status{0};
    std::string reason;
    std::vector<std::pair<std::string, std::string>> fields;  ///< in wire order
    std::string body;                                         ///< chunks joined, still compressed
    [[nodiscard]] std::optional<std::string> field(std::string_view name) const;
};

class RawClient {
public:
    explicit RawClient(std::uint16_t port, std::chrono::milliseconds limit = std::chrono::seconds{10});
    ~RawClient();
    RawClient(const RawClient&) = delete;
    RawClient& operator=(const RawClient&) = delete;

    /// False once the server has closed.
    bool send(std::string_view bytes) const;
    void end_sending() const;
    /// Closes with a TCP reset.
    void abort();
    /// Returns the next response, including 1xx, or nothing on close or timeout. Set `to_head` after HEAD.
    [[nodiscard]] std::optional<RawAnswer> receive(bool to_head = false);
    /// True if the server closes within `limit`. Received bytes are discarded.
    [[nodiscard]] bool closed_within(std::chrono::milliseconds limit);

private:
    [[nodiscard]] bool receive_more(std::chrono::milliseconds limit);
    [[nodiscard]] bool have(std::size_t bytes);
    [[nodiscard]] std::optional<std::string> take_line();

    int socket_{-1};
    std::chrono::milliseconds limit_;
    std::string unread_;
};

/// A POST of JSON with the usual fields.
[[nodiscard]] std::string json_post(std::string_view body, std::string_view more_fields = {});

[[nodiscard]] std::string gunzip(std::string_view packed);

}  // namespace conductor::rpc::test
