// A connection of the HTTP client to one server, and the facts that decide which calls may use it. Private to
// the client. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/lib/http/client.hpp"
#include "core/lib/tls/stream.hpp"

namespace conductor::http {

/// What the server must prove.
enum class Proof : std::uint8_t {
    none,    ///< plain HTTP
    host,    ///< a certificate for the URL's host, by CallOptions::trust
    member,  ///< a member's certificate, by OwnCredentials::tls
};

class ClientConnection {
public:
    /// `own` is null for an ordinary call. `dialled` is as in NamedConnection.
    ClientConnection(boost::asio::ip::tcp::socket socket, const Call& call, Proof proof,
                     std::shared_ptr<const OwnCredentials> own, Instant dialled);

    [[nodiscard]] tls::Stream& stream() noexcept { return stream_; }
    [[nodiscard]] NamedConnection& name() noexcept { return name_; }
    /// A call that demands another proof, or proves itself in another way, must not use this connection.
    [[nodiscard]] bool serves(const Call& call, Proof proof,
                              const std::shared_ptr<const OwnCredentials>& own) const;
    /// A reload has replaced the credentials with which it was made.
    [[nodiscard]] bool outdated() const { return live_ && live_->get() != own_; }
    /// An idle connection is usable if the server has neither closed it nor sent unexpected bytes, and a
    /// member's certificate has not expired meanwhile.
    [[nodiscard]] bool usable();
    /// As Go's net.OpError: `read tcp 10.0.0.1:4000->10.0.0.2:8545: read: connection reset by peer`.
    [[nodiscard]] std::string describe(const std::string& operation, const boost::system::error_code& error);

    Instant idle_since;

private:
    tls::Stream stream_;
    NamedConnection name_;
    std::string server_;
    std::string member_id_;
    Proof proof_;
    std::shared_ptr<const TlsTrust> trust_;
    std::shared_ptr<const Live<OwnCredentials>> live_;
    std::shared_ptr<const OwnCredentials> own_;
};

}  // namespace conductor::http
