// Setups of three hosts for cluster tests.
#pragma once

#include "tests/integration/conductord.hpp"
#include "tests/support/sites.hpp"

namespace conductor::test {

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

/// For a test about timing.
[[nodiscard]] inline SitesSetup with_product_timeouts(SitesSetup setup) {
    setup.timeouts = Timeouts::product;
    return setup;
}

}  // namespace conductor::test
