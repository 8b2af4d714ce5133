// What `instance create --from` takes from a folder (docs/chores.md#the-folder-of-a-member). A stale or wrong
// folder must do no harm, so each refusal comes before the first change. Blocks on files, and changes none.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "core/tools/conductorctl/host/local_chains.hpp"

namespace conductor::conductorctl {

struct ChainFiles {
    struct File {
        std::string text;
        bool executable{false};
    };
    std::map<std::filesystem::path, File> files;  ///< by their place on this host
    std::vector<std::string> notes;               ///< what was left out, and why

    /// The chain, as it would be with these files.
    [[nodiscard]] LocalChain applied_to(const config::PackagedChain& place) const;
};

/// Throws a CommandError if the folder does not fit the chain. `drops_old` ends a rotation.
[[nodiscard]] ChainFiles read_chain_folder(const std::filesystem::path& folder, const LocalChain& present,
                                           bool drops_old);

}  // namespace conductor::conductorctl
