#include "core/lib/tls/trust.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <cstdlib>
#include <filesystem>
#include <mutex>

#include "core/lib/base/masked_path.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/tls/pem.hpp"
#include "core/lib/tls/session.hpp"
#include "core/lib/tls/x509.hpp"

namespace conductor {

namespace {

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

// A resumed session would skip the check of the certificate, which a reload may have made invalid.
bool set_common_rules(SSL_CTX* ssl) {
    if (ssl == nullptr) return false;
    ::SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
    ::SSL_CTX_ctrl(ssl, SSL_CTRL_SET_SESS_CACHE_MODE, SSL_SESS_CACHE_OFF, nullptr);
    ::SSL_CTX_ctrl(ssl, SSL_CTRL_MODE, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN, nullptr);
    ::SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
    return ::SSL_CTX_set_num_tickets(ssl, 0) == 1 && ::SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) == 1;
}

// Vault and cert-manager often supply an intermediate authority without its root.
bool accept_intermediates(SSL_CTX* ssl) {
    return ::X509_STORE_set_flags(::SSL_CTX_get_cert_store(ssl), X509_V_FLAG_PARTIAL_CHAIN) == 1;
}

// AES-128-GCM comes first, because it is the fastest on a server's processor.
bool set_cluster_rules(SSL_CTX* ssl) {
    constexpr long max_chain_bytes = 32L << 10U;
    ::SSL_CTX_ctrl(ssl, SSL_CTRL_SET_MAX_CERT_LIST, max_chain_bytes, nullptr);
    return accept_intermediates(ssl) &&
           ::SSL_CTX_set_ciphersuites(
               ssl, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256") == 1 &&
           ::SSL_CTX_set_cipher_list(ssl, "ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20") == 1;
}

Result<void, ErrorText> present(SSL_CTX* ssl, const PemFile& cert, const PemFile& key,
                                std::vector<std::string>& skipped) {
    const auto chain = tls::read_certificates(cert, skipped);
    if (!chain) return chain.error();
    const auto secret = tls::read_key(key, skipped);
    if (!secret) return secret.error();
    auto* const own = chain->front().get();
    if (::X509_check_private_key(own, secret->get()) != 1) {
        ::ERR_clear_error();
        return tls::file_error(
            key, "the key does not match the first certificate in " + cert.option + " " + cert.path);
    }
    bool usable = ::SSL_CTX_use_certificate(ssl, own) == 1 && ::SSL_CTX_use_PrivateKey(ssl, secret->get()) == 1;
    for (std::size_t i = 1; usable && i < chain->size(); ++i)
        usable = ::SSL_CTX_ctrl(ssl, SSL_CTRL_CHAIN_CERT, 1, (*chain)[i].get()) == 1;
    if (!usable) return tls::file_error(cert, "the certificate cannot be used: " + tls::take_openssl_error());
    return {};
}

Result<tls::Verified, ErrorText> verify_own(SSL_CTX* ssl) {
    auto* const own = ::SSL_CTX_get0_certificate(ssl);
    if (own == nullptr) return ErrorText{};
    STACK_OF(X509)* chain = nullptr;
    ::SSL_CTX_ctrl(ssl, SSL_CTRL_GET_CHAIN_CERTS, 0, static_cast<void*>(&chain));
    auto* const authorities = ::SSL_CTX_get_cert_store(ssl);
    auto as_client = tls::verify(authorities, own, chain, X509_PURPOSE_SSL_CLIENT);
    if (!as_client || !tls::describe(own).member) return as_client;
    return tls::verify(authorities, own, chain, X509_PURPOSE_SSL_SERVER);
}

std::optional<tls::Verified> trace_own(SSL_CTX* ssl) {
    auto* const own = ::SSL_CTX_get0_certificate(ssl);
    if (own == nullptr) return std::nullopt;
    STACK_OF(X509)* chain = nullptr;
    ::SSL_CTX_ctrl(ssl, SSL_CTRL_GET_CHAIN_CERTS, 0, static_cast<void*>(&chain));
    return tls::trace_to_authority(::SSL_CTX_get_cert_store(ssl), own, chain);
}

}  // namespace

TlsTrust::TlsTrust() : context_{::SSL_CTX_new(::TLS_method())} {
    if (context_ != nullptr)
        ::SSL_CTX_set_cert_verify_callback(context_, &TlsSession::check_certificate, nullptr);
}
TlsTrust::~TlsTrust() {
    ::SSL_CTX_free(context_);
}

Result<std::shared_ptr<const TlsTrust>, ErrorText> TlsTrust::make(const std::string& ca_file,
                                                                  const std::string& cert_file,
                                                                  const std::string& key_file) {
    // Loading the system's authorities takes about 60 ms, and about six components need them, so they are
    // cached.
    static std::mutex cache_mutex;
    static std::weak_ptr<const TlsTrust> system_trust;
    std::unique_lock lock{cache_mutex, std::defer_lock};
    const bool shared = ca_file.empty() && cert_file.empty();
    if (shared) {
        lock.lock();
        if (auto known = system_trust.lock()) return known;
    }

    const std::shared_ptr<TlsTrust> trust{new TlsTrust};
    auto* ssl = trust->context_;
    if (!set_common_rules(ssl)) return ErrorText{"cannot initialize TLS: " + tls::take_openssl_error()};
    if (ca_file.empty()) {
        trust_system(ssl);
        trust->system_ = true;
    } else if (::SSL_CTX_load_verify_file(ssl, ca_file.c_str()) != 1 || !accept_intermediates(ssl)) {
        return ErrorText{"ca " + masked_path(ca_file) +
                         " cannot be read or holds no certificate: " + tls::take_openssl_error()};
    }
    if (shared) system_trust = trust;
    if (cert_file.empty()) return trust;
    const PemFile cert{cert_file, "cert"};
    const auto presented =
        present(ssl, cert, key_file.empty() ? cert : PemFile{key_file, "key"}, trust->skipped_);
    if (!presented) return presented.error();
    return trust;
}

Result<std::shared_ptr<const TlsTrust>, ErrorText> TlsTrust::load(const PemFile& ca, const PemFile& cert,
                                                                  const PemFile& key) {
    const std::shared_ptr<TlsTrust> trust{new TlsTrust};
    auto* const ssl = trust->context_;
    if (!set_common_rules(ssl) || !set_cluster_rules(ssl))
        return ErrorText{"cannot initialize TLS: " + tls::take_openssl_error()};
    const auto authorities = tls::read_certificates(ca, trust->skipped_);
    if (!authorities) return authorities.error();
    for (const auto& authority : *authorities)
        if (::X509_STORE_add_cert(::SSL_CTX_get_cert_store(ssl), authority.get()) != 1)
            return tls::file_error(ca, tls::take_openssl_error());
    if (cert.path.empty() && key.path.empty()) return trust;
    if (const auto presented = present(ssl, cert, key, trust->skipped_); !presented) return presented.error();
    if (auto* const own = ::SSL_CTX_get0_certificate(ssl);
        tls::expiry_of(own) <= std::chrono::system_clock::now())
        return tls::file_error(cert, "the certificate has expired: it was valid until " +
                                         tls::time_text(::X509_get0_notAfter(own)));
    return trust;
}

std::optional<tls::Certificate> TlsTrust::own() const {
    auto* const certificate = ::SSL_CTX_get0_certificate(context_);
    if (certificate == nullptr) return std::nullopt;
    return tls::describe(certificate);
}

std::string TlsTrust::why_own_distrusted() const {
    const auto verified = verify_own(context_);
    return verified ? "" : verified.error().text;
}

std::optional<std::chrono::system_clock::time_point> TlsTrust::authority_expires() const {
    const auto traced = trace_own(context_);
    return traced ? std::optional{traced->authority_expires} : std::nullopt;
}

std::chrono::seconds TlsTrust::authority_lifetime() const {
    const auto traced = trace_own(context_);
    return traced ? traced->authority_lifetime : std::chrono::seconds{};
}

std::vector<std::string> TlsTrust::own_hosts() const {
    const auto* const certificate = ::SSL_CTX_get0_certificate(context_);
    return certificate == nullptr ? std::vector<std::string>{} : tls::hosts_of(certificate);
}

}  // namespace conductor
