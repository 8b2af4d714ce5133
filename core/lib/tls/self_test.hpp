// Tries a certificate in a handshake with itself. Any thread; never blocks.
#pragma once

#include <string>

#include "core/lib/tls/trust.hpp"

namespace conductor::tls {

/// Why two members with this certificate and these authorities could not connect; empty if they could. A chain
/// that verifies may still have a curve, a key size or a length that a handshake refuses.
[[nodiscard]] std::string why_handshake_fails(const TlsTrust& trust);

}  // namespace conductor::tls
