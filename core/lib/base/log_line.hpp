// Log lines as values. Pure modules have no logger: they return lines, and their caller writes them with
// core/lib/runtime/logging.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace conductor::logging {

enum class Level : std::uint8_t { trace, debug, info, warn, error, crit };
/// `text` is `terminal` with colour and `logfmt` without; `logfmtms` adds milliseconds to the time of `logfmt`.
/// `jsonms` equals `json`.
enum class Format : std::uint8_t { text, terminal, logfmt, logfmtms, json, jsonms };

/// A line that will be logged later.
struct DeferredLine {
    Level level{Level::info};
    std::string message;
    std::vector<std::pair<std::string, std::string>> fields;
    friend bool operator==(const DeferredLine&, const DeferredLine&) = default;
};

}  // namespace conductor::logging
