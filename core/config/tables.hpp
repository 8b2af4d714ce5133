// Reads the TOML tables that are not options: plugins, endpoints and peers. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config/file.hpp"

namespace conductor::config {

/// If the dotted `key` names such a table, reads it into `into` and returns true.
[[nodiscard]] bool read_special_table(FileContents& into, const std::string& key, const TomlEntry& entry);

/// `; did you mean "x"?`, or `otherwise` if no name is similar.
[[nodiscard]] std::string suggestion(const std::string& wrong, const std::vector<std::string>& names,
                                     const char* otherwise = "");

}  // namespace conductor::config
