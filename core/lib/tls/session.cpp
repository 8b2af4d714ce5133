#include "core/lib/tls/session.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <boost/asio/ip/address.hpp>
#include <cstdlib>
#include <filesystem>
#include <mutex>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor {

namespace {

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

std::string reason() {
    const auto code = ::ERR_get_error();
    ::ERR_clear_error();
    const char* text = code == 0 ? nullptr : ::ERR_reason_error_string(code);
    return text == nullptr ? "connection broken" : text;
}

// OpenSSL looks up certificates by file names such as `5cd81ad7.0`.
bool is_hashed(const std::filesystem::path& file) {
    const auto end = file.extension().string();
    return end.size() == 2 && end[1] >= '0' && end[1] <= '9';
}

// Loads all certificates now. Otherwise OpenSSL would open files during a handshake, and a hanging disk would
// block the network thread.
void trust_system(SSL_CTX* ssl) {
    (void)::SSL_CTX_set_default_verify_file(ssl);
    const char* const named = std::getenv(::X509_get_default_cert_dir_env());
    for (const auto directory : text::split(named != nullptr ? named : ::X509_get_default_cert_dir(), ':')) {
        std::error_code unreadable;
        std::filesystem::directory_iterator file{directory, unreadable};
        for (; !unreadable && file != std::filesystem::directory_iterator{}; file.increment(unreadable))
            if (is_hashed(file->path()))
                (void)::X509_STORE_load_file(::SSL_CTX_get_cert_store(ssl), file->path().c_str());
    }
    ::ERR_clear_error();
}

}  // namespace

TlsTrust::TlsTrust() : context_{::SSL_CTX_new(::TLS_client_method())} {}
TlsTrust::~TlsTrust() {
    ::SSL_CTX_free(context_);
}

Result<std::shared_ptr<const TlsTrust>, ErrorText> TlsTrust::make(const std::string& ca_file) {
    // Loading the system's authorities takes about 60 ms, and about six components need them, so they are
    // cached.
    static std::mutex cache_mutex;
    static std::weak_ptr<const TlsTrust> system_trust;
    std::unique_lock lock{cache_mutex, std::defer_lock};
    if (ca_file.empty()) {
        lock.lock();
        if (auto known = system_trust.lock()) return known;
    }

    std::shared_ptr<const TlsTrust> trust{new TlsTrust};
    auto* ssl = trust->context_;
    if (ssl == nullptr || ::SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) != 1)
        return ErrorText{"cannot initialize TLS: " + reason()};
    ::SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
    if (ca_file.empty()) {
        trust_system(ssl);
    } else if (::SSL_CTX_load_verify_file(ssl, ca_file.c_str()) != 1) {
        return ErrorText{"ca " + ca_file + " cannot be read or holds no certificate: " + reason()};
    }
    if (ca_file.empty()) system_trust = trust;
    return trust;
}

TlsSession::TlsSession(const TlsTrust& trust) : ssl_{::SSL_new(trust.context_)} {}
TlsSession::~TlsSession() {
    ::SSL_free(ssl_);
}

void TlsSession::begin(int socket, const std::string& host) {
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
    if (accepted != 1) why_ = "tls: cannot verify a certificate for host " + go_quote(host);
    ::SSL_set_fd(ssl_, socket);
}

TlsSession::Step TlsSession::handshake() {
    if (!why_.empty()) return Step::broken;
    ::ERR_clear_error();
    const int done = ::SSL_connect(ssl_);
    if (done == 1) return Step::done;
    const auto verified = ::SSL_get_verify_result(ssl_);
    const auto step = step_after(done);
    if (step == Step::broken && verified != X509_V_OK)
        why_ = std::string{"tls: failed to verify certificate: "} + ::X509_verify_cert_error_string(verified);
    return step;
}

TlsSession::Step TlsSession::send(std::string_view& bytes) {
    while (!bytes.empty()) {
        std::size_t written = 0;
        ::ERR_clear_error();
        const int done = ::SSL_write_ex(ssl_, bytes.data(), bytes.size(), &written);
        if (done != 1) return step_after(done);
        bytes.remove_prefix(written);
    }
    return Step::done;
}

TlsSession::Step TlsSession::receive(std::span<char> space, std::size_t& got) {
    got = 0;
    ::ERR_clear_error();
    const int done = ::SSL_read_ex(ssl_, space.data(), space.size(), &got);
    if (done == 1 || ::SSL_get_error(ssl_, done) == SSL_ERROR_ZERO_RETURN) return Step::done;
    return step_after(done);
}

bool TlsSession::has_buffered_input() const {
    return ::SSL_has_pending(ssl_) != 0;
}

std::optional<std::chrono::seconds> TlsSession::expires_in() const {
    std::optional<std::chrono::seconds> earliest;
    const auto* const chain = ::SSL_get0_verified_chain(ssl_);
    for (int i = 0; i < sk_X509_num(chain); ++i) {
        // sk_X509_value() without its C-style cast.
        const auto* const certificate =
            static_cast<X509*>(::OPENSSL_sk_value(reinterpret_cast<const OPENSSL_STACK*>(chain), i));
        int days = 0;
        int seconds = 0;
        if (::ASN1_TIME_diff(&days, &seconds, nullptr, ::X509_get0_notAfter(certificate)) != 1) continue;
        const auto left = std::chrono::days{days} + std::chrono::seconds{seconds};
        if (!earliest || left < *earliest) earliest = left;
    }
    return earliest;
}

TlsSession::Step TlsSession::step_after(int done) {
    switch (::SSL_get_error(ssl_, done)) {
        case SSL_ERROR_WANT_READ:
            return Step::wants_read;
        case SSL_ERROR_WANT_WRITE:
            return Step::wants_write;
        default:
            why_ = "tls: " + reason();
            return Step::broken;
    }
}

}  // namespace conductor
