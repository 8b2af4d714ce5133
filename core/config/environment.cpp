#include "core/config/environment.hpp"

#include <algorithm>

#include "core/config/raw_value.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

constexpr std::string_view variable_prefix = "OP_CONDUCTOR";  // without underscore, as in op-conductor

// For a Service NAME, Kubernetes sets NAME_PORT=tcp://…, NAME_PORT_8547_TCP[_ADDR|_PORT|_PROTO],
// NAME_SERVICE_HOST and NAME_SERVICE_PORT[_…] in every pod. Returns NAME, or "" for any other variable.
std::string linked_service(const std::string& name, const std::string& value, const Environment& environment) {
    const auto is_protocol = [](const std::string& part) {
        return part == "tcp" || part == "udp" || part == "sctp";
    };
    const auto parts = text::split(name, '_');
    std::string service;
    for (std::size_t i = 1; i < parts.size(); ++i) {
        service.append(i == 1 ? "" : "_").append(parts[i - 1]);
        if (parts[i] == "SERVICE" && environment.contains(service + "_SERVICE_HOST")) return service;
        if (parts[i] != "PORT") continue;
        if (i + 1 == parts.size() && is_protocol(value.substr(0, value.find("://")))) return service;
        if (i + 2 < parts.size() && is_protocol(text::lower(parts[i + 2]))) return service;
    }
    return {};
}

// Also true if an env file has left a byte order mark, `export ` or indentation before the name.
bool has_variable_prefix(const std::string& name) {
    const auto at = name.find(variable_prefix);
    return at == 0 || (at != std::string::npos && name[at - 1] != '_' && !text::is_letter(name[at - 1]));
}

std::string parse_error(const Option& option, const std::string& name, const std::string& text,
                        const ValueError& why) {
    const auto source = " from environment variable " + go_quote(name);
    const auto middle =
        why.kind.empty() ? source + " as value for flag " : " as " + why.kind + source + " for flag ";
    return "could not parse " + go_quote(text) + middle + std::string{option.name} + ": " + why.reason;
}

}  // namespace

Variables read_environment(const Environment& environment) {
    Variables out;
    Environment prefixed;
    for (const auto& [name, value] : environment) {
        if (!has_variable_prefix(name)) continue;
        auto service = text::lower(linked_service(name, value, environment));
        std::ranges::replace(service, '_', '-');
        if (service.empty())
            prefixed.emplace(name, value);
        else
            out.services.insert(service);
    }
    for (const auto& option : options()) {
        const auto name = variable_of(option);
        const auto found = prefixed.extract(name);
        if (!found) continue;
        auto written = check_raw_value(option, name, found.mapped(), out.malformed);
        if (written.empty() && option.type == Type::boolean) written = "false";
        if (written.empty() && option.type != Type::text && option.name != "rollupboost.ws-url") continue;
        if (auto value = parse_value(option, written))
            out.set.push_back({&option, std::move(*value), Source::variable, name});
        else
            out.problems.push_back(parse_error(option, name, written, value.error()));
    }
    for (const auto& [name, value] : prefixed) {
        constexpr std::string_view fork_variable = "OP_CONDUCTOR_OVERRIDE_";
        const auto option =
            name.starts_with(fork_variable) ? "override." + text::lower(name.substr(fork_variable.size())) : "";
        // Such a variable has never prevented a start, whatever its value.
        if (!is_fork_override(option) || !add_fork_override(out.forks, option, value).empty())
            out.unknown.push_back(name);
    }
    return out;
}

}  // namespace conductor::config
