// Where the packages keep a chain: in the plain unit, or in an instance of conductord@.service
// (docs/install.md#several-chains). Pure.
#pragma once

#include <algorithm>
#include <filesystem>
#include <string>

#include "core/lib/base/text.hpp"

namespace conductor::config {

inline constexpr const char* packaged_storage = "/var/lib/conductord";
inline constexpr const char* packaged_configuration = "/etc/conductord/";
inline constexpr const char* packaged_profiles = "/etc/conductord/networks.d";
/// Begins the name of an instance's own user and group. That user's home is the instance's storage.
inline constexpr const char* instance_user_prefix = "conductord-";

/// Whether a directory of that name in /etc/conductord can be an instance's. Some are the plain unit's.
[[nodiscard]] inline bool is_instance_name(const std::string& name) {
    constexpr std::size_t longest = 200;  // a unit's name has at most 255 characters
    const auto is_plain = [](char c) { return text::is_letter(c) || text::is_digit(c); };
    const auto is_allowed = [&](char c) { return is_plain(c) || c == '-' || c == '_' || c == '.'; };
    return !name.empty() && name.size() <= longest && is_plain(name.front()) &&
           std::ranges::all_of(name, is_allowed) && name != "security" && !name.ends_with(".d") &&
           !name.starts_with("conductord.");
}

/// With this variable the daemon only checks its configuration. Unlike a flag, it passes through any script in
/// `ExecStart=`. The daemon then prints a line with the variable's value, its exit code, `main` or `child` for
/// its place in the service, and `raft.storage.dir`.
inline constexpr const char* service_check_variable = "CONDUCTORD_CHECK";

struct PackagedChain {
    std::string instance{};  ///< empty for the plain unit

    /// The chain that owns this environment file or TOML file. The plain unit for a file in any other place.
    [[nodiscard]] static PackagedChain of_file(const std::string& path) {
        std::error_code ignored;
        const auto directory = std::filesystem::absolute(path, ignored).lexically_normal().parent_path();
        if (directory.parent_path() / "" != packaged_configuration) return {};
        return {directory.filename().string()};
    }

    [[nodiscard]] std::string unit() const {
        return instance.empty() ? "conductord" : "conductord@" + instance;
    }
    /// With a last slash.
    [[nodiscard]] std::string configuration() const {
        return packaged_configuration + (instance.empty() ? "" : instance + "/");
    }
    [[nodiscard]] std::string env_file() const { return configuration() + "conductord.env"; }
    [[nodiscard]] std::string storage() const {
        return packaged_storage + (instance.empty() ? "" : "/" + instance);
    }
};

}  // namespace conductor::config
