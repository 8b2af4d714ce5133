// The chains that the packages' units run on this host (docs/install.md#several-chains). Blocks on files.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/config/packaged_chain.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

struct LocalChain {
    explicit LocalChain(config::PackagedChain packaged);

    /// False for the packaged templates, before an operator has edited them.
    [[nodiscard]] bool is_configured() const;
    /// That of the instance. The plain unit has that of its network, or else its own.
    [[nodiscard]] std::string name() const;
    /// `raft.storage.dir`, and the member's directory in it. Both are without links.
    [[nodiscard]] std::filesystem::path storage() const;
    [[nodiscard]] std::filesystem::path data() const { return storage() / daemon.settings.raft.server_id; }

    config::PackagedChain place;
    config::LocalDaemon daemon;
};

/// Whether a directory of that name in /etc/conductord can be an instance's. Some are the plain unit's.
[[nodiscard]] bool is_instance_name(const std::string& name);

/// The configured chains, with the plain unit first. None if this user cannot read their directory.
[[nodiscard]] std::vector<LocalChain> local_chains();
[[nodiscard]] std::vector<LocalChain> neighbours_of(const config::PackagedChain& chain);

}  // namespace conductor::conductorctl
