// What the packaged systemd unit demands of the data directory. Every message that leads an operator to another
// directory uses this text. Pure.
#pragma once

#include <string>

namespace conductor::config {

inline constexpr const char* packaged_storage = "/var/lib/conductord";

/// Two clauses in lower case, without a full stop.
[[nodiscard]] inline std::string sandbox_advice(const std::string& directory) {
    return "the daemon's user must own " + directory + ", and outside " + packaged_storage +
           " the systemd unit needs ReadWritePaths=" + directory +
           " (systemctl edit conductord; see install.md#another-volume)";
}

}  // namespace conductor::config
