#include "core/lib/http/client_connection.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "core/lib/runtime/errno_text.hpp"

namespace conductor::http {

ClientConnection::ClientConnection(boost::asio::ip::tcp::socket socket, const Call& call, Proof proof,
                                   std::shared_ptr<const OwnCredentials> own, Instant dialled)
    : stream_{std::move(socket)},
      name_{call.url.host, call.callee, dialled, stream_.socket()},
      server_{call.url.place()},
      member_id_{call.member.id},
      proof_{proof},
      trust_{call.trust},
      live_{call.member.credentials},
      own_{std::move(own)} {}

bool ClientConnection::serves(const Call& call, Proof proof,
                              const std::shared_ptr<const OwnCredentials>& own) const {
    return proof_ == proof && trust_ == call.trust && own_ == own && server_ == call.url.place() &&
           (proof != Proof::member || member_id_ == call.member.id) && name_.serves(call.callee);
}

bool ClientConnection::usable() {
    if (stream_.has_buffered_input()) return false;
    if (proof_ == Proof::member && !stream_.why_distrusted(own_->tls.trust).empty()) return false;
    char byte = 0;
    return ::recv(stream_.socket().native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

std::string ClientConnection::describe(const std::string& operation, const boost::system::error_code& error) {
    if (!stream_.why().empty()) return stream_.why();
    const auto text = [](const auto& end) { return host_and_port(end.address().to_string(), end.port()); };
    boost::system::error_code ignored;
    return operation + " tcp " + text(stream_.socket().local_endpoint(ignored)) + "->" +
           text(stream_.socket().remote_endpoint(ignored)) + ": " + operation + ": " + errno_text(error);
}

}  // namespace conductor::http
