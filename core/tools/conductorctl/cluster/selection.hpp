// Decides which chain a command line means (docs/conductorctl.md#finding-the-cluster). A host may run many
// chains, and a shell may still have the variables of another one.
#pragma once

#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

/// Removes the variables that a flag overrules, and completes the local daemon's files from those that are
/// named.
void select_chain(Context& context);

/// Chooses a network of the cluster file, as `--network` does.
void select_network(Context& context, const std::string& network);

/// Chooses a chain of this host, and no cluster file.
void select_local_chain(Context& context, const config::PackagedChain& chain);

/// Whether an option or its variable names a chain or a cluster file.
[[nodiscard]] bool selects_chain(const Context& context);

/// The path of the cluster file; empty if none is in use.
[[nodiscard]] std::string cluster_file_path(const Context& context);

}  // namespace conductor::conductorctl
