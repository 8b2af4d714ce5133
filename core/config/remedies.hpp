// The parts of a remedy that differ between the packaged systemd unit and a container. They describe the place
// where the calling process runs. Any thread.
#pragma once

#include <grp.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

#include "core/config/packaged_chain.hpp"

namespace conductor::config {

/// The image and podman set the first variable. A file such as /.dockerenv would mislead in a container that
/// runs systemd, whose services inherit neither variable.
[[nodiscard]] inline bool in_container() {
    return std::getenv("container") != nullptr || std::getenv("KUBERNETES_SERVICE_HOST") != nullptr;
}

/// How the daemon gets to write to a data directory. In lower case, without a full stop.
[[nodiscard]] inline std::string storage_advice(const std::string& directory) {
    if (!in_container())
        return "the daemon's user must own " + directory + ", and outside " + packaged_storage +
               " the systemd unit needs ReadWritePaths=" + directory +
               " (systemctl edit conductord; see install.md#another-volume)";
    const auto user = std::to_string(::geteuid()), group = std::to_string(::getegid());
    return directory + " must be on a volume to which uid " + user + " can write: run chown -R " + user + ":" +
           group + " on the volume (behind podman unshare for rootless Podman), or set fsGroup: " + group +
           " in Kubernetes (see container.md#volume)";
}

/// Follows the error about a file of the configuration that this user may not read. Such a file is never
/// skipped, because it may hold `auth.mode`. With `reads_directory`, this user may read
/// `packaged_configuration`, so it has the group already.
[[nodiscard]] inline std::string configuration_advice(const std::string& path, bool reads_directory) {
    if (in_container() || !path.starts_with(packaged_configuration)) return {};
    const auto* own = ::getgrgid(::getegid());
    const std::string group = own != nullptr && std::string_view{own->gr_name}.starts_with(instance_user_prefix)
                                  ? own->gr_name
                                  : "conductord";
    // The group of the plain unit would let that chain read the instance's keys.
    const auto below = path.substr(std::string_view{packaged_configuration}.size());
    const auto folder = below.substr(0, below.find('/'));
    if (reads_directory && group == "conductord" && folder != below && is_instance_name(folder))
        return "; give the instance its user and its files: conductorctl instance create " + folder;
    if (reads_directory)
        return "; the group " + group + " must be able to read it: chgrp -R " + group + " " + path +
               " && chmod -R g+rX " + path;
    return "; a user other than root needs the group conductord: usermod -aG conductord USER";
}

struct Remedies {
    std::string sudo;                 ///< the prefix of a command that reads the daemon's files
    std::string beside_daemon;        ///< where to run such a command
    std::string as_root;              ///< how to run a command that writes the configuration
    std::string start, stop, reload;  ///< a command, or a step in brackets
    std::string read_log;
};

[[nodiscard]] inline Remedies remedies(const PackagedChain& chain = {}) {
    if (in_container())
        return {.sudo = "",
                .beside_daemon = "in a container with the member's variables and volumes",
                .as_root = "as root (--user 0) on a writable volume",
                .start = "(start the member's container)",
                .stop = "(stop the member's container)",
                .reload = "kill -HUP 1",
                .read_log = "docker logs, or kubectl logs"};
    return {.sudo = "sudo ",
            .beside_daemon = "with sudo on the member's host",
            .as_root = "with sudo",
            .start = "sudo systemctl start " + chain.unit(),
            .stop = "sudo systemctl stop " + chain.unit(),
            .reload = "sudo systemctl reload " + chain.unit(),
            .read_log = "journalctl -u " + chain.unit()};
}

}  // namespace conductor::config
