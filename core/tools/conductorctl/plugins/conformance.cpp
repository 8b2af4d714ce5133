#include "core/tools/conductorctl/plugins/conformance.hpp"

#include <algorithm>
#include <conductor/testing/rules.hpp>

namespace conductor::conductorctl {
namespace {

/// Checks the given options as the daemon does, and adds the defaults. The suite itself deals with required
/// options that are missing.
Result<plugin::OptionValues, std::vector<std::string>> checked(plugin::Descriptor descriptor,
                                                               const std::vector<config::TomlEntry>& given) {
    std::vector<std::string> endpoints{"node", "execution"};
    for (auto& spec : descriptor.options) {
        spec.required = false;
        if (spec.type == plugin::OptionType::endpoint && spec.fallback) endpoints.push_back(*spec.fallback);
    }
    for (const auto& option : given) {  // every endpoint that is named counts as defined
        const auto* list = option.node.as<config::TomlArray>();
        for (const auto& value : list != nullptr ? *list : config::TomlArray{option.node})
            if (const auto* name = value.as<std::string>()) endpoints.push_back(*name);
    }
    return plugin::check_options("plugin", {}, descriptor, given, endpoints);
}

}  // namespace

void run_conformance_suite(const plugin::Library& library, const plugin::Descriptor& descriptor,
                           const std::vector<config::TomlEntry>& given, const RuleListener& report) {
    constexpr const char* taken = "its options are taken";
    report.begins(taken);
    const auto options = checked(descriptor, given);
    std::string problems;
    for (const auto& problem : options.error()) problems += (problems.empty() ? "" : ", ") + problem;
    report.ended({taken, problems, {}});
    if (!options) return;

    const testing::Library mapped{library.copy->path(), *library.entry};
    const auto all = mapped.plugins();
    const auto plugin = std::ranges::find(
        all, descriptor.id, [](const conductor_descriptor* declared) { return std::string{declared->id}; });
    if (plugin == all.end()) return;  // it had that id when it was mapped
    const auto give = [&options](const std::string&, testing::Host& host) {
        for (const auto& [key, values] : options->values)
            for (const auto& value : values) host.option(key, value);
    };
    testing::conform({mapped, **plugin, give}, report.begins,
                     [&](const std::string& rule, const testing::Seen& seen) {
                         auto problem = seen.problem;
                         if (rule == testing::can_be_made && !problem.empty())
                             problem += "; set other options with --set key=value";
                         report.ended({rule, problem, seen.note});
                     });
}

}  // namespace conductor::conductorctl
