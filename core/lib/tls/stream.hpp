// A TCP connection that is plain until one of the handshakes has succeeded. One read and one write may be under
// way at once. Nothing here has a time limit: the owner cancels or closes socket(). One thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "core/lib/base/result.hpp"
#include "core/lib/tls/certificate.hpp"
#include "core/lib/tls/session.hpp"

namespace conductor::tls {

/// Whether a connection that begins with this byte is TLS. No HTTP method and no Raft message begins with it.
[[nodiscard]] constexpr bool begins_handshake(unsigned char first) noexcept {
    return first == 0x16;
}

struct HandshakeError {
    std::string text;    ///< the cause, for an operator
    bool no_tls{false};  ///< the peer closed the connection, or answered in another protocol
};
using Handshake = Result<void, HandshakeError>;

class Stream {
public:
    explicit Stream(boost::asio::ip::tcp::socket socket);
    Stream(Stream&&) noexcept;
    Stream& operator=(Stream&&) noexcept;
    ~Stream();

    [[nodiscard]] boost::asio::ip::tcp::socket& socket() noexcept { return socket_; }

    /// Waits for the client's first byte and leaves it unread. Fails as a read does.
    boost::asio::awaitable<Result<bool>> offers_tls();
    /// The server's side. A client's certificate is optional, but one that is sent must be valid.
    boost::asio::awaitable<Handshake> accept(std::shared_ptr<const TlsTrust> trust);
    /// The client's side. The server's certificate must be valid for `host`.
    boost::asio::awaitable<Handshake> connect_to_host(std::shared_ptr<const TlsTrust> trust, std::string host);
    /// The client's side. The server's certificate must be that of the member `id`, or of any if `id` is empty.
    boost::asio::awaitable<Handshake> connect_to_member(std::shared_ptr<const TlsTrust> trust, std::string id);

    /// At least one byte. The end of the stream is `asio::error::eof`.
    boost::asio::awaitable<Result<std::size_t>> read_some(std::span<char> into);
    /// Writes all of `buffers`, which must stay valid until it returns.
    boost::asio::awaitable<Result<void>> write(std::span<const boost::asio::const_buffer> buffers);
    /// Ends the sending direction without waiting.
    void shut_down_sending();
    /// Bytes have left the socket that read_some() has not returned yet.
    [[nodiscard]] bool has_buffered_input() const;

    /// The TLS stream has ended unannounced. That matters only if the end of the stream ends a message.
    [[nodiscard]] bool cut_off() const;

    /// True from the start of a handshake. After a failed one, the stream is useless.
    [[nodiscard]] bool is_tls() const noexcept;
    /// Empty if the connection is plain, or the client has sent no certificate.
    [[nodiscard]] const std::optional<Certificate>& peer() const;
    /// Why `trust` would refuse the peer's certificate now, after a reload or an expiry; empty if it would not,
    /// or if there is none. A null `trust` refuses every certificate. Cheap while `trust` is the same as
    /// before.
    [[nodiscard]] std::string why_distrusted(const std::shared_ptr<const TlsTrust>& trust);
    /// The cause of a TLS failure in a read or write; otherwise empty. With TLS 1.3 a client learns only in its
    /// first read that the server has refused its certificate.
    [[nodiscard]] const std::string& why() const noexcept;
    /// why() is such a refusal, so the peer has read nothing that was written.
    [[nodiscard]] bool refused_by_peer() const noexcept { return tls_ && tls_->refused_by_peer(); }

private:
    boost::asio::awaitable<Handshake> handshake();
    boost::asio::awaitable<boost::system::error_code> ready_for(TlsSession::Step step);

    boost::asio::ip::tcp::socket socket_;
    std::unique_ptr<TlsSession> tls_;
};

}  // namespace conductor::tls
