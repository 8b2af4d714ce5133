// The request head and the response that the HTTP server exchanges with its routes, and the serialization of a
// response. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/tls/certificate.hpp"

namespace conductor::http {

/// What the connection tells about a client.
struct ClientInfo {
    std::string address;  ///< without the port
    bool loopback{false};
    bool tls{false};
    std::optional<tls::Certificate> certificate;  ///< verified, and still trusted
};

/// The parts of a request head that the server and its routes use. Other fields are dropped.
struct RequestHead {
    std::string method;        ///< as sent, any token
    std::string path;          ///< percent-decoded; empty where the target is `*`
    std::string escaped_path;  ///< as sent
    std::string query;         ///< without the '?'
    unsigned minor{1};         ///< HTTP/1.`minor`
    bool star{false};          ///< the target is `*`
    bool keep_alive{true};
    bool expects_continue{false};
    bool expects_unknown{false};  ///< Expect has a value other than `100-continue`
    bool chunked{false};
    std::uint64_t content_length{0};  ///< 0 where none was declared or the body is chunked
    std::optional<std::string> content_type;
    std::optional<std::string> origin;
    std::string cors_method;   ///< Access-Control-Request-Method
    std::string cors_headers;  ///< Access-Control-Request-Headers
    std::string accept_encoding;
    std::string authorization;  ///< never logged
    ClientInfo client;

    [[nodiscard]] bool has_body() const noexcept { return chunked || content_length > 0; }
};

using HeaderField = std::pair<std::string, std::string>;

struct HttpResponse {
    int status{200};
    std::vector<HeaderField> fields;
    std::string body;
    bool plain{false};  ///< never compressed
    bool last{false};   ///< close the connection after this response, with `Connection: close`
};

/// A plain-text response with a final newline, like Go's http.Error.
[[nodiscard]] HttpResponse text_response(int status, std::string_view text);

struct WireResponse {
    std::string head;
    std::string body;
};
/// `connection` is the value of the Connection field that the server adds; empty for none.
[[nodiscard]] WireResponse to_wire(HttpResponse response, const RequestHead& request,
                                   std::string_view connection, std::string_view date);

/// The type in lower case, without parameters.
[[nodiscard]] std::string media_type(std::string_view content_type);

/// RFC 7231 date, GMT.
[[nodiscard]] std::string http_date(std::int64_t unix_s);

}  // namespace conductor::http
