#include "core/lib/http/endpoint.hpp"

namespace conductor::http {

std::string Endpoint::shown() const {
    return (trust ? "https://" : "http://") + url.place();
}

Result<Endpoint, ErrorText> read_endpoint(const std::string& url, const std::string& ca,
                                          const std::string& cert, const std::string& key) {
    const bool tls = is_tls_url(url);
    const auto read = tls ? read_tls_url(url) : read_url(url);
    if (!read) return read.error();
    if (!tls) return Endpoint{*read};
    auto trust = TlsTrust::make(ca, cert, key);
    if (!trust) return trust.error();
    return Endpoint{*read, std::move(*trust)};
}

}  // namespace conductor::http
