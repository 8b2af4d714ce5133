// TLS over a socket that somebody else waits for: whose certificates count, and one session with somebody who
// shows one of them. Nothing here blocks: a step that lacks bytes, or room for them, says so and is repeated.
// A session is one thread's at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/result.hpp"

struct ssl_ctx_st;
struct ssl_st;

namespace conductor {

/// Whose certificates count. Any thread.
class TlsTrust {
public:
    /// Those of that PEM file alone, read here; without one the system's, read once for all who hold them.
    ///   errors  the file cannot be read or holds none
    [[nodiscard]] static Result<std::shared_ptr<const TlsTrust>, ErrorText> make(const std::string& ca_file);
    ~TlsTrust();
    TlsTrust(const TlsTrust&) = delete;
    TlsTrust& operator=(const TlsTrust&) = delete;

private:
    friend class TlsSession;
    TlsTrust();
    ssl_ctx_st* context_;
};

class TlsSession {
public:
    /// What became of a step.
    enum class Step : std::uint8_t {
        done,
        wants_read,   ///< the same again once the socket can be read
        wants_write,  ///< or written
        broken,       ///< why() says how; the session has ended
    };

    explicit TlsSession(const TlsTrust& trust);
    ~TlsSession();
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    /// Before any step. `socket` is connected, does not block, and outlives the session; `host` is what the
    /// certificate must name.
    void begin(int socket, const std::string& host);
    [[nodiscard]] Step greet();
    /// Takes off the front of `bytes` what has left this machine; done once that is all.
    [[nodiscard]] Step send(std::string_view& bytes);
    /// `got` bytes have come; done with none: the peer sends no more.
    [[nodiscard]] Step receive(std::span<char> space, std::size_t& got);
    [[nodiscard]] const std::string& why() const noexcept { return why_; }
    /// True if OpenSSL has read bytes from the socket that receive() has not returned yet.
    [[nodiscard]] bool has_buffered_input() const;
    /// After the handshake: the time until the first certificate of the verified chain expires.
    [[nodiscard]] std::optional<std::chrono::seconds> expires_in() const;

private:
    Step after(int done);

    ssl_st* ssl_;
    std::string why_;
};

}  // namespace conductor
