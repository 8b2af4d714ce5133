#include "tests/support/commit_account.hpp"

#include <sstream>

#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "tests/support/simnode_process.hpp"

namespace conductor::test {

void claim_parent(const SimnodeProcess& node, const RecordedBlock& block) {
    std::ostringstream number, claim;
    number << "\"0x" << std::hex << block.envelope.number.value() - 1 << '"';
    claim << '[' << number.str() << R"(,{"number":)" << number.str() << R"(,"hash":")"
          << to_hex(block.envelope.parent) << R"(","parentHash":")" << to_hex(BlockHash{})
          << R"(","timestamp":"0x1"}])";
    (void)node.sim("sim_claimBlock", claim.str());
}

std::string CommitAccount::commit(HttpClient& client, const RecordedBlock& block) {
    sent.emplace(block.envelope.hash, block.envelope.ssz);
    const auto answer = client.post(block.path(), block.content_type(), block.body);
    if (!answer) return "no answer";
    const bool good =
        answer->status == 200 && (!block.json || answer->body.find("\"result\":null") != std::string::npos);
    if (!good) return answer->body;
    acknowledged.emplace(block.envelope.hash, block.envelope.ssz);
    return {};
}

std::string CommitAccount::commit(HttpClient& client, const RecordedBlock& block, const SimnodeProcess& node) {
    auto error = commit(client, block);
    if (error.find("lacks the parent") == std::string::npos) return error;
    claim_parent(node, block);
    error = commit(client, block);
    (void)node.sim("sim_claimBlock", R"(["",""])");
    return error;
}

bool lost_leadership(const std::string& error) {
    for (const auto* text : {"is not the leader", "leadership lost", "leadership transfer in progress",
                             "the store has stalled", "leader check failed", "timed out"})
        if (error.find(text) != std::string::npos) return true;
    return false;
}

std::string ask_each_leader(const std::function<std::string()>& request, std::chrono::milliseconds limit) {
    std::string error;
    (void)eventually(limit, [&] {
        error = request();
        return !lost_leadership(error);
    });
    return error;
}

Result<BlocksByHash, std::string> blocks_in_log(const std::filesystem::path& directory) {
    storage::PosixFiles files;
    storage::StoreOptions options;
    options.directory = directory.string();
    auto store = storage::LogStore::open(files, options);
    if (!store) return "the log does not open: " + store.error().text;
    if (!(*store)->recovered().corrupt.empty()) return std::string{"the log has damaged entries"};

    BlocksByHash stored;
    for (const auto& facts : (*store)->recovered().entries) {
        if (facts.type != consensus::EntryType::command) continue;
        auto entry = (*store)->read(facts.position.index);
        if (!entry) return "an entry cannot be read: " + entry.error().text;
        const auto envelope = payload::envelope_from_ssz(entry->data);
        if (!envelope) return "an entry does not decode: " + envelope.error().precise;
        stored.emplace(envelope->hash, entry->data);
    }
    return stored;
}

std::string compare(const BlocksByHash& stored, const CommitAccount& account) {
    for (const auto& [hash, ssz] : account.acknowledged) {
        const auto found = stored.find(hash);
        if (found == stored.end()) return "acknowledged, but not in the log: " + to_hex(hash);
        if (!(found->second == ssz)) return "stored with other bytes: " + to_hex(hash);
    }
    for (const auto& [hash, ssz] : stored)
        if (!account.sent.contains(hash)) return "in the log, but never sent: " + to_hex(hash);
    return {};
}

std::string compare_log(const std::filesystem::path& store, const CommitAccount& account) {
    const auto stored = blocks_in_log(store);
    return stored ? compare(*stored, account) : stored.error();
}

}  // namespace conductor::test
