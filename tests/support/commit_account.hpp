// Records the sent and the acknowledged blocks, and compares them with a conductor's log. For integration
// tests. Blocking; one thread.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

#include "core/lib/base/result.hpp"
#include "tests/support/daemon_process.hpp"
#include "tests/support/http_client.hpp"
#include "tests/support/recorded_blocks.hpp"

namespace conductor::test {

class SimnodeProcess;

using BlocksByHash = std::map<BlockHash, Bytes>;

struct CommitAccount {
    BlocksByHash sent;
    BlocksByHash acknowledged;

    /// Commits and records the block. Returns an empty string on success, else the response or "no answer".
    std::string commit(HttpClient& client, const RecordedBlock& block);
    /// The same for a conductor that has a node. If it asks that node for the block's parent, the node has it.
    std::string commit(HttpClient& client, const RecordedBlock& block, const SimnodeProcess& node);
};

/// The engine of `node` shows the parent of `block` at its height, until the next such call.
void claim_parent(const SimnodeProcess& node, const RecordedBlock& block);

/// Whether `error` says that the member does not lead any more, or cannot show in time that it does.
[[nodiscard]] bool lost_leadership(const std::string& error);
/// Calls `request`, which asks the current leader, until it returns no error of lost leadership or `limit` has
/// passed. Returns the last error, empty on success.
[[nodiscard]] std::string ask_each_leader(const std::function<std::string()>& request,
                                          std::chrono::milliseconds limit = time_limit);

/// All blocks in the log of a stopped daemon. The error names the unreadable part.
[[nodiscard]] Result<BlocksByHash, std::string> blocks_in_log(const std::filesystem::path& store);

/// Empty if every acknowledged block is stored byte for byte and every stored block was sent. Otherwise the
/// difference.
[[nodiscard]] std::string compare(const BlocksByHash& stored, const CommitAccount& account);
[[nodiscard]] std::string compare_log(const std::filesystem::path& store, const CommitAccount& account);

}  // namespace conductor::test
