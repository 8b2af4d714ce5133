// The options of one instance: what the configuration says against what the plugin declares. All problems are
// reported, each with its place, not only the first. Any thread; reads the files that secrets are kept in.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "core/base/result.hpp"
#include "core/config/toml.hpp"
#include "core/plugin/descriptor.hpp"

namespace conductor::plugin {

using config::Place;
/// `file:line:column: ` as far as it is known.
[[nodiscard]] std::string to_prefix(const Place& place);

/// The TOML value for an option that is given as text, such as a default. For a secret the text is a file name.
[[nodiscard]] config::TomlNode option_from_text(const OptionSpec& spec, const std::string& text);

/// Integers, booleans, durations (ns) and sizes (bytes); reals; strings, choices and names of endpoints.
using OptionValue = std::variant<std::int64_t, double, std::string>;
struct OptionValues {
    std::map<std::string, std::vector<OptionValue>, std::less<>> values;
    std::vector<std::string> secrets;  ///< to be struck out of everything the instance says
};

/// `subject` names the instance as messages do: `health "data-disk"`. Fallbacks are filled in.
///   errors  every problem, one sentence each, with its place in front
[[nodiscard]] Result<OptionValues, std::vector<std::string>> check_options(
    const std::string& subject, const Place& place, const Descriptor& descriptor,
    const std::vector<config::TomlEntry>& given, const std::vector<std::string>& endpoints);

}  // namespace conductor::plugin
