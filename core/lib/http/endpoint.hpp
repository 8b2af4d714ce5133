// The URL of an HTTP server together with the certificate authorities that are trusted for it.
#pragma once

#include <memory>
#include <string>

#include "core/lib/http/member_access.hpp"
#include "core/lib/http/url.hpp"
#include "core/lib/tls/session.hpp"

namespace conductor::http {

struct Endpoint {
    Url url;
    std::shared_ptr<const TlsTrust> trust{};  ///< null for plain HTTP
    MemberAccess member{};                    ///< for a conductor

    /// `https://host:port` for messages. The path is omitted, because it may contain a provider's key.
    [[nodiscard]] std::string shown() const;
};

/// Parses an http or https URL. For https it loads the authorities from the file `ca`, or the system's if `ca`
/// is empty, and the client certificate. Fails with the errors of read_url() and TlsTrust::make().
[[nodiscard]] Result<Endpoint, ErrorText> read_endpoint(const std::string& url, const std::string& ca,
                                                        const std::string& cert = {},
                                                        const std::string& key = {});

}  // namespace conductor::http
