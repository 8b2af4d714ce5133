// Setups of three hosts for cluster tests.
#pragma once

#include "tests/integration/conductord.hpp"
#include "tests/support/sites.hpp"

namespace conductor::test {

/// Timeouts with which a stall of the machine neither deposes the leader nor loses the response of a member.
[[nodiscard]] inline std::map<std::string, std::string> patient_members() {
    return {{"OP_CONDUCTOR_RAFT_HEARTBEAT_TIMEOUT", "4s"},
            {"OP_CONDUCTOR_RAFT_LEASE_TIMEOUT", "2s"},
            {"OP_CONDUCTOR_PEERS_POLL_TIMEOUT", "5s"}};
}

[[nodiscard]] inline SitesSetup three_hosts(const std::string& name,
                                            std::map<std::string, std::string> more = {}) {
    return {conductord_program(), conductord_program().parent_path() / "simnode", name, std::move(more)};
}

/// The hosts communicate through a network that can inject faults.
[[nodiscard]] inline SitesSetup networked_hosts(const std::string& name,
                                                std::map<std::string, std::string> more = {}) {
    auto setup = three_hosts(name, std::move(more));
    setup.networked = true;
    return setup;
}

}  // namespace conductor::test
