// The chains that the packages' units run on this host (docs/install.md#several-chains). Blocks on files and
// on systemd.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/config/packaged_chain.hpp"
#include "core/tools/conductorctl/host/service.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

struct LocalChain {
    explicit LocalChain(config::PackagedChain packaged, std::optional<UnitState> state = std::nullopt,
                        const config::Files& files = config::disk_files());

    /// False for the packaged templates, before an operator has edited them.
    [[nodiscard]] bool is_configured() const;
    /// That of the instance. The plain unit has that of its network, or else its own.
    [[nodiscard]] std::string name() const;
    /// In lower case, as the name of its profile.
    [[nodiscard]] std::string network() const;
    /// `raft.storage.dir`, and the member's directory in it. Both are without links.
    [[nodiscard]] std::filesystem::path storage() const;
    [[nodiscard]] std::filesystem::path data() const { return storage() / daemon.settings.raft.server_id; }

    config::PackagedChain place;
    std::optional<UnitState> unit;  ///< empty unless systemd was asked, and has answered
    config::LocalDaemon daemon;
};

/// The units that run or are enabled, with the plain unit first. Without systemd, the configured folders. None
/// if this user cannot read their directory.
[[nodiscard]] std::vector<LocalChain> local_chains();
/// The same, and the configured chains that may be started again, such as a suspended one. A mere copy of a
/// chain's folder is none.
[[nodiscard]] std::vector<LocalChain> known_chains();
/// The other known chains.
[[nodiscard]] std::vector<LocalChain> neighbours_of(const config::PackagedChain& chain);
/// Also true if another chain's files have a mistake, which may hide its network.
[[nodiscard]] bool neighbour_may_use_profile(const config::PackagedChain& chain, const std::string& network);
/// The ports, nodes and data that another known chain has too.
[[nodiscard]] std::vector<std::string> conflicts_of(const LocalChain& chain);

}  // namespace conductor::conductorctl
