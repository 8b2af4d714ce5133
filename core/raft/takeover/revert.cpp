// From conductord's store to op-conductor's files.
#include <algorithm>

#include "core/raft/storage/directory.hpp"
#include "core/raft/takeover/bolt_writer.hpp"
#include "core/raft/takeover/go_store.hpp"
#include "core/raft/takeover/ownership.hpp"

namespace conductor::takeover {
namespace {

using consensus::HardState;

consensus::Position covered_by_snapshot(const consensus::StoredState& stored) {
    return stored.snapshot ? stored.snapshot->last : consensus::Position{};
}

void write_go_vote(File& file, const HardState& vote, const std::string& own_address) {
    BoltWriter writer{file};
    const auto put = [&](const char* key, const std::string& value) {
        writer.put(key, {Bytes::copy_of(value)});
    };
    put(go_name::term, bolt::big_endian(vote.term.value()));
    if (!vote.vote_candidate.empty()) {
        put(go_name::vote_candidate,
            vote.vote_candidate == HardState::itself ? own_address : vote.vote_candidate);
        put(go_name::vote_term, bolt::big_endian(vote.vote_term.value()));
    }
    writer.end_bucket(go_name::votes);
    writer.end_bucket(go_name::entries);
    writer.finish();
}

// The snapshot's own last entry is included if possible, because hashicorp/raft checks a leader's entries only
// against those in its log.
void write_go_log(File& file, storage::LogStore& store) {
    BoltWriter writer{file};
    writer.end_bucket(go_name::votes);
    const auto covered = covered_by_snapshot(store.recovered()).index;
    for (const auto& facts : store.recovered().entries) {
        const auto index = facts.position.index;
        if (index < covered) continue;
        auto entry = store.read(index);
        if (!entry && index == covered) continue;
        const auto encoded = wire::encode_entry(must(std::move(entry)));
        writer.put(bolt::big_endian(index.value()), {encoded.head, encoded.data, encoded.tail});
    }
    writer.end_bucket(go_name::entries);
    writer.finish();
}

}  // namespace

std::string why_not_revert(const consensus::StoredState& stored) {
    const auto& vote = stored.hard_state;
    const auto last = stored.entries.empty() ? covered_by_snapshot(stored) : stored.entries.back().position;
    if (vote.vote_term == HardState::held || vote.vote_term == HardState::asking)
        return "this member withholds its vote, because it may have lost data, and op-conductor would vote at "
               "once";
    if (!stored.corrupt.empty() || vote.acked_end > last)
        return "entries that this member has acknowledged are unreadable, and op-conductor would vote without "
               "them";
    if (stored.snapshot && !stored.snapshot_has_payload)
        return "the snapshot holds no block, and op-conductor can start only from a later one that does";
    return {};
}

std::uint64_t space_to_revert(storage::LogStore& store) {
    constexpr std::uint64_t other_files = 1U << 20U, entry_overhead = 160;
    const auto payload = store.snapshot_payload();
    auto total = other_files + (payload ? payload->size() : 0);
    for (const auto& facts : store.recovered().entries) {
        const auto bytes = facts.bytes + entry_overhead;
        if (facts.position.index >= covered_by_snapshot(store.recovered()).index)
            total +=
                bytes + std::min<std::uint64_t>(bytes, BoltWriter::page_bytes);  // a leaf fills whole pages
    }
    return total;
}

Result<void, StoreError> revert(FileSystem& files, storage::LogStore& store, const Reversion& reversion) {
    const auto& directory = reversion.directory;
    const auto& stored = store.recovered();
    const auto new_draft = [&] {
        return must(files.open(path_in(directory, draft_file), OpenMode::create_new));
    };
    const auto steps = [&] {
        must(keep_op_conductor_out(files, directory));  // a start of version 0.9 or earlier wrote no notice
        tidy(files, directory);
        if (stored.snapshot)
            write_go_snapshot(files, directory, {*stored.snapshot, must(store.snapshot_payload())});
        write_go_vote(*new_draft(), stored.hard_state, reversion.address);
        commit_draft(files, directory, storage::go_vote_file);
        write_go_log(*new_draft(), store);

        auto ours = reversion.own_files;
        ours.insert(ours.end(), {"identity", "index", "segments", "vote"});
        move_all(files, ours, directory, path_in(directory, storage::conversion_folder));
        commit_draft(files, directory, storage::go_log_file);
    };
    return attempt([&] { convert(files, directory, space_to_revert(store), steps); });
}

}  // namespace conductor::takeover
