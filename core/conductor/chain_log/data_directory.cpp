#include "core/conductor/chain_log/data_directory.hpp"

#include "core/raft/consensus/sole_survivor.hpp"
#include "core/raft/storage/identity_file.hpp"

namespace conductor::chain_log {

Result<DataDirectory, ErrorText> DataDirectory::open(storage::FileSystem& files,
                                                     const storage::StoreOptions& options) {
    if (const auto vote = files.open(options.directory + "/vote", storage::OpenMode::read); !vote)
        return ErrorText{"no conductord data directory (<raft.storage.dir>/<raft.server.id>): " +
                         to_string(vote.error())};
    auto store = storage::LogStore::open(files, options);
    if (!store) return ErrorText{store.error().text};
    DataDirectory directory{std::move(*store), files, options.directory};
    if (const auto read = directory.read_contents(); !read) return ErrorText{read.error().text};
    return directory;
}

Result<void, storage::StoreError> DataDirectory::read_contents() {
    const auto& stored = store_->recovered();
    Result<void, storage::StoreError> outcome;
    const auto readable = [&](const auto& read) {
        if (read) return true;
        if (read.error().code != storage::StoreErrc::corrupt_record) outcome = read.error();
        contents_.damage = read.error().text;
        contents_.unreadable = true;
        return false;
    };

    HeadState state;
    if (stored.snapshot) {
        contents_.configuration = stored.snapshot->configuration;
        contents_.last = stored.snapshot->last;
        if (const auto bytes = store_->snapshot_payload(); readable(bytes))
            if (const auto restored = state.restore(contents_.last.index, *bytes); !restored)
                contents_.unknown_layout = "the stored snapshot does not decode: " + restored.error().text;
    }
    auto without_resets = state.head();
    const auto covered = contents_.last.index;
    for (const auto& entry : stored.entries) {
        if (entry.position.index <= covered) continue;
        contents_.last = entry.position;
        if (entry.configuration) contents_.configuration = *entry.configuration;
        const auto read = store_->read(entry.position.index);
        // Every member skips a command that does not decode.
        if (!readable(read) || entry.type != consensus::EntryType::command) continue;
        (void)state.apply(entry.position.index, read->data);
        if (!payload::is_reset_entry(read->data.span())) (void)without_resets.apply(read->data);
    }
    contents_.head = state.head_position();
    contents_.depends_on_reset = without_resets.snapshot() != state.snapshot();

    const auto& hard = stored.hard_state;
    contents_.term = hard.term;
    const bool catching_up = hard.vote_term == consensus::HardState::held || hard.acked_end > contents_.last;
    if (catching_up && contents_.damage.empty())
        contents_.damage = "this member was still fetching the leader's log and may lack blocks";
    return outcome;
}

Result<consensus::Identity, ErrorText> DataDirectory::identity_of(const ServerId& id) const {
    const auto stored = storage::read_identity(*files_, path_, id);
    if (!stored) return ErrorText{stored.error().text};
    return stored->value_or(consensus::Identity{id});
}

Result<void, ErrorText> DataDirectory::make_sole_voter(const ServerId& id, const std::string& address) {
    const auto identity = identity_of(id);
    if (!identity) return identity.error();
    const auto random = (std::uint64_t{files_->entropy()} << 32U) | files_->entropy();
    const auto planned = consensus::plan_sole_survivor(
        {*identity, store_->recovered().hard_state, contents_.last, contents_.configuration}, address, random);
    if (!planned) return planned.error();

    if (const auto written = storage::write_identity(*files_, path_, planned->identity); !written)
        return ErrorText{written.error().text};
    storage::StoreWrite append;
    append.hard_state = planned->hard_state;
    append.entries.push_back(wire::encode_entry(planned->entry));
    storage::StoreWrite release;
    release.hard_state = planned->released;
    for (const auto* write : {&append, &release})
        if (const auto written = store_->write({write, 1}); !written) return ErrorText{written.error().text};
    if (const auto sealed = store_->idle(); !sealed) return ErrorText{sealed.error().text};

    contents_.configuration = *planned->entry.configuration;
    contents_.term = planned->hard_state.term;
    contents_.last = planned->entry.position;
    return {};
}

}  // namespace conductor::chain_log
