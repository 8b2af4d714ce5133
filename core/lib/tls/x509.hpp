// Reads and verifies certificates with OpenSSL. Private to this module. Any thread.
#pragma once

#include <openssl/x509.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"
#include "core/lib/tls/certificate.hpp"

namespace conductor::tls {

template <auto release>
struct Releaser {
    template <class T>
    void operator()(T* object) const noexcept {
        release(object);
    }
};
template <class T, auto release>
using Owned = std::unique_ptr<T, Releaser<release>>;

/// The cause of OpenSSL's oldest error on this thread. Clears all errors.
[[nodiscard]] std::string take_openssl_error();

[[nodiscard]] std::chrono::system_clock::time_point expiry_of(const X509* certificate);
[[nodiscard]] std::chrono::seconds lifetime_of(const X509* certificate);
/// The DNS names and IP addresses.
[[nodiscard]] std::vector<std::string> hosts_of(const X509* certificate);
/// `2026-01-31 12:00:00 UTC`
[[nodiscard]] std::string time_text(const ASN1_TIME* time);
[[nodiscard]] Certificate describe(X509* certificate);

/// What a successful verification has found.
struct Verified {
    Certificate holder;
    std::chrono::system_clock::time_point authority_expires;  ///< the first expiry above the holder
    std::chrono::seconds authority_lifetime;                  ///< of that authority
};

/// Runs the verification that `check` was prepared for. The error names the certificate and the cause.
[[nodiscard]] Result<Verified, ErrorText> verify(X509_STORE_CTX* check);
/// `purpose` is one of OpenSSL's X509_PURPOSE_*. `chain` may be null.
[[nodiscard]] Result<Verified, ErrorText> verify(X509_STORE* authorities, X509* certificate,
                                                 STACK_OF(X509) * chain, int purpose);
/// As verify(), but also after an expiry. Empty if no authority has signed `certificate`.
[[nodiscard]] std::optional<Verified> trace_to_authority(X509_STORE* authorities, X509* certificate,
                                                         STACK_OF(X509) * chain);

}  // namespace conductor::tls
