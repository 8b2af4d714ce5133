// The only parser of URLs. Validation, masking and the HTTP client all use its result, so they agree on the
// host and on the secret. Pure; any thread.
//
// The syntax is that of RFC 3986, except that a password needs no escapes other than `%25`. Boost.URL refuses
// such passwords, and cannot say which part of a refused URL is secret.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace conductor {

enum class UrlFault : std::uint8_t {
    none,
    no_scheme,
    ambiguous,  ///< an `@` may end a password, or belong to the path or query
    control_character,
    not_ascii,
    bad_escape,
    open_bracket,
    after_bracket,
    no_host,
    bad_port,
};

/// The reason for an error message. It quotes no part of the URL.
[[nodiscard]] std::string_view to_text(UrlFault fault);

/// `scheme://user_info@place` `path` `?query` `#fragment`. The views point into the parsed text.
struct UrlParts {
    std::string_view scheme{};
    std::optional<std::string_view> user_info{};  ///< secret; not decoded
    std::string_view place{};                     ///< host and port as written
    std::string_view host{};                      ///< as written; an IPv6 address has its brackets
    std::optional<std::uint16_t> port{};
    std::string_view path{};
    std::optional<std::string_view> query{};  ///< its values are secret
    std::string_view fragment{};              ///< with its `#`
    UrlFault fault{UrlFault::none};
};

/// A faulty URL is split as well, so that it can be masked. An ambiguous one has only its scheme.
[[nodiscard]] UrlParts parse_url(std::string_view url);

}  // namespace conductor
