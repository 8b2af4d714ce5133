// Removes secrets from URLs for logs, errors and reports. Providers put keys in user, password, path or query,
// so only scheme, host and port are public. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace conductor {

inline constexpr std::string_view url_mask = "xxxxx";

/// Replaces user and password, path, query and fragment with `xxxxx`, also if the URL is invalid or has no
/// scheme. If the host could be a part of a secret, it is replaced too. A name as in `id=http://…` stays.
[[nodiscard]] std::string masked_url(std::string_view url);

/// Splits a list only at the commas before a scheme, because any other comma may belong to a secret.
[[nodiscard]] std::vector<std::string_view> split_before_urls(std::string_view list);

/// For a value that may be a URL or a list of URLs. A text without `://` is returned unchanged.
[[nodiscard]] std::string masked_urls(std::string_view value);

}  // namespace conductor
