// Makes keys, tokens and certificates with OpenSSL (docs/security.md#certificates). Every failure throws a
// CommandError.
#pragma once

#include <string>
#include <vector>

namespace conductor::conductorctl::secure {

/// The content of a PEM file, and its path for errors.
struct Pem {
    std::string path;
    std::string text;
};

struct Holder {
    std::string name;
    bool member{false};                ///< false: the certificate is valid for a client only
    std::vector<std::string> hosts{};  ///< names and addresses under which clients reach a member
};

/// 256 random bits in hex, which needs no escape in a URL.
[[nodiscard]] std::string new_token();
/// A P-256 key as PEM.
[[nodiscard]] std::string new_key();
/// A self-signed authority as PEM, valid for ten years.
[[nodiscard]] std::string new_authority(const Pem& key);
/// A certificate as PEM, valid for two years, but not longer than the authority.
[[nodiscard]] std::string new_certificate(const Holder& holder, const Pem& key, const Pem& authority,
                                          const Pem& authority_key);

/// Why no certificate can have this name or one of these hosts; empty if one can.
[[nodiscard]] std::string why_unfit(const Holder& holder);
/// Why an existing certificate does not serve `holder` with this key and authority; empty if it does.
[[nodiscard]] std::string why_outdated(const Pem& certificate, const Holder& holder, const Pem& key,
                                       const Pem& authority);

/// Each certificate of the file, as PEM without comments.
[[nodiscard]] std::vector<std::string> certificates_in(const Pem& file);
[[nodiscard]] bool is_older(const Pem& certificate, const Pem& other);
/// Whether one of the `authorities` has signed a certificate of that file.
[[nodiscard]] bool is_trusted_by(const Pem& certificate, const Pem& authorities);

}  // namespace conductor::conductorctl::secure
