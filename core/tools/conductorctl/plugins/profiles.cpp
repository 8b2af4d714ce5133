// `profile list`, `show` and `diff`: the networks that the profile plugins know.
#include <map>
#include <ostream>
#include <set>

#include "core/config/options.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/profiles/profile_plugins.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

using Facts = std::map<std::string, std::string>;  // `facts.chain_id` → text

/// The providers of this host's daemon, asked for `network`.
std::vector<plugin::NetworkProvider> providers_of(const Context& context, const std::string& network) {
    const auto settings = context.local_daemon().settings;
    plugin::NetworkProviders providers;
    const auto problems =
        providers.choose(registry_of(context), settings.values, settings.plugins, network, false);
    if (!problems.empty()) throw CommandError{text::join(problems, "; ")};
    return providers.all();
}

/// The merged profile of all providers.
Facts facts_of(const Context& context, const std::string& name) {
    // The same checks as at the daemon's start: contradictions, invalid values and misspelt names.
    const auto profile = plugin::read_network(name, providers_of(context, name));
    if (!profile) throw CommandError{"network " + go_quote(name) + ": " + profile.error().text};
    Facts out;
    for (const auto& [fact, value] : profile->facts) out["facts." + fact] = value;
    for (const auto& [option, value] : profile->policy) out["policy." + option] = value;
    return out;
}

/// The program's own defaults, named as a profile names them.
Facts defaults() {
    Facts out;
    for (const auto& option : config::options())
        out.emplace("policy." + std::string{option.name},
                    option.need == config::Need::required ? "" : std::string{option.default_value});
    return out;
}

}  // namespace

int profile_list(const Context& context) {
    const auto names = value_or_fail(plugin::network_names(providers_of(context, {})));
    Table table{{"network", "provider"}};
    for (const auto& [name, provider] : names) table.add({name, provider});
    context.out << table.in(context.format);
    return exit_ok;
}

int profile_show(const Context& context) {
    const auto facts = facts_of(context, context.value("NETWORK"));
    if (context.json()) {
        json::Object object;
        for (const auto& [key, value] : facts) object.add(key, value);
        context.out << object.text() << '\n';
        return exit_ok;
    }
    Table table{{"key", "value"}};
    for (const auto& [key, value] : facts) table.add({key, value});
    context.out << table.text();
    return exit_ok;
}

int profile_diff(const Context& context) {
    const auto network = context.value("NETWORK");
    const auto other = context.value("OTHER");
    const auto left = facts_of(context, network);
    const bool with_defaults = other.empty();
    const auto right = with_defaults ? defaults() : facts_of(context, other);

    std::set<std::string> keys;
    for (const auto& [key, value] : left)
        if (!with_defaults || key.starts_with("policy.")) keys.insert(key);
    if (!with_defaults)
        for (const auto& [key, value] : right) keys.insert(key);
    const auto at = [](const Facts& facts, const std::string& key) {
        const auto found = facts.find(key);
        return found == facts.end() ? std::string{} : found->second;
    };
    Table table{{"key", network, with_defaults ? "default" : other}};
    for (const auto& key : keys)
        if (at(left, key) != at(right, key)) table.add({key, at(left, key), at(right, key)});
    context.out << table.in(context.format);
    return exit_ok;
}

}  // namespace conductor::conductorctl
