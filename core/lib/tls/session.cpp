#include "core/lib/tls/session.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "core/lib/base/go_text.hpp"
#include "core/lib/runtime/errno_text.hpp"
#include "core/lib/tls/record_socket.hpp"
#include "core/lib/tls/x509.hpp"

namespace conductor {

namespace {

using tls::RecordSocket;

constexpr std::size_t record_overhead = 32;
constexpr const char* unverified = "tls: failed to verify certificate: ";

bool is_literal(const std::string& host) {
    boost::system::error_code none;
    (void)boost::asio::ip::make_address(host, none);
    return !none;
}

// Certificates contain neither the zone of an IPv6 address nor the final dot of a DNS name.
std::string certificate_name(const std::string& host) {
    if (host.find(':') != std::string::npos) return host.substr(0, host.find('%'));
    return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}

// The peer can tell its reason only by the number of an alert.
const char* meaning_of_alert(int reason) {
    switch (reason) {
        case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
            return "it has expired, or its CA has";
        case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
            return "it is signed by an unknown CA";
        case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
            return "its signature is wrong, perhaps from an unknown CA with a known name";
        case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
            return "it is a client's certificate, or lacks serverAuth or clientAuth";
        case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
            return "it names another id or host than the peer expects, or is not yet valid";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
            return "the peer gives no reason";
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
            return "none was sent";
        default:
            return nullptr;
    }
}

// Lends the thread's buffers to one connection.
class Turn {
public:
    explicit Turn(RecordSocket& socket) : socket_{socket} {
        socket_.enter();
        ::ERR_clear_error();
    }
    ~Turn() { socket_.leave(); }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

private:
    RecordSocket& socket_;
};

}  // namespace

TlsSession::TlsSession(const TlsTrust& trust) : ssl_{::SSL_new(trust.context_)} {}
TlsSession::~TlsSession() {
    ::SSL_free(ssl_);
}

bool TlsSession::attach(int socket) {
    socket_ = std::make_unique<RecordSocket>(socket);
    auto* const bio = ssl_ == nullptr ? nullptr : socket_->make_bio();
    if (bio != nullptr) ::SSL_set_bio(ssl_, bio, bio);
    if (bio == nullptr || ::SSL_set_ex_data(ssl_, 0, this) != 1) fail("tls: " + tls::take_openssl_error());
    return !failed_;
}

void TlsSession::begin(int socket, const std::string& host) {
    if (!attach(socket)) return;
    ::SSL_set_connect_state(ssl_);
    auto name = certificate_name(host);
    auto* const expected = ::SSL_get0_param(ssl_);
    int accepted = 0;
    if (is_literal(name)) {
        accepted = ::X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str());
    } else if (!name.empty() && !name.starts_with('.')) {  // to OpenSSL these mean any host and any subdomain
        accepted = ::X509_VERIFY_PARAM_set1_host(expected, name.data(), name.size());
        // SSL_set_tlsext_host_name() without its C-style cast.
        ::SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
    }
    // Without an expected name, OpenSSL would accept every certificate of a trusted authority.
    if (accepted != 1) fail("tls: cannot verify a certificate for host " + go_quote(host));
}

void TlsSession::begin_to_member(int socket, std::string id) {
    wanted_member_ = std::move(id);
    if (attach(socket)) ::SSL_set_connect_state(ssl_);
}

void TlsSession::begin_as_server(int socket) {
    if (attach(socket)) ::SSL_set_accept_state(ssl_);
}

