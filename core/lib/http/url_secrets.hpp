// Removes the secrets of a URL from a server's error, because error pages often repeat the request. Pure.
#pragma once

#include <string>

#include "core/lib/http/url.hpp"

namespace conductor::http {

/// Replaces the path, the query and the credentials of `url` with `xxxxx`, and also their parts, which a server
/// may repeat alone or with other escapes. A part that is an ordinary word or name stays: callers recognise
/// errors such as `sequencer already running` by their text, whatever the URL contains.
[[nodiscard]] std::string without_secrets(std::string text, const Url& url);

}  // namespace conductor::http
