// Removes secrets from URLs for logs, reports and metrics. Providers put keys in user, password or query. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conductor {

/// Replaces user, password and each query value with `xxxxx`. A text that is not a URL is returned unchanged.
[[nodiscard]] std::string masked_url(std::string_view url);

/// Masks every URL in a list or message.
[[nodiscard]] std::string masked_urls(std::string_view text);

}  // namespace conductor
