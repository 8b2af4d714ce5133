// `status` for several chains: one line for each.
#pragma once

#include <string>

#include "core/tools/conductorctl/cluster/chain_runs.hpp"

namespace conductor::conductorctl {

struct Overview {
    std::string text;
    int code;  ///< that of the worst chain
};

/// The chains of the overview. None if the command line selects one chain.
[[nodiscard]] ChainRuns chains_of_overview(const Context& context);
[[nodiscard]] Overview survey_chains(const Context& context, ChainRuns& chains);

/// If `status` shows the plain unit only because nothing else was chosen: the instances that have a problem.
[[nodiscard]] std::string problems_of_instances(const Context& context);

}  // namespace conductor::conductorctl
