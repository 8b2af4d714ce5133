#include "core/daemon/plugins/table_values.hpp"

#include <sstream>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::daemon {
namespace {

// A program's arguments and variables, and the query of a path, often carry keys that no plugin has declared.
// The number shows a difference between members, and is too short to give a key away.
std::string without_keys(const std::string& value, bool further_item) {
    auto shown = masked_urls(value);
    if (const auto equals = shown.find('='); equals != std::string::npos)
        shown = text::concat(shown.substr(0, equals + 1), url_mask);
    else if (further_item && !value.starts_with('/'))
        shown = url_mask;
    return shown == value ? value : shown + '#' + std::to_string(std::hash<std::string>{}(value) % 1000);
}

std::string option_text(const plugin::OptionSpec& spec, const plugin::OptionValue& value, bool further_item) {
    using enum plugin::OptionType;
    if (spec.secret) return std::string{url_mask};
    if (const auto* words = std::get_if<std::string>(&value))
        return spec.type == string ? without_keys(*words, further_item) : *words;
    if (const auto* fraction = std::get_if<double>(&value)) return (std::ostringstream{} << *fraction).str();
    const auto number = std::get<std::int64_t>(value);
    if (spec.type == boolean) return number != 0 ? "true" : "false";
    return spec.type == duration ? go_duration(Duration{number}) : std::to_string(number);
}

}  // namespace

TableValues values_of(const ResolvedPlugin& resolved) {
    const auto& table = resolved.request.instance;
    const bool in_file = !table.place.file.empty();
    TableValues out{{"plugin", {table.plugin, in_file}}};
    if (!resolved.loaded.bundled) out["version"] = {resolved.loaded.descriptor->version};
    if (table.timeout) out["timeout"] = {go_duration(*table.timeout), in_file};
    if (resolved.request.kind == CONDUCTOR_HEALTH_CHECK) {
        const auto& check = resolved.check.settings;
        out["role"] = {table.role, in_file};
        out["interval"] = {go_duration(resolved.check.interval), table.interval.has_value()};
        out.insert({"timeout", {go_duration(resolved.check.limit), false}});
        out["on_unknown"] = {table.on_unknown.value_or("hold"), table.on_unknown.has_value()};
        out["hold_for"] = {go_duration(check.hold_for), table.hold_for.has_value()};
        out["fault_cooldown"] = {go_duration(check.fault_cooldown), table.fault_cooldown.has_value()};
        out["failures_to_unhealthy"] = {std::to_string(check.failures_to_unhealthy),
                                        table.failures_to_unhealthy.has_value()};
        out["successes_to_healthy"] = {std::to_string(check.successes_to_healthy),
                                       table.successes_to_healthy.has_value()};
    }
    for (const auto& spec : resolved.loaded.descriptor->options) {
        std::vector<std::string> items;
        for (const auto& value : resolved.options.of(spec.key))
            items.push_back(option_text(spec, value, !items.empty()));
        const auto* written = table.options.find(spec.key);
        out["options." + spec.key] = {text::join(items, ","),
                                      written != nullptr && !written->key_place.file.empty()};
    }
    return out;
}

TableValues table_values(const PluginPlan& plan) {
    TableValues out;
    for (const auto& resolved : plan.plugins) {
        const auto& subject = resolved.request.subject;
        // The options of the daemon show the rest of a default instance.
        for (const auto& [key, value] : values_of(resolved))
            if (key == "plugin" || !resolved.request.instance.place.file.empty())
                out[text::concat(subject.substr(0, subject.find(' ')), ".", resolved.name(), ".", key)] = value;
    }
    for (const auto& name : plan.endpoint_tables) {
        const auto& endpoint = plan.endpoints.at(name);
        out["endpoints." + name + ".url"] = {masked_url(endpoint.url)};
        if (endpoint.timeout) out["endpoints." + name + ".timeout"] = {go_duration(*endpoint.timeout)};
        if (!endpoint.ca.empty()) out["endpoints." + name + ".ca"] = {endpoint.ca};
        if (!endpoint.cert.empty()) out["endpoints." + name + ".cert"] = {endpoint.cert};
    }
    return out;
}

}  // namespace conductor::daemon
