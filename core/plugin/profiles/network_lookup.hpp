// Looks up the profile of a network in its providers (docs/networks.md). This runs while the
// configuration is being read. Blocks.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/config/toml.hpp"
#include "core/plugin/loading/registry.hpp"
#include "core/plugin/profiles/profile_text.hpp"

namespace conductor::plugin {

/// What a plugin of `plugins.profiles` has answered (profile_plugins.hpp).
struct ProviderAnswers {
    std::string network;                 ///< the one network that it was asked for; may be empty
    std::optional<std::string> profile;  ///< empty if it does not know `network`
    std::vector<std::string> names;
};

struct NetworkProvider {
    std::string id;
    std::vector<config::TomlEntry> options;
    std::optional<ProviderAnswers> answers{};  ///< if empty, the provider is bundled and is called when needed
};
/// The bundled providers, in order of precedence: the operator's files, packaged files, built-in profiles.
[[nodiscard]] std::vector<NetworkProvider> network_providers();

/// The profile of the network, merged key by key from all providers. Fails if a provider fails, facts
/// conflict, or the name is unknown. In the last case the error suggests a similar name and explains how to add
/// a network.
[[nodiscard]] Result<ProfileContent, ErrorText> read_network(const std::string& name,
                                                             const std::vector<NetworkProvider>& providers);

/// The time limit of `list` and of `resolve`, unless the configuration sets another.
inline constexpr std::chrono::seconds profile_call_limit{2};
/// Creates the plugin, asks it for its names and for `network`, and stops it. `begins` gets the name of each
/// call before the call.
[[nodiscard]] Result<ProviderAnswers, ErrorText> ask_provider(const LoadedPlugin& loaded, OptionValues options,
                                                              const std::string& network,
                                                              std::chrono::nanoseconds limit,
                                                              const std::function<void(const char*)>& begins);

struct ProfileText {
    std::string provider;
    std::string text;
    bool configured{false};  ///< from a plugin of `plugins.profiles`
    std::string file{};      ///< empty unless it is known to come from one
};
/// The profile from each provider that knows the name, in provider order. Empty for an unknown name.
[[nodiscard]] Result<std::vector<ProfileText>, ErrorText> profile_texts(
    const std::string& name, const std::vector<NetworkProvider>& providers);

/// Every name and alias, with the first provider that has it.
using NetworkNames = std::map<std::string, std::string>;
[[nodiscard]] Result<NetworkNames, ErrorText> network_names(const std::vector<NetworkProvider>& providers);

/// Earlier texts take precedence, and the missing limits are derived. Fails if a text is invalid or two texts
/// differ in a fact. A difference in the time of a fork is only a warning. Pure.
[[nodiscard]] Result<ProfileContent, ErrorText> merge_profiles(const std::vector<ProfileText>& texts,
                                                               const std::string& name);

}  // namespace conductor::plugin
