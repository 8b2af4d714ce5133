// The certificate authorities that a connection trusts, and the certificate that it presents. All files are
// read at once, so that no handshake waits for a disk.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"
#include "core/lib/tls/certificate.hpp"

struct ssl_ctx_st;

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
    /// It presents the certificate in `cert_file`, if any, whose key may be in the same file. Only the server
    /// judges whether that has expired, because a renewal may be about to arrive.
    [[nodiscard]] static Result<std::shared_ptr<const TlsTrust>, ErrorText> make(
        const std::string& ca_file, const std::string& cert_file = {}, const std::string& key_file = {});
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
    /// Of the same authority.
    [[nodiscard]] std::chrono::seconds authority_lifetime() const;
    /// The DNS names and IP addresses of own().
    [[nodiscard]] std::vector<std::string> own_hosts() const;
    /// The lines and blocks of the files that load() has not used, each as an error would name it.
    [[nodiscard]] const std::vector<std::string>& skipped() const noexcept { return skipped_; }
    /// These are the system's authorities.
    [[nodiscard]] bool is_system() const noexcept { return system_; }
    ~TlsTrust();
    TlsTrust(const TlsTrust&) = delete;
    TlsTrust& operator=(const TlsTrust&) = delete;

private:
    friend class TlsSession;
    TlsTrust();
    ssl_ctx_st* context_;
    bool system_{false};
    std::vector<std::string> skipped_;
};

}  // namespace conductor
