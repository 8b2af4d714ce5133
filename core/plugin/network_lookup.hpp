// Looks up the profile of a network in the bundled providers (docs/plugins.md#network-profiles). This runs
// while the configuration is being read, and only if a network is named. Blocks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/conductor/config/toml.hpp"
#include "core/plugin/profile_text.hpp"

namespace conductor::plugin {

struct NetworkProvider {
    std::string id;
    std::vector<config::TomlEntry> options;
};
/// In order of precedence: the operator's files, packaged files, built-in profiles.
[[nodiscard]] std::vector<NetworkProvider> network_providers();

/// The profile of the network, merged key by key from all providers. Fails if a provider fails, facts
/// conflict, or the name is unknown. In the last case the error suggests a similar name and explains how to add
/// a network.
[[nodiscard]] Result<ProfileContent, ErrorText> read_network(const std::string& name,
                                                             const std::vector<NetworkProvider>& providers);
/// The option defaults from read_network() with the standard providers.
[[nodiscard]] Result<config::Profile, ErrorText> network_option_defaults(const std::string& name);

struct ProfileText {
    std::string provider;
    std::string text;
};
/// The profile from each provider that knows the name, in provider order. Empty for an unknown name.
[[nodiscard]] Result<std::vector<ProfileText>, ErrorText> profile_texts(
    const std::string& name, const std::vector<NetworkProvider>& providers);

/// The facts of the network, such as `chain_id` and `forks.canyon`. Empty for an unknown name. Fails if a
/// provider fails or a profile is invalid.
[[nodiscard]] Result<config::Profile, ErrorText> network_facts(const std::string& name,
                                                               const std::vector<NetworkProvider>& providers);

/// Every name and alias, with the first provider that has it.
using NetworkNames = std::map<std::string, std::string>;
[[nodiscard]] Result<NetworkNames, ErrorText> network_names(const std::vector<NetworkProvider>& providers);

/// Earlier texts take precedence. Fails if a text is invalid or two texts differ in a fact. Pure.
[[nodiscard]] Result<ProfileContent, ErrorText> merge_profiles(const std::vector<ProfileText>& texts,
                                                               const std::string& name);

}  // namespace conductor::plugin
