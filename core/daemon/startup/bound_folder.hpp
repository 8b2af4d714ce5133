// Notices that the folder of an instance was replaced as a whole. systemd binds that folder into the service,
// so the daemon would go on reading the old one, with its withdrawn tokens. Any thread.
#pragma once

#include <fstream>
#include <sstream>
#include <string>

#include "core/config/packaged_chain.hpp"

namespace conductor::daemon {

class BoundFolder {
public:
    explicit BoundFolder(const std::string& config_file)
        : chain_{config::PackagedChain::of_file(config_file)}, source_{source()} {}

    /// Empty while the daemon sees the present folder.
    [[nodiscard]] std::string problem() const {
        const auto now = source();
        if (now.empty() || now == source_) return {};
        return "the folder " + chain_.configuration() +
               " was replaced, and the daemon still sees the old one; restart " + chain_.unit();
    }

private:
    /// The kernel shows where the bound folder is now, also after a rename or a deletion.
    [[nodiscard]] std::string source() const {
        std::string found;
        std::ifstream mounts{"/proc/self/mountinfo"};
        for (std::string line; !chain_.instance.empty() && std::getline(mounts, line);) {
            std::string skipped, root, target;
            std::istringstream{line} >> skipped >> skipped >> skipped >> root >> target;
            if (target + "/" == chain_.configuration()) found = root;
        }
        return found;
    }

    config::PackagedChain chain_;
    std::string source_;
};

}  // namespace conductor::daemon
