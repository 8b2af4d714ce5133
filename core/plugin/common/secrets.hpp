// Finds a secret in a text, also after an HTTP client or a JSON writer has encoded it. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conductor::plugin {

/// Replaces the secret by `***`. Each of its characters may stand for itself, or be escaped as in a URL, in
/// JSON or in a quoted string. The secret may also be a part of a text in base64, as in basic authentication.
/// If the text ends with the first 4 or more bytes of the secret, these are masked too, because truncation may
/// have removed the rest.
void mask_secret(std::string& text, std::string_view secret);

/// Leaves only scheme, host and port of each URL in the text, as masked_url() does.
[[nodiscard]] std::string with_masked_urls(std::string_view text);

}  // namespace conductor::plugin
