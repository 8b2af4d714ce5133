// How a call proves itself to a conductor, and what it demands of that conductor (docs/security.md). Pure.
#pragma once

#include <memory>
#include <string>

#include "core/lib/tls/policy.hpp"

namespace conductor::http {

/// Those of a member, or of conductorctl.
struct OwnCredentials {
    tls::Policy tls{};    ///< also applies to an `http` URL
    std::string token{};  ///< sent as a bearer token, unless the call has a credential of its own; never logged
    bool logs_fallback{
        false};  ///< warn if `prefer` falls back to plain; not for a tool, whose output is no log
};

struct MemberAccess {
    std::shared_ptr<const Live<OwnCredentials>> credentials;  ///< null: an ordinary call
    std::string id{};  ///< the server's certificate must name it; empty: any member
    /// The operator has written the address. Otherwise the token is sent only after a member's certificate.
    bool named{false};
};

}  // namespace conductor::http
