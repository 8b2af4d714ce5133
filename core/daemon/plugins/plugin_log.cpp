#include "core/daemon/plugins/plugin_log.hpp"

#include <vector>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

logging::Value number_or_text(std::string_view text) {
    const auto number = text::to_integer<std::uint64_t>(text);
    if (number && std::to_string(*number) == text) return *number;
    return text;
}

void PluginLogWriter::write(plugin::LogLevel level, std::string_view instance, std::string_view id,
                            std::string_view message, std::span<const plugin::LogPair> pairs) {
    std::vector<logging::Field> fields{{"plugin", instance}, {"id", id}};
    for (const auto& [key, value] : pairs) fields.push_back({key, number_or_text(value)});
    logging::global().log(level, message, fields);
}

}  // namespace conductor::daemon
