// An endpoint with its certificates and its token loaded. Both functions read files. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/lib/http/url.hpp"
#include "core/lib/tls/trust.hpp"
#include "core/plugin/services/ports.hpp"

namespace conductor::plugin {

struct HttpTarget {
    HttpEndpoint endpoint;
    std::shared_ptr<const TlsTrust> trust;  ///< null for http://
    http::Url secrets;                      ///< the URL, with the credentials that are sent
    std::string token;                      ///< of `token_file`
    std::size_t files_digest{0};            ///< of the files as they were last read
};

[[nodiscard]] Result<http::Url, ErrorText> url_of(const std::string& text);

/// The error names the endpoint's table.
[[nodiscard]] Result<HttpTarget, ErrorText> target_of(const std::string& name, HttpEndpoint endpoint);

/// Empty if the endpoint's files are unchanged. Unusable files leave the old credentials in place, because an
/// agent writes a certificate and its key one after the other.
[[nodiscard]] std::optional<HttpTarget> renewed_target(const std::string& name, const HttpTarget& known);

}  // namespace conductor::plugin
