#include "core/config/dump.hpp"

#include "core/config/raw_value.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/masked_url.hpp"

namespace conductor::config {
namespace {

json::Object instance_json(const PluginInstance& instance) {
    return json::Object{}.add("name", instance.name).add("plugin", instance.plugin).add("role", instance.role);
}

}  // namespace

std::string effective_json(const Resolved& values, const FileContents& file,
                           const std::vector<PeerRpc>& peers) {
    json::Object by_name;
    for (const auto& option : options()) {
        if (!option.alias_of.empty()) continue;
        const auto value = masked_value(option, write_value(option, values.value(option.name)));
        const auto source = source_name(values.source(option.name));
        auto entry = json::Object{}.add("value", value).add("from", source);
        if (const auto* overridden = values.overridden_profile(option.name))
            entry.add("profile", masked_value(option, write_value(option, *overridden)));
        if (const auto& basis = values.derived_from(option.name); !basis.empty())
            entry.add("derivedFrom", basis);
        by_name.add(option.name, entry);
    }
    json::Array peer_list;
    for (const auto& peer : peers)
        peer_list.add(json::Object{}
                          .add("id", peer.id)
                          .add("url", masked_url(peer.url))
                          .add("ca", peer.ca)
                          .add("token_file", peer.token_file));
    json::Array checks;
    for (const auto& check : file.health) checks.add(instance_json(check));
    json::Array endpoints;
    for (const auto& endpoint : file.endpoints)
        endpoints.add(json::Object{}.add("name", endpoint.name).add("url", masked_url(endpoint.url)));

    json::Object all;
    all.add("options", by_name).add("peers", peer_list).add("health", checks);
    json::Array observers;
    for (const auto& observer : file.observers)
        observers.add(json::Object{}.add("name", observer.name).add("plugin", observer.plugin));
    if (!file.observers.empty()) all.add("observers", observers);
    if (file.driver) all.add("driver", instance_json(*file.driver));
    if (file.transfer) all.add("transfer", instance_json(*file.transfer));
    return all.add("endpoints", endpoints).text();
}

}  // namespace conductor::config
