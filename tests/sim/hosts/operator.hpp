// An operator at a host's terminal. The real commands of conductorctl run here, in virtual time, with that
// host's configuration and from its side of the network.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/tools/cluster_view/diagnosis.hpp"
#include "world.hpp"

namespace conductor::sim::hosts {

using Words = std::vector<std::string>;

struct Outcome {
    std::optional<int> exit_code;  ///< empty if it was killed
    std::string output;
    [[nodiscard]] bool done() const { return exit_code == 0; }
};

/// `changes`: the command is killed when that many of its calls have changed something.
Outcome command(Host& at, const Words& words, std::optional<std::uint64_t> changes = {});

/// Repeats a refused command with the first flag that the refusal suggests, for as long as it suggests a new
/// one. The ledger excuses the loss of the blocks that such a refusal has named, and no other.
Outcome insist(Host& at, Words words);

/// What `conductorctl status` shows.
struct Sight {
    cluster_view::Cluster cluster;
    std::vector<cluster_view::Problem> problems;
};
/// Empty if no conductor responds.
[[nodiscard]] std::optional<Sight> status(Host& at, Words options = {});

/// The writes of `conductorctl recover`. The command itself opens real files, so it cannot run here.
void recover(Host& survivor);

}  // namespace conductor::sim::hosts
