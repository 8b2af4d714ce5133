// Either side of a TLS session on a non-blocking socket. No function blocks: it reports that it needs to read
// or write, and the caller waits for the socket and repeats the call. A session is not thread-safe.
#pragma once

#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/lib/tls/certificate.hpp"
#include "core/lib/tls/trust.hpp"

struct ssl_st;
struct x509_store_ctx_st;

namespace conductor {

namespace tls {
class RecordSocket;
}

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

    /// Call one of the three first, and then handshake(). `socket` must be connected, and open in every later
    /// call. The server's certificate must be valid for `host` without its IPv6 zone or final dot.
    void begin(int socket, const std::string& host);
    /// The server's certificate must be that of the member `id`, or of any member if `id` is empty.
    void begin_to_member(int socket, std::string id);
    /// A client's certificate is optional, but one that is sent must be valid.
    void begin_as_server(int socket);
    [[nodiscard]] Step handshake();

    /// Removes the accepted bytes from the front of `bytes`. Repeat the call until it returns `done`, also if
    /// `bytes` is empty by then.
    [[nodiscard]] Step send(std::string_view& bytes) { return send(std::span{&bytes, 1}); }
    [[nodiscard]] Step send(std::span<std::string_view> parts);
    /// Sets `got` to the number of bytes read. `done` with 0 bytes is the end of the stream.
    [[nodiscard]] Step receive(std::span<char> space, std::size_t& got);
    /// Announces the end of the stream, if the socket takes that at once.
    void end_sending();

    [[nodiscard]] const std::string& why() const noexcept { return why_; }
    /// Set if the last `broken` came from the socket and not from TLS.
    [[nodiscard]] boost::system::error_code socket_error() const noexcept { return socket_error_; }
    /// The handshake has failed because the peer closed the connection or answered in another protocol.
    [[nodiscard]] bool peer_lacks_tls() const noexcept { return peer_lacks_tls_; }
    /// The peer has refused our certificate. With TLS 1.3 a client learns that only after the handshake.
    [[nodiscard]] bool refused_by_peer() const noexcept { return refused_by_peer_; }
    /// The stream has ended unannounced, so anyone on the path may have cut it.
    [[nodiscard]] bool cut_off() const;
    /// True if bytes have left the socket that receive() has not returned yet.
    [[nodiscard]] bool has_buffered_input() const;

    /// Empty before the handshake has succeeded, and if a client has sent no certificate.
    [[nodiscard]] const std::optional<tls::Certificate>& peer() const noexcept { return peer_; }
    /// After the handshake: the time until the first certificate of the verified chain expires.
    [[nodiscard]] std::optional<std::chrono::seconds> expires_in() const;
    /// Why `trust` would refuse the peer's certificate now; empty if it would not, or if there is none. A null
    /// `trust` refuses every certificate. Cheap while `trust` is the same as before.
    [[nodiscard]] std::string why_distrusted(const std::shared_ptr<const TlsTrust>& trust);

private:
    friend class TlsTrust;
    static int check_certificate(x509_store_ctx_st* check, void* unused);

    bool attach(int socket);
    [[nodiscard]] std::string why_not_wanted(const tls::Certificate& holder) const;
    Step step_after(int done);
    Step fail(std::string why);
    Step fail_on_socket(int error);
    Step after_write_error();

    ssl_st* ssl_;
    std::unique_ptr<tls::RecordSocket> socket_;
    std::optional<std::string> wanted_member_;
    std::optional<tls::Certificate> presented_;
    std::optional<tls::Certificate> peer_;
    std::chrono::system_clock::time_point chain_expires_{};
    std::weak_ptr<const TlsTrust> trusted_by_;
    std::string why_;
    boost::system::error_code socket_error_;
    bool failed_{false};  ///< in both directions
    bool peer_lacks_tls_{false};
    bool refused_by_peer_{false};
};

}  // namespace conductor
