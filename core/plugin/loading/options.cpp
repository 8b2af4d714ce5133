#include "core/plugin/loading/options.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>

#include "core/config/go_values.hpp"
#include "core/config/load.hpp"
#include "core/config/tables.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/loading/secret_values.hpp"

namespace conductor::plugin {
namespace {

using config::TomlEntry;
using config::TomlNode;
using Converted = Result<OptionValue, ErrorText>;

constexpr std::size_t secret_limit = std::size_t{64} * 1024;

/// An error that quotes the value.
ErrorText bad_value(const TomlNode& node, const std::string& problem) {
    std::string shown;
    if (const auto* flag = node.as<bool>()) shown = *flag ? "true" : "false";
    if (const auto* integer = node.as<std::int64_t>()) shown = std::to_string(*integer);
    if (const auto* string = node.as<std::string>()) shown = '"' + sanitize_text(masked_urls(*string)) + '"';
    if (const auto* real = node.as<double>()) {
        char digits[32];
        shown.assign(digits, std::to_chars(digits, digits + sizeof digits, *real).ptr);
    }
    if (shown.empty()) return {std::string{node.kind()} + " is not a valid option value"};
    return {shown + " " + problem};
}

std::string in_unit(std::int64_t value, OptionType type) {
    if (type != OptionType::duration) return std::to_string(value);
    if (value % 1'000'000'000 == 0) return std::to_string(value / 1'000'000'000) + "s";
    if (value % 1'000'000 == 0) return std::to_string(value / 1'000'000) + "ms";
    return std::to_string(value) + "ns";
}

template <class T>
bool within_bounds(const OptionSpec& spec, T value) {
    return spec.min > spec.max || (static_cast<T>(spec.min) <= value && value <= static_cast<T>(spec.max));
}

template <class T>
Converted in_range(const OptionSpec& spec, const TomlNode& node, T value) {
    if (within_bounds(spec, value)) return OptionValue{value};
    return bad_value(node, "is out of range; it must lie between " + in_unit(spec.min, spec.type) + " and " +
                               in_unit(spec.max, spec.type));
}

/// Checks the length of `value`. An error quotes `shown`, so that it never contains a secret.
Converted of_valid_length(const OptionSpec& spec, const std::string& value, const std::string& shown) {
    if (within_bounds(spec, std::ssize(value))) return OptionValue{value};
    return ErrorText{shown + " has " + std::to_string(value.size()) + " bytes; it must have " +
                     std::to_string(spec.min) + " to " + std::to_string(spec.max)};
}

/// The entry of `{ file = "…" }` or `{ env = "…" }`; null for any other value.
const TomlEntry* secret_source(const TomlNode& node) {
    const auto* table = node.as<config::TomlTable>();
    if (table == nullptr || table->entries.size() != 1) return nullptr;
    const auto& entry = table->entries.front();
    return entry.node.as<std::string>() != nullptr && (entry.key == "file" || entry.key == "env") ? &entry
                                                                                                  : nullptr;
}

Converted read_secret(const OptionSpec& spec, const TomlEntry& source, const config::Environment& variables) {
    const auto& name = std::get<std::string>(source.node.content);
    std::string secret;
    if (source.key == "env") {
        const auto found = variables.find(name);
        if (found == variables.end()) return ErrorText{"the variable " + name + " is not set"};
        secret = found->second;
    } else {
        auto file = config::read_text_file(name, secret_limit);
        if (!file) return file.error();
        secret = text::trim(file->text);
    }
    if (secret.empty()) return ErrorText{name + " is empty"};
    return of_valid_length(spec, secret, name);
}

Converted convert_text(const OptionSpec& spec, const TomlNode& node,
                       const std::vector<std::string>& endpoints) {
    const auto* string = node.as<std::string>();
    if (string == nullptr) return bad_value(node, "is not text; write it in quotes");
    if (spec.type == OptionType::string)
        return of_valid_length(spec, *string, '"' + sanitize_text(masked_urls(*string)) + '"');
    const bool choice = spec.type == OptionType::choice;
    const auto& names = choice ? spec.choices : endpoints;
    if (std::ranges::find(names, *string) != names.end()) return OptionValue{*string};
    return bad_value(node, (choice ? "is not a valid choice" : "is not an endpoint") +
                               config::suggestion(*string, names, ";") + " choose from: " + text::join(names));
}

Converted convert(const OptionSpec& spec, const TomlNode& node, const std::vector<std::string>& endpoints,
                  const config::Environment& variables) {
    if (const auto* source = secret_source(node))
        return spec.secret ? read_secret(spec, *source, variables)
                           : ErrorText{"is not a secret; write the value itself"};
    if (spec.secret)
        return ErrorText{R"(a secret must not be written here; use { file = "…" } or { env = "…" })"};

    const auto* integer = node.as<std::int64_t>();
    const auto* string = node.as<std::string>();
    switch (spec.type) {
        case OptionType::boolean:
            if (const auto* flag = node.as<bool>()) return OptionValue{std::int64_t{*flag ? 1 : 0}};
            return bad_value(node, "is neither true nor false");
        case OptionType::integer:
            if (integer != nullptr) return in_range(spec, node, *integer);
            return bad_value(node, "is not a whole number");
        case OptionType::real:
            if (integer != nullptr) return in_range(spec, node, static_cast<double>(*integer));
            if (const auto* real = node.as<double>())
                return std::isfinite(*real) ? in_range(spec, node, *real) : bad_value(node, "is not finite");
            return bad_value(node, "is not a number");
        case OptionType::duration:
            if (string != nullptr)
                if (const auto time = parse_go_duration(*string)) return in_range(spec, node, time->count());
            return bad_value(node, "is not a duration; write a number with ms, s, m or h, such as \"5s\"");
        case OptionType::bytes:
            if (integer != nullptr) return in_range(spec, node, *integer);
            if (string != nullptr && string->ends_with('B'))
                if (const auto size = config::parse_size(*string); size && *size <= INT64_MAX)
                    return in_range(spec, node, static_cast<std::int64_t>(*size));
            return bad_value(node, "is not a size; write a number with B, KiB, MiB, GiB or TiB");
        default:
            return convert_text(spec, node, endpoints);
    }
}

std::string unknown_option(const Descriptor& descriptor, const std::string& key) {
    std::vector<std::string> keys(descriptor.options.size());
    std::ranges::transform(descriptor.options, keys.begin(), &OptionSpec::key);
    return "unknown option \"" + sanitize_text(key) + "\"" + config::suggestion(key, keys, ";") +
           (keys.empty() ? " it takes none" : " it accepts: " + text::join(keys));
}

}  // namespace

bool OptionValues::names_endpoint(const Descriptor& descriptor, std::string_view endpoint) const {
    const OptionValue name{std::string{endpoint}};
    return std::ranges::any_of(descriptor.options, [&](const OptionSpec& spec) {
        return spec.type == OptionType::endpoint && std::ranges::count(of(spec.key), name) != 0;
    });
}

std::string to_prefix(const Place& place) {
    if (place.file.empty()) return {};
    return (place.line == 0 ? place.file : config::to_string(place)) + ": ";
}

TomlNode option_from_text(const OptionSpec& spec, const std::string& text) {
    if (spec.secret) return {{}, config::TomlTable{{{"file", {}, {{}, text}}}}};
    if (spec.type == OptionType::boolean && (text == "true" || text == "false")) return {{}, text == "true"};
    if (spec.type == OptionType::integer || spec.type == OptionType::bytes)
        if (const auto integer = text::to_integer<std::int64_t>(text)) return {{}, *integer};
    double real = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), real);
    if (spec.type == OptionType::real && error == std::errc{} && *end == '\0') return {{}, real};
    return {{}, text};
}

