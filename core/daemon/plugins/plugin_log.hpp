// Writes the log lines of plugins to the daemon's log. Any thread.
#pragma once

#include <span>
#include <string_view>

#include "core/lib/runtime/log_format.hpp"
#include "core/plugin/services/ports.hpp"

namespace conductor::daemon {

/// The ABI passes only text. Decimal numbers are converted back, so that JSON logs match op-conductor's.
[[nodiscard]] logging::Value number_or_text(std::string_view text);

class PluginLogWriter final : public plugin::PluginLog {
public:
    void write(plugin::LogLevel level, std::string_view instance, std::string_view id, std::string_view message,
               std::span<const plugin::LogPair> pairs) override;
};

}  // namespace conductor::daemon
