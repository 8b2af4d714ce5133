#include "core/lib/http/message.hpp"

#include <array>
#include <boost/beast/http/status.hpp>
#include <clocale>
#include <ctime>

#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace {

void add_field(std::string& head, std::string_view name, std::string_view value) {
    head.append(name).append(": ").append(value).append("\r\n");
}

std::string_view reason_of(int status) {
    if (status == 413) return "Request Entity Too Large";  // Go keeps the older phrase
    return boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(status));
}

}  // namespace

HttpResponse text_response(int status, std::string_view text) {
    HttpResponse response;
    response.status = status;
    response.fields = {{"Content-Type", "text/plain; charset=utf-8"}, {"X-Content-Type-Options", "nosniff"}};
    response.body = text;
    response.body += '\n';
    return response;
}

std::string http_date(std::int64_t unix_s) {
    static const auto english = ::newlocale(LC_ALL_MASK, "C", nullptr);  // a plugin may set another locale
    const std::time_t when = unix_s;
    std::tm parts{};
    std::array<char, 40> text{};
    return {text.data(),
            ::strftime_l(text.data(), text.size(), "%a, %d %b %Y %T GMT", ::gmtime_r(&when, &parts), english)};
}

WireResponse to_wire(HttpResponse response, const RequestHead& request, std::string_view connection,
                     std::string_view date) {
    const bool bodiless = response.status == 204;
    WireResponse wire;
    wire.head = request.minor == 0 ? "HTTP/1.0 " : "HTTP/1.1 ";
    wire.head.append(std::to_string(response.status))
        .append(" ")
        .append(reason_of(response.status))
        .append("\r\n");
    for (const auto& [name, value] : response.fields) add_field(wire.head, name, value);
    add_field(wire.head, "Date", date);
    if (!bodiless) add_field(wire.head, "Content-Length", std::to_string(response.body.size()));
    if (!connection.empty()) add_field(wire.head, "Connection", connection);
    wire.head += "\r\n";
    if (!bodiless && request.method != "HEAD") wire.body = std::move(response.body);
    return wire;
}

std::string media_type(std::string_view content_type) {
    return text::lower(text::trim(content_type.substr(0, content_type.find(';'))));
}

}  // namespace conductor::http
