// The measurements behind `conductor_diagnostics`. Each blocks its thread and returns a JSON object
// (docs/design/doctor.md#the-rpc-method). They only report facts; conductorctl applies the thresholds.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/conductor/peer_status/address_book.hpp"
#include "core/conductor/report/report.hpp"
#include "core/config/settings.hpp"
#include "core/lib/auth/caller_book.hpp"
#include "core/opstack/bindings/chain_facts.hpp"

namespace conductor::diagnostics {

/// What the daemon knows about its locks at one moment.
struct LockState {
    config::Resolved values;  ///< of the last reload
    tls::Policy tls;
    std::shared_ptr<const auth::CallerBook> callers;
    Instant applied{};  ///< the time of the start or of the last reload
    /// The members with a plain Raft connection, each with the reason why TLS has failed.
    std::map<std::string, std::string> plain_peers{};
    std::vector<auth::Credential> credentials{};
    std::vector<std::string> warnings{};  ///< about the files
    /// For each port that judges its callers by address, or could: why it serves public ones; empty if not.
    std::map<std::string, std::string> why_open{};
};

struct ProbeTargets {
    config::Settings settings;
    peer_status::AddressBook peers;
    opstack::ChainFacts chain;  ///< of the configured network; empty: none is configured
    /// Asks the driver for the node's chain within the limit. Any thread; it may drop the callback.
    std::function<void(Duration, std::function<void(opstack::ChainReport)>)> read_chain;
    /// Asks the core thread. Any thread; it may drop the callback.
    std::function<void(std::function<void(LockState)>)> read_locks;
    std::shared_ptr<const Live<tls::Policy>> tls;
    std::shared_ptr<const Live<std::set<std::string>>> libraries;  ///< the files of the running plugins
    std::shared_ptr<auth::CallerBook> callers;
    /// Asks the member. Any thread; it may drop the callback.
    std::function<void(std::function<void(report::Report)>)> read_report;
};

/// Contacts the other members, the node and all TLS servers at once. Takes at most 5 s.
[[nodiscard]] std::string probe_connections(const ProbeTargets& targets,
                                            const std::vector<consensus::Server>& servers);

/// Whether the node reaches this conductor, and could commit. Mostly takes 0.2 s.
[[nodiscard]] std::string probe_node(const ProbeTargets& targets);

/// Which ports are open to whom, and whom the next step would lock out. Takes at most 4 s, unless the disk
/// hangs.
[[nodiscard]] std::string probe_locks(const ProbeTargets& targets);

/// Measures the free space, and flushes five blocks of 1 MiB to a file without a name in the data directory.
[[nodiscard]] std::string probe_disk(const config::Settings& settings);

}  // namespace conductor::diagnostics
