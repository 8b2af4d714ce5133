// Reads the TOML files. Option `a.b-c` is key `b-c` of table `[a]`; further tables describe plugins, their
// endpoints and the peers. The plugin host checks later whether a plugin exists and accepts its options, and
// uses the places kept here in its errors. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/config/fork_overrides.hpp"
#include "core/config/resolved.hpp"
#include "core/config/toml.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::config {

/// An instance of a plugin: `[[health]]`, `[[observers]]`, `[driver]`, `[transfer]` or `[[plugins.profiles]]`.
struct PluginInstance {
    std::string name;    ///< `[a-z0-9-]{1,63}`, unique
    std::string plugin;  ///< the id in the library's note
    std::string role{"gate"};
    std::optional<Duration> interval;
    std::optional<Duration> timeout;
    std::optional<std::string> on_unknown;
    std::optional<Duration> hold_for;
    std::optional<Duration> fault_cooldown;
    std::optional<std::uint64_t> failures_to_unhealthy;
    std::optional<std::uint64_t> successes_to_healthy;
    std::optional<std::string> sha256;
    TomlTable options;
    Place place;         ///< of the instance
    Place plugin_place;  ///< of the id
};

/// `[endpoints.NAME]`: a URL and its credentials. Plugins see only the name.
struct Endpoint {
    std::string name;
    std::string url;
    std::optional<Duration> timeout;
    std::string ca;
    std::string token_file;
    Place place;
    std::string cert{};
    std::string key{};
};

/// The RPC endpoint of another conductor.
struct PeerRpc {
    std::string id;
    std::string url;
    std::string ca;
    std::string token_file;
    friend bool operator==(const PeerRpc&, const PeerRpc&) = default;
};

struct PluginTables {
    std::vector<PluginInstance> health;
    std::vector<PluginInstance> observers;
    std::optional<PluginInstance> driver;
    std::optional<PluginInstance> transfer;
    std::vector<PluginInstance> profiles;  ///< by id; the option `plugins.profiles` says which are asked
    std::vector<Endpoint> endpoints;
};

/// A value that probably is a mistake, but with which a daemon can run.
struct Doubt {
    std::string origin;  ///< as in an Assignment; empty if the value is no option
    std::string problem;
};

struct FileContents : PluginTables {
    std::vector<Doubt> doubts;
    std::vector<std::string> replaced_endpoints;  ///< each with both places
    std::vector<Assignment> options;              ///< in the order of the files; the last one counts
    ForkOverrides forks;
    std::vector<PeerRpc> peers;
    std::vector<std::string> problems;            ///< each with file, line and column
    std::set<std::string, std::less<>> rejected;  ///< keys that were set with a wrong value or spelling
    bool incomplete{false};                       ///< a file could not be read or parsed
};

/// Adds one file to the contents of the earlier ones.
void read_file(FileContents& into, std::string_view text, const std::string& file);

}  // namespace conductor::config
