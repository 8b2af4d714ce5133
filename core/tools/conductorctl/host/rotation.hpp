// The rounds in which `instance create --from` rotates tokens and the CA
// (docs/chores.md#rotate-tokens-or-the-ca). A member that is a round ahead of the others would lock them out.
// Blocks, and changes no file.
#pragma once

#include "core/tools/conductorctl/host/chain_folder.hpp"

namespace conductor::conductorctl {

/// Reduces the credentials in `planned` to the next round. Throws a CommandError for a stale or foreign folder.
void keep_rounds(const Context& context, ChainFiles& planned, const LocalChain& chain);

}  // namespace conductor::conductorctl
