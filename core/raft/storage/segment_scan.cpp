#include "core/raft/storage/segment_scan.hpp"

#include <algorithm>

#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/little_endian.hpp"
#include "core/raft/storage/segment_file.hpp"

namespace conductor::storage {

namespace {

struct Candidate {
    std::uint64_t offset{0};
    RecordHeader header;
};

class Scanner {
public:
    Scanner(ByteSpan bytes, const SegmentName& name, SegmentRole role)
        : bytes_{bytes}, id_{name.id}, role_{role} {
        scan_.header_good = is_segment_header(bytes, name);
        scan_.end = block_bytes;
    }

    SegmentScan run() {
        while (at_ < bytes_.size()) {
            if (accept() || skip_padding()) continue;
            if (!step_over_damage()) break;
        }
        const auto records_end = end_of_records();
        scan_.end = std::max(scan_.end, aligned(records_end, block_bytes));
        if (role_ == SegmentRole::tail && candidates_)
            for (const auto& candidate : *candidates_)
                if (candidate.offset >= records_end) scan_.leftovers.push_back(candidate.offset);
        return std::move(scan_);
    }

private:
    [[nodiscard]] std::uint64_t end_of_records() const {
        if (scan_.records.empty()) return block_bytes;
        const auto& last = scan_.records.back();
        return last.offset + record_bytes(last.header.body_bytes);
    }

    [[nodiscard]] std::optional<RecordHeader> header_at(std::uint64_t offset) const {
        if (offset + record_header_bytes > bytes_.size()) return std::nullopt;
        return decode_header(bytes_.subspan(offset, record_header_bytes), id_);
    }

    [[nodiscard]] bool follows(const RecordHeader& header) const {
        return scan_.records.empty() || header.sequence == scan_.records.back().header.sequence + 1;
    }

    [[nodiscard]] std::optional<ByteSpan> body_of(std::uint64_t offset, const RecordHeader& header) const {
        if (offset + record_bytes(header.body_bytes) > bytes_.size()) return std::nullopt;
        return bytes_.subspan(offset + record_header_bytes, header.body_bytes);
    }

    bool accept() {
        const auto header = header_at(at_);
        if (!header || !follows(*header)) return false;
        const auto body = body_of(at_, *header);
        if (!body || crc32c(*body) != header->body_crc) return false;
        take(at_, *header, *body, true);
        return true;
    }

    void take(std::uint64_t offset, const RecordHeader& header, ByteSpan body, bool good) {
        LocatedRecord record{header, offset, good, std::nullopt};
        if (header.kind == RecordKind::snapshot) record.snapshot = snapshot_of(header, body);
        if (const auto bytes = data_prefix_bytes(record); bytes > 0)
            record.data_prefix = Bytes::copy_of(body.subspan(header.data_at, bytes));
        scan_.records.push_back(std::move(record));
        at_ = offset + record_bytes(header.body_bytes);
    }

    // A batch is padded with zeros up to the next block.
    bool skip_padding() {
        const auto next = aligned(at_, block_bytes);
        if (next == at_) return false;
        const auto rest = bytes_.subspan(at_, std::min<std::uint64_t>(next, bytes_.size()) - at_);
        if (std::ranges::any_of(rest, [](auto byte) { return byte != 0; })) return false;
        at_ = next;
        return true;
    }

    // Returns false where the segment ends.
    bool step_over_damage() {
        if (!candidates_) collect_candidates();
        const Candidate* next = nullptr;
        const Candidate* witness = nullptr;  // the header with the highest durable_bytes
        for (const auto& candidate : *candidates_) {
            if (candidate.offset < at_ || !comes_later(candidate.header)) continue;
            if (next == nullptr) next = &candidate;
            if (witness == nullptr || witness->header.durable_bytes < candidate.header.durable_bytes)
                witness = &candidate;
        }
        if (next == nullptr) return false;
        const auto durable = witness->header.durable_bytes;
        // Do not compare with at_: zeroed records may have been skipped as padding.
        if (role_ == SegmentRole::tail && durable <= end_of_records()) return false;

        const auto body = body_of(next->offset, next->header);
        const auto good = body && crc32c(*body) == next->header.body_crc;
        const auto begins_batch = next->header.durable_bytes == next->offset;
        if (role_ == SegmentRole::tail && next->offset >= durable && !(good && begins_batch)) {
            // The corruption extends to the last flush. The batch after it is torn and is discarded.
            scan_.lost_up_to = witness->header.durable;
            scan_.end = durable;
            return false;
        }
        // If only the body is damaged, the entry keeps its position and is marked unreadable.
        take(next->offset, next->header, body ? *body : ByteSpan{}, good);
        return true;
    }

    [[nodiscard]] bool comes_later(const RecordHeader& header) const {
        return scan_.records.empty() || header.sequence > scan_.records.back().header.sequence;
    }

    // Finds every valid header in the rest of the segment, at any aligned offset.
    void collect_candidates() {
        candidates_.emplace();
        for (auto offset = at_; offset + record_header_bytes <= bytes_.size(); offset += record_alignment) {
            if (get<std::uint32_t>(bytes_.data() + offset) != record_magic) continue;
            if (const auto header = header_at(offset)) candidates_->push_back({offset, *header});
        }
    }

    ByteSpan bytes_;
    SegmentId id_;
    SegmentRole role_;
    std::uint64_t at_{block_bytes};
    std::optional<std::vector<Candidate>> candidates_;
    SegmentScan scan_;
};

}  // namespace

std::size_t data_prefix_bytes(const LocatedRecord& record) {
    if (record.header.kind != RecordKind::entry || !record.body_good) return 0;
    return std::min<std::size_t>(record.header.data_bytes, indexed_data_bytes);
}

SegmentScan scan_segment(ByteSpan bytes, const SegmentName& name, SegmentRole role) {
    return Scanner{bytes, name, role}.run();
}

std::optional<SnapshotBody> snapshot_of(const RecordHeader& header, ByteSpan body) {
    if (header.kind != RecordKind::snapshot || body.size() != header.body_bytes) return std::nullopt;
    // The metadata precedes the state, so the prefix checksum usually verifies it even if the state is damaged.
    const auto prefix = body.first(std::min<std::size_t>(body.size(), prefix_bytes));
    const auto proved = header.data_at <= prefix.size() && crc32c(prefix) == header.prefix_crc;
    if (!proved && crc32c(body) != header.body_crc) return std::nullopt;
    return decode_snapshot_head(body.first(header.data_at), header.position);
}

}  // namespace conductor::storage
