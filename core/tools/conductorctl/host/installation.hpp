// Installs the files of `instance create --from`. It needs root, and blocks.
#pragma once

#include <string>

#include "core/plugin/process/account.hpp"
#include "core/tools/conductorctl/host/chain_folder.hpp"

namespace conductor::conductorctl {

/// Checks a staged copy, because a running daemon loads its credentials by itself. Throws unless the service
/// would start with these files, and then has changed nothing.
void check_staged(const Context& context, const config::PackagedChain& chain, const ChainFiles& planned,
                  const plugin::Account& user);

/// Writes what differs, and reloads a running service. `prepared`: the command has already changed something
/// else. Returns `unchanged`, `reloaded`, `needs restart` or `ready to start`, and may add notes.
[[nodiscard]] std::string install_files(const Context& context, const config::PackagedChain& chain,
                                        ChainFiles& planned, const plugin::Account& user, bool prepared);

}  // namespace conductor::conductorctl