Result<OptionValues, std::vector<std::string>> check_options(const std::string& subject, const Place& place,
                                                             const Descriptor& descriptor,
                                                             const std::vector<TomlEntry>& given,
                                                             const std::vector<std::string>& endpoints,
                                                             const config::Environment& variables) {
    OptionValues out;
    std::vector<std::string> problems;
    const auto report = [&](const Place& where, const std::string& problem) {
        problems.push_back(to_prefix(where) + subject + ": " + problem);
    };
    const auto add = [&](const OptionSpec& spec, const TomlNode& node, const Place& where) {
        auto value = convert(spec, node, endpoints, variables);
        if (!value) return report(where, spec.key + ": " + value.error().text);
        if (spec.secret) add_secret(out.secrets, std::get<std::string>(*value));
        out.values[spec.key].push_back(std::move(*value));
    };

    for (const auto& [key, key_place, node] : given) {
        if (std::ranges::count(given, key, &TomlEntry::key) > 1) report(key_place, key + ": is set twice");
        const auto* spec = descriptor.option(key);
        const auto* list = node.as<config::TomlArray>();
        if (spec == nullptr) {
            report(key_place, unknown_option(descriptor, key));
        } else if (spec->list != (list != nullptr)) {
            report(key_place,
                   key + (spec->list ? ": takes a list; write [ … ]" : ": takes one value, not a list"));
        } else if (list == nullptr) {
            add(*spec, node, node.place);
        } else if (spec->required && list->empty()) {
            report(key_place, key + ": is required and needs at least one value: " + spec->summary);
        } else {
            for (const auto& element : *list) add(*spec, element, element.place);
        }
    }
    for (const auto& spec : descriptor.options) {
        if (std::ranges::find(given, spec.key, &TomlEntry::key) != given.end()) continue;
        if (spec.fallback && !spec.secret) {
            add(spec, option_from_text(spec, *spec.fallback), place);
        } else if (spec.required) {
            report(place, "option \"" + spec.key + "\" is required: " + spec.summary);
        }
    }
    if (!problems.empty()) return problems;
    for (const auto& option : given) add_secrets_of_option(out.secrets, option);
    return out;
}

}  // namespace conductor::plugin
