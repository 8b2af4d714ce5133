#include "core/daemon/startup/storage_remedy.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>

namespace conductor::daemon {

namespace {

/// Of the nearest directory that exists; empty if unknown. A device number would not identify a subvolume of
/// btrfs.
std::string mount_id(const std::filesystem::path& directory) {
    std::error_code ignored;
    auto path = std::filesystem::absolute(directory, ignored);
    while (path.has_relative_path() && !std::filesystem::exists(path, ignored)) path = path.parent_path();
    const int descriptor = ::open(path.c_str(), O_PATH | O_CLOEXEC);
    if (descriptor < 0) return {};
    std::ifstream info{"/proc/self/fdinfo/" + std::to_string(descriptor)};
    std::string id;
    for (std::string word; info >> word;)
        if (word == "mnt_id:") info >> id;
    ::close(descriptor);
    return id;
}

}  // namespace

std::optional<std::string> read_only_volume_advice(const std::filesystem::path& directory) {
    const auto prefix = mount_id(directory) + " ";
    std::ifstream mounts{"/proc/self/mountinfo"};
    for (std::string line; std::getline(mounts, line);) {
        if (!line.starts_with(prefix)) continue;
        // The last field has the options of the file system. Newer ext4 stays `rw` after an error.
        const auto options = "," + line.substr(line.rfind(' ') + 1) + ",";
        if (options.starts_with(",ro,") || options.find(",emergency_ro,") != std::string::npos)
            return "the volume of " + directory.string() +
                   " is read-only, as after an I/O error: check the disk with dmesg, repair the file system, "
                   "and mount the volume again";
    }
    return std::nullopt;
}

}  // namespace conductor::daemon
