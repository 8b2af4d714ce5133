// Reads certificates and keys from PEM files. Each error begins with the option and the path. Private to this
// module. Blocks on the disk.
#pragma once

#include <openssl/evp.h>

#include <string>
#include <vector>

#include "core/lib/tls/trust.hpp"
#include "core/lib/tls/x509.hpp"

namespace conductor::tls {

using OwnedCertificate = Owned<X509, ::X509_free>;
using OwnedKey = Owned<EVP_PKEY, ::EVP_PKEY_free>;

[[nodiscard]] ErrorText file_error(const PemFile& file, const std::string& problem);
/// Both functions add to `skipped` what they do not use.
/// At least one. Fails if any is damaged, because a file that is half written must not replace a whole one.
[[nodiscard]] Result<std::vector<OwnedCertificate>, ErrorText> read_certificates(
    const PemFile& file, std::vector<std::string>& skipped);
/// Never asks for a password.
[[nodiscard]] Result<OwnedKey, ErrorText> read_key(const PemFile& file, std::vector<std::string>& skipped);

}  // namespace conductor::tls
