#include "core/raft/storage/batch.hpp"

#include <algorithm>

#include "core/lib/base/check.hpp"
#include "core/raft/storage/crc32c.hpp"

namespace conductor::storage {

namespace {

constexpr std::array<std::uint8_t, record_alignment> padding_zeros{};

struct Checksums {
    std::uint32_t prefix{0};
    std::uint32_t body{0};
};

// One pass computes both: the prefix checksum is the running value after prefix_bytes.
Checksums checksums_of(const std::vector<ByteSpan>& body) {
    Checksums sums;
    std::size_t done = 0;
    for (const auto piece : body) {
        const auto front = std::min(piece.size(), prefix_bytes - std::min(done, prefix_bytes));
        sums.body = crc32c(piece.first(front), sums.body);
        if (front > 0) sums.prefix = sums.body;
        sums.body = crc32c(piece.subspan(front), sums.body);
        done += piece.size();
    }
    return sums;
}

std::uint16_t checked_u16(std::size_t bytes) {
    CONDUCTOR_CHECK(bytes <= UINT16_MAX);
    return static_cast<std::uint16_t>(bytes);
}

}  // namespace

Draft draft_entry(const wire::EncodedEntry& entry) {
    RecordHeader header;
    header.kind = RecordKind::entry;
    header.position = entry.facts.position;
    header.type = entry.facts.type;
    header.data_at = checked_u16(entry.head.size());
    header.data_bytes = static_cast<std::uint32_t>(entry.data.size());
    return {header, {entry.head.span(), entry.data.span(), entry.tail.span()}, std::nullopt, entry.data.span()};
}

Draft draft_snapshot(const consensus::SnapshotMark& mark, bool discard_log, ByteSpan head, ByteSpan payload) {
    RecordHeader header;
    header.kind = RecordKind::snapshot;
    header.position = mark.last;
    header.data_at = checked_u16(head.size());
    header.data_bytes = static_cast<std::uint32_t>(payload.size());
    return {header, {head, payload}, SnapshotBody{mark, discard_log}};
}

Draft draft_truncation(LogIndex from) {
    Draft draft;
    draft.header.kind = RecordKind::truncation;
    draft.header.position.index = from;
    return draft;
}

Draft draft_seal() {
    Draft draft;
    draft.header.kind = RecordKind::seal;
    return draft;
}

std::uint64_t body_bytes(const Draft& draft) {
    std::uint64_t bytes = 0;
    for (const auto piece : draft.body) bytes += piece.size();
    return bytes;
}

LocatedRecord Batch::add(const Draft& draft, const LogView& log) {
    const auto body = body_bytes(draft);
    CONDUCTOR_CHECK(body <= max_body_bytes);
    const auto sums = checksums_of(draft.body);

    auto header = draft.header;
    header.segment = segment_;
    header.sequence = log.next_sequence();
    header.previous = log.last_known();
    header.durable = durable_;
    header.durable_bytes = start_;
    header.body_bytes = static_cast<std::uint32_t>(body);
    header.prefix_crc = sums.prefix;
    header.body_crc = sums.body;

    LocatedRecord record{header, start_ + bytes_, true, draft.snapshot};
    // A copy, because a slice would keep the whole payload in memory.
    if (const auto bytes = data_prefix_bytes(record); bytes > 0)
        record.data_prefix = Bytes::copy_of(draft.data.first(bytes));
    pieces_.emplace_back(headers_.emplace_back(encode(header)));
    for (const auto piece : draft.body)
        if (!piece.empty()) pieces_.push_back(piece);
    const auto padding = aligned(body, record_alignment) - body;
    if (padding > 0) pieces_.push_back(ByteSpan{padding_zeros}.first(padding));
    bytes_ += record_bytes(body);
    return record;
}

}  // namespace conductor::storage
