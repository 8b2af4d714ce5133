// How an error or a log line shows the value of an option that names a file with a secret. A Kubernetes
// `secretKeyRef` puts the file's content there. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/lib/base/text.hpp"

namespace conductor {

/// The value, unless it may be a key or a token. A token has at least 16 characters, and no slash.
[[nodiscard]] inline std::string masked_path(std::string_view value) {
    const auto has = [&](std::string_view part) { return value.find(part) != std::string_view::npos; };
    const auto long_word = [](std::string_view part) {
        return part.size() >= 16 && !part.ends_with(".pem") && !part.ends_with(".key") &&
               !part.ends_with(".crt");
    };
    const auto bare = text::trim(value, " \t\r\n\"'");
    const bool rooted = bare.starts_with('/') || bare.starts_with("./") || bare.starts_with("../");
    const bool secret = has("-----") || bare.find('\n') != std::string_view::npos ||
                        (!rooted && std::ranges::any_of(text::split(bare, '/'), long_word));
    return secret ? "(not shown: the path of a file is expected, not its content)" : std::string{value};
}

}  // namespace conductor
