#include "plugins/driver-op-node/node_program.hpp"

#include "plugins/driver-op-node/admin_driver.hpp"

namespace admin {

Program program_of(const conductor::Answer& self, Program last) {
    if (!self.ok()) {
        // A proxy or a busy node may refuse one call, and that must not end a protection.
        const bool refuses = self.status == CONDUCTOR_REMOTE_ERROR &&
                             (last == Program::silent || self.code() == method_not_found);
        return refuses ? Program::unrecognised : last;
    }
    if (self.kind("/userAgent") != CONDUCTOR_JSON_STRING) return Program::unrecognised;
    const auto agent = self.string("/userAgent");
    const auto name = agent.substr(0, agent.find('/'));
    if (name == "base") return Program::base;
    if (name == "kona") return Program::kona;
    // op-node looks the name up among its peers, and so finds none for itself.
    return name.empty() || name == "optimism" ? Program::op_node : Program::unrecognised;
}

conductor::NodeTraits traits_of(Program program) {
    if (program == Program::base)
        return {"base-consensus", CONDUCTOR_REFUSED_COMMIT_HARMS | CONDUCTOR_POLLING_DISTURBS |
                                      CONDUCTOR_OVERRIDE_MAKES_NO_BLOCK};
    if (program == Program::kona) return {"kona-node", CONDUCTOR_REFUSED_COMMIT_HARMS};
    if (program == Program::op_node) return {"op-node", 0};
    return {"op-node", CONDUCTOR_NODE_UNRECOGNISED};
}

}  // namespace admin
