#include "core/raft/takeover/bolt_writer.hpp"

#include <array>

namespace conductor::takeover {
namespace {

constexpr std::size_t most_children = 128;

}  // namespace

std::size_t BoltWriter::Item::value_bytes() const {
    std::size_t bytes = 0;
    for (const auto& piece : value) bytes += piece.size();
    return bytes;
}

BoltWriter::Item BoltWriter::write_page(bolt::PageKind kind, std::span<const Item> items) {
    static constexpr std::array<std::uint8_t, page_bytes> padding{};
    bolt::PageHeader header{next_page_, kind, static_cast<std::uint16_t>(items.size())};
    std::string elements;
    std::vector<ByteSpan> pieces(2);
    auto end = items.size() * bolt::element_bytes;
    for (const auto& item : items) {
        const auto key_at = static_cast<std::uint32_t>(end - elements.size());
        const auto key_bytes = static_cast<std::uint32_t>(item.key.size());
        const auto value_bytes = static_cast<std::uint32_t>(item.value_bytes());
        if (kind == bolt::PageKind::branch)
            elements += as_text(bytes_of(bolt::BranchElement{key_at, key_bytes, item.child}));
        else
            elements +=
                as_text(bytes_of(bolt::LeafElement{item.child != 0 ? 1U : 0U, key_at, key_bytes, value_bytes}));
        pieces.push_back(byte_view(item.key));
        for (const auto& piece : item.value) pieces.push_back(piece.span());
        end += key_bytes + value_bytes;
    }
    end += sizeof header;
    const auto pages = (end + page_bytes - 1) / page_bytes;
    header.overflow = static_cast<std::uint32_t>(pages - 1);
    pieces[0] = bytes_of(header);
    pieces[1] = byte_view(elements);
    pieces.push_back(ByteSpan{padding}.first(pages * page_bytes - end));
    must(write_all(file_, header.id * page_bytes, pieces));
    next_page_ += pages;
    return {.key = items.empty() ? "" : items.front().key, .child = header.id};
}

void BoltWriter::end_leaf() {
    leaves_.push_back(write_page(bolt::PageKind::leaf, records_));
    records_.clear();
    leaf_bytes_ = 0;
}

void BoltWriter::put(std::string key, std::vector<Bytes> value) {
    Item item{std::move(key), std::move(value)};
    const auto bytes = bolt::element_bytes + item.key.size() + item.value_bytes();
    if (!records_.empty() && sizeof(bolt::PageHeader) + leaf_bytes_ + bytes > page_bytes) end_leaf();
    leaf_bytes_ += bytes;
    records_.push_back(std::move(item));
}

// The children are spread evenly, because bbolt panics if it deletes below a branch that has only one.
void BoltWriter::end_bucket(std::string name) {
    end_leaf();
    auto level = std::exchange(leaves_, {});
    while (level.size() > 1) {
        const auto children = std::exchange(level, {});
        std::span rest{children};
        for (auto branches = (rest.size() + most_children - 1) / most_children; branches > 0; --branches) {
            const auto share = rest.size() / branches;
            level.push_back(write_page(bolt::PageKind::branch, rest.first(share)));
            rest = rest.subspan(share);
        }
    }
    const bolt::BucketHeader header{level.front().child};
    buckets_.push_back({std::move(name), {Bytes::copy_of(bytes_of(header))}, header.root});
}

void BoltWriter::finish() {
    bolt::Meta meta{.page_bytes = page_bytes};
    meta.buckets.root = write_page(bolt::PageKind::leaf, buckets_).child;
    meta.freelist = write_page(bolt::PageKind::freelist, {}).child;
    meta.pages = next_page_;
    for (const std::uint64_t id : {0U, 1U}) {
        const bolt::PageHeader header{id, bolt::PageKind::meta};
        meta.transaction = 2 + id;  // bbolt chooses the meta page by this number's parity
        meta.checksum = checksum_of(meta);
        must(write_all(file_, id * page_bytes, std::array{bytes_of(header), bytes_of(meta)}));
    }
    must(file_.sync());
}

}  // namespace conductor::takeover
