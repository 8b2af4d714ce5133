// What a driver reports of its node (sdk/include/conductor/node_traits.h). control/protections.hpp derives the
// rules from it. Pure.
#pragma once

#include <string>

namespace conductor::peer_status {

struct NodeTraits {
    std::string name{};
    bool refusal_harms{false};     ///< it publishes a block whose commit was refused, or keeps offering it
    bool polling_disturbs{false};  ///< the question whether it sequences can delay its work
    bool override_futile{false};   ///< it needs a commit for each block, also under an override
    bool recognised{true};         ///< false: all this is the driver's guess
    void fields(auto& f) {
        f("name", name)("recognised", recognised)("refusedCommitHarms", refusal_harms);
        f("pollingDisturbs", polling_disturbs)("overrideMakesNoBlock", override_futile);
    }
    friend bool operator==(const NodeTraits&, const NodeTraits&) = default;
};

}  // namespace conductor::peer_status