// Runs within the handshake, so the peer learns of a refusal, and gets no certificate of ours after it.
int TlsSession::check_certificate(X509_STORE_CTX* check, void* /*unused*/) {
    const auto* const ssl =
        static_cast<SSL*>(::X509_STORE_CTX_get_ex_data(check, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto& self = *static_cast<TlsSession*>(::SSL_get_ex_data(ssl, 0));
    auto verified = tls::verify(check);
    if (!verified) {
        self.fail(unverified + verified.error().text);
        return 0;
    }
    if (const auto why = self.why_not_wanted(verified->holder); !why.empty()) {
        ::X509_STORE_CTX_set_error(
            check, verified->holder.member ? X509_V_ERR_CERT_REJECTED : X509_V_ERR_INVALID_PURPOSE);
        self.fail(unverified + why);
        return 0;
    }
    self.chain_expires_ = std::min(verified->holder.expires, verified->authority_expires);
    self.presented_ = std::move(verified->holder);
    return 1;
}

std::string TlsSession::why_not_wanted(const tls::Certificate& holder) const {
    if (!wanted_member_) return {};
    if (!holder.member)
        return go_quote(holder.name) + " has no member's certificate, which needs serverAuth and clientAuth";
    if (wanted_member_->empty() || holder.name == *wanted_member_) return {};
    return "the certificate names another id: " + go_quote(holder.name) + ", not " + go_quote(*wanted_member_);
}

TlsSession::Step TlsSession::handshake() {
    if (failed_) return Step::broken;
    const Turn turn{*socket_};
    const int done = ::SSL_do_handshake(ssl_);
    const auto step = done == 1 ? Step::done : step_after(done);
    const bool flushed = socket_->flush();
    if (step == Step::done && (flushed || socket_->write_error() != 0)) {
        // Only now has the peer proven that it has the key.
        peer_ = presented_;
        return step;
    }
    if (failed_) return Step::broken;
    if (step == Step::broken || socket_->ended() || socket_->write_error() != 0) {
        peer_lacks_tls_ = !presented_;
        return fail("tls: the peer closed the connection during the handshake");
    }
    return flushed ? step : Step::wants_write;
}

TlsSession::Step TlsSession::send(std::span<std::string_view> parts) {
    if (failed_) return Step::broken;
    const Turn turn{*socket_};
    // What a full socket refuses stays with the connection. A stranger may hold only one record that way.
    const auto batch = peer_ ? RecordSocket::batch_bytes : RecordSocket::record_bytes;
    bool flowing = socket_->flush();
    std::size_t gathered = 0;
    for (auto& part : parts) {
        while (flowing && !part.empty()) {
            std::size_t written = 0;
            const int done =
                ::SSL_write_ex(ssl_, part.data(), std::min(part.size(), batch - gathered), &written);
            if (done != 1) return fail("tls: " + tls::take_openssl_error());
            part.remove_prefix(written);
            gathered += written + record_overhead;
            if (gathered < batch) continue;
            flowing = socket_->flush();
            gathered = 0;
        }
    }
    if (flowing && socket_->flush()) return Step::done;
    return socket_->write_error() == 0 ? Step::wants_write : after_write_error();
}

// If the peer has refused our certificate, its alert is waiting and says more than "broken pipe".
TlsSession::Step TlsSession::after_write_error() {
    char byte = 0;
    std::size_t got = 0;
    if (const int done = ::SSL_peek_ex(ssl_, &byte, 1, &got); done != 1) step_after(done);
    return failed_ ? Step::broken : fail_on_socket(socket_->write_error());
}

TlsSession::Step TlsSession::receive(std::span<char> space, std::size_t& got) {
    got = 0;
    if (failed_) return Step::broken;
    const Turn turn{*socket_};
    while (got < space.size()) {
        socket_->expect(space.size() - got);
        std::size_t size = 0;
        const int done = ::SSL_read_ex(ssl_, &space[got], space.size() - got, &size);
        if (done == 1) {
            got += size;
            if (socket_->has_input()) continue;
            break;
        }
        if (::SSL_get_error(ssl_, done) == SSL_ERROR_ZERO_RETURN) break;
        const auto step = step_after(done);
        // The next call reports a failure that follows good bytes.
        if (got == 0 && (step == Step::broken || !socket_->ended())) return step;
        break;
    }
    return Step::done;
}

void TlsSession::end_sending() {
    if (failed_ || ::SSL_is_init_finished(ssl_) != 1 || (::SSL_get_shutdown(ssl_) & SSL_SENT_SHUTDOWN) != 0)
        return;
    const Turn turn{*socket_};
    ::SSL_shutdown(ssl_);
    ::ERR_clear_error();
}

bool TlsSession::cut_off() const {
    return socket_->ended() && (::SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) == 0;
}

bool TlsSession::has_buffered_input() const {
    return socket_->has_input() || ::SSL_has_pending(ssl_) != 0;
}

std::optional<std::chrono::seconds> TlsSession::expires_in() const {
    if (!peer_) return std::nullopt;
    return std::chrono::ceil<std::chrono::seconds>(chain_expires_ - std::chrono::system_clock::now());
}

std::string TlsSession::why_distrusted(const std::shared_ptr<const TlsTrust>& trust) {
    if (!peer_) return {};
    if (!trust) return "tls: no CA is trusted, because tls.mode is off";
    if (trusted_by_.lock() == trust && std::chrono::system_clock::now() < chain_expires_) return {};
    const auto verified =
        tls::verify(::SSL_CTX_get_cert_store(trust->context_), ::SSL_get0_peer_certificate(ssl_),
                    ::SSL_get_peer_cert_chain(ssl_),
                    ::SSL_is_server(ssl_) == 1 ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER);
    if (!verified) return unverified + verified.error().text;
    if (peer_->member && !verified->holder.member)
        return unverified + ("the CA of " + go_quote(peer_->name) + " is no longer valid for members");
    trusted_by_ = trust;
    chain_expires_ = std::min(verified->holder.expires, verified->authority_expires);
    return {};
}

TlsSession::Step TlsSession::step_after(int done) {
    if (::SSL_get_error(ssl_, done) == SSL_ERROR_WANT_READ)
        return socket_->read_error() == 0 ? Step::wants_read : fail_on_socket(socket_->read_error());
    const int reason = ::ERR_GET_REASON(::ERR_peek_error());
    const auto text = tls::take_openssl_error();
    if (failed_) return Step::broken;  // check_certificate() has given the cause
    if (const auto* meaning = meaning_of_alert(reason)) {
        refused_by_peer_ = true;
        return fail(std::string{"tls: the peer refused our certificate: "} + meaning + " (" + text + ")");
    }
    peer_lacks_tls_ = !presented_ && ::SSL_is_init_finished(ssl_) != 1 &&
                      (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG);
    return fail(peer_lacks_tls_ ? "tls: the peer does not speak TLS (" + text + ")" : "tls: " + text);
}

TlsSession::Step TlsSession::fail(std::string why) {
    why_ = std::move(why);
    socket_error_ = {};
    failed_ = true;
    return Step::broken;
}

// The other direction goes on: a server may respond and close before it has read the whole request.
TlsSession::Step TlsSession::fail_on_socket(int error) {
    socket_error_ = {error, boost::system::system_category()};
    why_ = "tls: " + errno_text(socket_error_);
    return Step::broken;
}

}  // namespace conductor
