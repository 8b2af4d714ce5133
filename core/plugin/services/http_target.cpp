#include "core/plugin/services/http_target.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/config/load.hpp"
#include "core/lib/http/endpoint.hpp"

namespace conductor::plugin {
namespace {

// The content counts, because an agent may swap a link above the file, or keep its time.
std::size_t digest_of_files(const HttpEndpoint& endpoint) {
    std::string all;
    for (const auto* path : {&endpoint.ca, &endpoint.cert, &endpoint.key, &endpoint.token_file}) {
        if (path->empty()) continue;
        if (const auto file = config::disk_files().read(*path)) all += file->text;
    }
    return std::hash<std::string>{}(all);
}

}  // namespace

Result<http::Url, ErrorText> url_of(const std::string& text) {
    return http::is_tls_url(text) ? http::read_tls_url(text) : http::read_url(text);
}

Result<HttpTarget, ErrorText> target_of(const std::string& name, HttpEndpoint endpoint) {
    const auto table = "endpoints." + name;
    if (const auto url = url_of(endpoint.url); !url) return ErrorText{table + ".url: " + url.error().text};
    const auto digest = digest_of_files(endpoint);  // first, so that no later change is missed
    auto token = endpoint.token_file.empty() ? "" : config::read_token(endpoint.token_file);
    if (token.empty() && !endpoint.token_file.empty())
        return ErrorText{table + ": token_file " + endpoint.token_file + " cannot be read or is empty"};
    const auto authorization =
        std::ranges::find_if(endpoint.fields, [](const auto& field) { return field.first == "Authorization"; });
    const bool authorizes = authorization != endpoint.fields.end();
    if (authorizes && !token.empty()) authorization->second = "Bearer " + token;
    const auto invalid = std::ranges::find_if(endpoint.fields, [](const auto& field) {
        return std::ranges::any_of(field.second, [](unsigned char c) { return c < ' '; });
    });
    if (invalid != endpoint.fields.end())
        return ErrorText{table + ": " + invalid->first + " contains a control character"};
    const auto parsed = http::read_endpoint(endpoint.url, endpoint.ca, endpoint.cert, endpoint.key);
    if (!parsed) return ErrorText{table + ": " + parsed.error().text};
    if (!parsed->trust && !endpoint.ca.empty())
        return ErrorText{table + ".ca: the url is http, so there is no certificate to verify"};
    if (!parsed->trust && !endpoint.cert.empty())
        return ErrorText{table + ".cert: the url is http, so no certificate can be presented"};
    auto secrets = parsed->url;
    if (authorizes) secrets.authorization = authorization->second;
    return HttpTarget{std::move(endpoint), parsed->trust, std::move(secrets), std::move(token), digest};
}

std::optional<HttpTarget> renewed_target(const std::string& name, const HttpTarget& known) {
    const auto digest = digest_of_files(known.endpoint);
    if (digest == known.files_digest) return std::nullopt;
    if (auto renewed = target_of(name, known.endpoint)) return std::move(*renewed);
    auto kept = known;
    kept.files_digest = digest;
    return kept;
}

}  // namespace conductor::plugin
