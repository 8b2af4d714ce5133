// The output of --help and --version. It has op-conductor's layout, because scripts parse it. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace conductor::config {

/// `networks` are listed in the text of --network; may be empty.
[[nodiscard]] std::string help_text(std::string_view version, const std::vector<std::string>& networks);
[[nodiscard]] std::string version_text(std::string_view version);
/// Breaks the text at spaces into lines of at most `width` columns, and puts `indent` before each.
[[nodiscard]] std::string wrapped(std::string_view paragraphs, const std::string& indent, std::size_t width);

}  // namespace conductor::config
