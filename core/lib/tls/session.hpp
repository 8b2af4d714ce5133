// A TLS client session on a non-blocking socket, and the certificate authorities that it trusts. No session
// function blocks: it reports that it needs to read or write, and the caller waits for the socket and repeats
// the call. A session is not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/lib/base/result.hpp"
#include "core/lib/tls/certificate.hpp"

struct ssl_ctx_st;
struct ssl_st;

namespace conductor {

/// A PEM file, and the option that names it in errors.
struct PemFile {
    std::string path;
    std::string option;
};

/// A set of trusted certificate authorities, and perhaps a certificate of our own. Any thread.
class TlsTrust {
public:
    /// Trusts only the certificates in the PEM file, or the system's if `ca_file` is empty. The system's are
    /// loaded once and shared. Fails if the file is unreadable or contains no certificate.
    [[nodiscard]] static Result<std::shared_ptr<const TlsTrust>, ErrorText> make(const std::string& ca_file);
    /// Trusts only the authorities in `ca`, and presents `cert`. The paths of `cert` and `key` may both be
    /// empty. Fails if a file is unreadable, if the key does not match, or if `cert` has expired.
    [[nodiscard]] static Result<std::shared_ptr<const TlsTrust>, ErrorText> load(const PemFile& ca,
                                                                                 const PemFile& cert,
                                                                                 const PemFile& key);
    [[nodiscard]] std::optional<tls::Certificate> own() const;
    /// Why these authorities would refuse own(); empty if they accept it.
    [[nodiscard]] std::string why_own_distrusted() const;
    /// The first expiry among the authorities from which own() descends.
    [[nodiscard]] std::optional<std::chrono::system_clock::time_point> authority_expires() const;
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
    /// The result of an operation.
    enum class Step : std::uint8_t {
        done,
        wants_read,   ///< repeat the call when the socket is readable
        wants_write,  ///< repeat the call when the socket is writable
        broken,       ///< the session has failed; why() has the reason
    };

    explicit TlsSession(const TlsTrust& trust);
    ~TlsSession();
    TlsSession(const TlsSession&) = delete;
    TlsSession& operator=(const TlsSession&) = delete;

    /// Call first. `socket` must be connected and non-blocking, and must outlive the session. The certificate
    /// must be valid for `host` without its IPv6 zone or final dot. handshake() then performs the handshake.
    void begin(int socket, const std::string& host);
    [[nodiscard]] Step handshake();
    /// Removes the sent bytes from the front of `bytes`. Returns `done` when none is left.
    [[nodiscard]] Step send(std::string_view& bytes);
    /// Sets `got` to the number of bytes read. `done` with 0 bytes is the end of the stream.
    [[nodiscard]] Step receive(std::span<char> space, std::size_t& got);
    [[nodiscard]] const std::string& why() const noexcept { return why_; }
    /// True if OpenSSL has read bytes from the socket that receive() has not returned yet.
    [[nodiscard]] bool has_buffered_input() const;
    /// After the handshake: the time until the first certificate of the verified chain expires.
    [[nodiscard]] std::optional<std::chrono::seconds> expires_in() const;

private:
    Step step_after(int done);

    ssl_st* ssl_;
    std::string why_;
};

}  // namespace conductor
