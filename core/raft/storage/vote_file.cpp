#include "core/raft/storage/vote_file.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/format.hpp"
#include "core/raft/storage/little_endian.hpp"

namespace conductor::storage {

namespace {

constexpr std::size_t slot_bytes = 4096;
constexpr FileMagic vote_magic{'C', 'N', 'D', 'V', 'O', 'T', 'E', '\n'};

// Offsets in a slot. A new field goes directly before acked_end_term_at and lowers max_candidate. Earlier
// versions write zeros there, so zero must mean "not set". Any other change needs a new format_version, which
// earlier versions refuse.
constexpr std::size_t sequence_at = 16;
constexpr std::size_t term_at = 24;
constexpr std::size_t vote_term_at = 32;
constexpr std::size_t candidate_size_at = 40;
constexpr std::size_t candidate_at = 44;
constexpr std::size_t acked_end_term_at = 4068;
constexpr std::size_t acked_end_index_at = 4076;
constexpr std::size_t segment_at = 4084;
constexpr std::size_t slot_crc_at = slot_bytes - 4;
constexpr std::size_t max_candidate = acked_end_term_at - candidate_at;

using Slot = std::array<std::uint8_t, slot_bytes>;

Slot encode_slot(const consensus::HardState& state, std::uint64_t sequence, std::uint64_t segment) {
    Slot slot{};
    auto* const at = slot.data();
    put_preamble(slot, vote_magic);
    put(at + sequence_at, sequence);
    put(at + term_at, state.term.value());
    put(at + vote_term_at, state.vote_term.value());
    put(at + candidate_size_at, static_cast<std::uint32_t>(state.vote_candidate.size()));
    std::ranges::copy(state.vote_candidate, at + candidate_at);
    put(at + acked_end_term_at, state.acked_end.term.value());
    put(at + acked_end_index_at, state.acked_end.index.value());
    put(at + segment_at, segment);
    put(at + slot_crc_at, crc32c(ByteSpan{slot}.first(slot_crc_at)));
    return slot;
}

std::optional<VoteFile::Contents> decode_slot(ByteSpan slot) {
    const auto* const at = slot.data();
    if (check_preamble(slot, vote_magic) != Preamble::current) return std::nullopt;
    if (get<std::uint32_t>(at + slot_crc_at) != crc32c(slot.first(slot_crc_at))) return std::nullopt;
    const auto bytes = get<std::uint32_t>(at + candidate_size_at);
    if (bytes > max_candidate) return std::nullopt;

    VoteFile::Contents decoded;
    decoded.sequence = get<std::uint64_t>(at + sequence_at);
    decoded.state.term = Term{get<std::uint64_t>(at + term_at)};
    decoded.state.vote_term = Term{get<std::uint64_t>(at + vote_term_at)};
    decoded.state.vote_candidate = as_text(slot.subspan(candidate_at, bytes));
    decoded.state.acked_end.term = Term{get<std::uint64_t>(at + acked_end_term_at)};
    decoded.state.acked_end.index = LogIndex{get<std::uint64_t>(at + acked_end_index_at)};
    decoded.segment = get<std::uint64_t>(at + segment_at);
    return decoded;
}

}  // namespace

Result<std::optional<VoteFile::Contents>, StoreError> VoteFile::read(FileSystem& files,
                                                                     const std::string& directory) {
    const auto path = directory + "/vote";
    const auto file = files.open(path, OpenMode::read);
    if (!file) {
        if (file.error().code == ENOENT) return std::optional<Contents>{};
        return store_error(file.error());
    }
    std::array<std::uint8_t, 2 * slot_bytes> bytes{};
    std::optional<FileError> read_error;  // an unreadable slot counts as damaged
    for (std::size_t at = 0; at < bytes.size(); at += slot_bytes) {
        const auto got = read_all(**file, at, ByteSpace{bytes}.subspan(at, slot_bytes));
        if (!got) read_error = got.error();
    }

    const ByteSpan first = ByteSpan{bytes}.first(slot_bytes);
    const ByteSpan second = ByteSpan{bytes}.subspan(slot_bytes);
    for (const auto slot : {first, second})
        if (check_preamble(slot, vote_magic) == Preamble::newer) return newer_format(path);

    const auto a = decode_slot(first);
    const auto b = decode_slot(second);
    if (!a && !b && read_error) return store_error(*read_error);
    if (!a && !b)
        return data_lost(
            StoreErrc::vote_lost, path,
            "both copies of term and vote are damaged, so this member may have lost a vote that it gave");

    auto found = a && (!b || a->sequence >= b->sequence) ? *a : *b;
    if (!a || a->sequence < found.sequence) found.stale_slot = 0;
    if (!b || b->sequence < found.sequence) found.stale_slot = 1;
    return std::optional<Contents>{found};
}

Result<VoteFile, StoreError> VoteFile::open(FileSystem& files, const std::string& directory,
                                            std::optional<Contents> found) {
    const auto path = directory + "/vote";
    if (!found) {
        // Create under another name and rename, so that `vote` never exists without two valid slots.
        const auto fresh = path + ".new";
        auto created = files.open(fresh, OpenMode::create_new);
        if (!created) return store_error(created.error());
        VoteFile vote{std::move(*created), Contents{}};
        if (const auto written = vote.write({}); !written) return written.error();
        vote.file_.reset();
        if (const auto done = files.rename(fresh, path); !done) return store_error(done.error());
        if (const auto done = files.sync_directory(directory); !done) return store_error(done.error());
        found = Contents{{}, vote.sequence_, 0, std::nullopt};
    }
    auto file = files.open(path, OpenMode::update);
    if (!file) return store_error(file.error());
    VoteFile vote{std::move(*file), *found};
    // The newer slot may be only in the page cache. Flush it first, or a crash could tear both slots.
    if (const auto done = vote.file_->sync(); !done) return store_error(done.error());
    if (found->stale_slot)
        if (const auto written = vote.write_slot(*found->stale_slot); !written)
            return store_error(written.error());
    return vote;
}

Result<void, StoreError> VoteFile::write(const consensus::HardState& state) {
    if (state.vote_candidate.size() > max_candidate)
        return StoreError{StoreErrc::io, file_->path(),
                          file_->path() + ": a candidate's address of " +
                              std::to_string(state.vote_candidate.size()) + " bytes does not fit (at most " +
                              std::to_string(max_candidate) + ")"};
    state_ = state;
    ++sequence_;
    for (const auto slot : {0, 1})
        if (const auto written = write_slot(slot); !written) return store_error(written.error());
    return {};
}

Result<bool, StoreError> VoteFile::record_segment(std::uint64_t ordinal) {
    const bool first = segment_ == 0;
    segment_ = std::max(segment_, ordinal);
    if (!first || ordinal == 0) return false;
    if (const auto written = write(state_); !written) return written.error();
    return true;
}

FileResult<void> VoteFile::write_slot(int slot) {
    const auto bytes = encode_slot(state_, sequence_, segment_);
    const auto offset = static_cast<std::uint64_t>(slot) * slot_bytes;
    if (const auto written = write_all(*file_, offset, ByteSpan{bytes}); !written) return written.error();
    return file_->sync();
}

}  // namespace conductor::storage
