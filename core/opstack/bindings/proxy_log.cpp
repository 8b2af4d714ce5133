#include "core/opstack/bindings/proxy_log.hpp"

#include <algorithm>

#include "core/lib/runtime/logging.hpp"

namespace conductor::opstack {

void log_namespaces(const std::vector<std::string>& methods) {
    for (const std::string space : {"conductor", "eth", "miner", "optimism", "admin"}) {
        const auto serves = [&](const std::string& name) { return name.starts_with(space + "_"); };
        if (std::ranges::any_of(methods, serves))
            logging::info("registered API", {{"route", ""}, {"namespace", space}});
    }
}

// Batchers call this method constantly, so only a lost call is a warning.
void log_proxied_call(const rpc::CallRecord& record, LogAllowance& warnings) {
    if (record.method != "miner_setMaxDASize") return;
    if (!record.error_code) {
        logging::debug("successfully proxied miner_setMaxDASize call");
    } else if (record.call_lost) {
        warnings.warn("proxy miner_setMaxDASize call failed", {{"err", record.error}});
    } else {
        logging::debug("proxy miner_setMaxDASize call returned an RPC error", {{"err", record.error}});
    }
}

}  // namespace conductor::opstack
