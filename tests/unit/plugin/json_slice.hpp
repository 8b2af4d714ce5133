// Looks up a part of a JSON text with the selector that plugins use.
#pragma once

#include <optional>
#include <string_view>

#include "core/lib/base/json_write.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/services/json_select.hpp"

namespace conductor::plugin {

/// The JSON text at `pointer`. Empty if there is no such value or `document` is not JSON.
inline std::optional<std::string_view> json_slice(std::string_view document, std::string_view pointer) {
    conductor_json value{};
    value.size = sizeof value;
    const auto status = json_select(as_slice(document), as_slice(pointer), &value);
    if (status < 0 || value.kind == CONDUCTOR_JSON_MISSING) return std::nullopt;
    return as_view(value.raw);
}

}  // namespace conductor::plugin
