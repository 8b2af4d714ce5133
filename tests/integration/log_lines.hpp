// Parses log lines of any format, for tests that compare the logs of two programs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace conductor::test {

struct LogLine {
    std::string level;
    std::string message;
    std::vector<std::pair<std::string, std::string>> fields;  ///< in order; strings are unescaped
    [[nodiscard]] std::optional<std::string> field(std::string_view key) const;
};

/// Parses `json`, `jsonms`, `logfmt` or `text` without colour. Empty if the text is no log line.
[[nodiscard]] std::optional<LogLine> log_line(std::string_view line);
[[nodiscard]] std::vector<LogLine> log_lines(std::string_view text);

}  // namespace conductor::test
