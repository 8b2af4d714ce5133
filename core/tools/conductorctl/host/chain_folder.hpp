// What `instance create --from` takes from a folder (docs/chores.md#the-folder-of-a-member). A stale or wrong
// folder must do no harm, so each refusal comes before the first change. Blocks, and changes no file.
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
    bool from_backup{false};

    /// The chain, as it would be with these files.
    [[nodiscard]] LocalChain applied_to(const config::PackagedChain& place) const;
};

/// Reads the folder of `--from`. Throws a CommandError if it does not fit the chain.
[[nodiscard]] ChainFiles read_chain_folder(const Context& context, const LocalChain& present);

}  // namespace conductor::conductorctl
