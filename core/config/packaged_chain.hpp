// Where the packages keep a chain: in the plain unit, or in an instance of conductord@.service
// (docs/install.md#several-chains). Pure.
#pragma once

#include <filesystem>
#include <string>

namespace conductor::config {

inline constexpr const char* packaged_storage = "/var/lib/conductord";
inline constexpr const char* packaged_configuration = "/etc/conductord/";
inline constexpr const char* packaged_profiles = "/etc/conductord/networks.d";
/// Begins the name of an instance's own user and group. That user's home is the instance's storage.
inline constexpr const char* instance_user_prefix = "conductord-";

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
