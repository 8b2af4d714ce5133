// Validates the configured options of an instance against the plugin's descriptor, and converts their values.
// Any thread; reads the files that contain secrets.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "core/config/load.hpp"
#include "core/config/toml.hpp"
#include "core/lib/base/result.hpp"
#include "core/plugin/loading/descriptor.hpp"

namespace conductor::plugin {

using config::Place;
/// `file:line:column: `, or `file: ` if the line is 0, or empty if there is no file.
[[nodiscard]] std::string to_prefix(const Place& place);

/// The TOML value for an option that is given as text, such as a default. For a secret the text is a file name.
[[nodiscard]] config::TomlNode option_from_text(const OptionSpec& spec, const std::string& text);

/// Integers, booleans, durations (ns) and sizes (bytes); reals; strings, choices and names of endpoints.
using OptionValue = std::variant<std::int64_t, double, std::string>;
struct OptionValues {
    std::map<std::string, std::vector<OptionValue>, std::less<>> values;
    std::vector<std::string> secrets;  ///< masked in all output of the instance

    /// Empty if the option is not set.
    [[nodiscard]] std::span<const OptionValue> of(std::string_view key) const {
        const auto found = values.find(key);
        if (found == values.end()) return {};
        return found->second;
    }
    /// True if an option of type endpoint has the value `endpoint`.
    [[nodiscard]] bool names_endpoint(const Descriptor& descriptor, std::string_view endpoint) const;
};

/// `subject` names the instance in errors, such as `health "data-disk"`. Missing options get their defaults. On
/// failure it returns all problems, each with its position in the file. Secrets of the form `{ env = … }` come
/// from `variables`.
[[nodiscard]] Result<OptionValues, std::vector<std::string>> check_options(
    const std::string& subject, const Place& place, const Descriptor& descriptor,
    const std::vector<config::TomlEntry>& given, const std::vector<std::string>& endpoints,
    const config::Environment& variables = config::process_environment());

}  // namespace conductor::plugin
