#include "core/raft/takeover/bolt_reader.hpp"

#include <algorithm>
#include <cstring>
#include <optional>

#include "core/raft/takeover/bolt_format.hpp"

namespace conductor::takeover {
namespace {

constexpr std::uint64_t smallest_page = 512;
constexpr std::uint64_t largest_page = 64U << 10U;
constexpr std::uint32_t longest_key = 64;  // op-conductor's have 12 bytes at most
constexpr int deepest_tree = 32;

template <class T>
T read_struct(File& file, std::uint64_t offset) {
    T value;
    std::memcpy(&value, read_range(file, {offset, sizeof value}).data(), sizeof value);
    return value;
}

std::optional<bolt::Meta> read_meta_at(File& file, std::uint64_t offset) {
    if (offset + smallest_page > must(file.size())) return std::nullopt;
    const auto meta = read_struct<bolt::Meta>(file, offset + sizeof(bolt::PageHeader));
    const bool valid = meta.magic == bolt::Meta{}.magic && meta.version == bolt::Meta{}.version &&
                       meta.checksum == checksum_of(meta) && meta.page_bytes >= smallest_page &&
                       (offset == 0 || offset == meta.page_bytes);
    return valid ? std::optional{meta} : std::nullopt;
}

// A crash can tear either meta page. If that is the first one, the place of the second must be guessed.
bolt::Meta read_meta(File& file) {
    auto newest = read_meta_at(file, 0);
    if (const auto second = newest ? read_meta_at(file, newest->page_bytes) : std::nullopt)
        newest = second->transaction > newest->transaction ? second : newest;
    for (auto offset = smallest_page; !newest && offset <= largest_page; offset *= 2)
        newest = read_meta_at(file, offset);
    if (!newest) damaged(file.path(), "it is no BoltDB file");
    if (newest->pages > must(file.size()) / newest->page_bytes) damaged(file.path(), "the file is cut short");
    return *newest;
}

class TreeWalk {
public:
    TreeWalk(File& file, const bolt::Meta& meta) : file_{file}, meta_{meta}, pages_left_{meta.pages} {}

    void visit_page(std::uint64_t id, int depth = 0) {
        require(id >= 2 && id < meta_.pages && depth < deepest_tree, "a page number is out of range");
        const auto header = read_struct<bolt::PageHeader>(file_, id * meta_.page_bytes);
        const auto pages = std::uint64_t{header.overflow} + 1;
        // A tree has each page once, so this also ends a circle.
        require(header.id == id && pages <= std::min(meta_.pages - id, pages_left_),
                "a page has a wrong header");
        pages_left_ -= pages;
        visit_node({id * meta_.page_bytes, pages * meta_.page_bytes}, depth);
    }

    void visit_node(const FileRange& node, int depth) {
        const auto header = read_struct<bolt::PageHeader>(file_, node.offset);
        const bool is_branch = header.kind == bolt::PageKind::branch;
        require(is_branch ? header.count > 0 : header.kind == bolt::PageKind::leaf,
                "a page is of the wrong kind");
        const auto elements_end = sizeof header + header.count * bolt::element_bytes;
        require(elements_end <= node.bytes, "a page has too many elements");
        // The keys and values follow the elements without a gap, which reveals most wrong counts and sizes.
        auto data_at = elements_end;
        for (auto at = sizeof header; at < elements_end; at += bolt::element_bytes) {
            const auto take = [&](std::uint32_t key_at, std::uint32_t key_bytes, std::uint64_t value_bytes) {
                require(at + key_at == data_at && key_bytes <= longest_key &&
                            key_bytes + value_bytes <= node.bytes - data_at,
                        "a record is out of place");
                return node.offset + std::exchange(data_at, data_at + key_bytes + value_bytes);
            };
            if (is_branch) {
                const auto element = read_struct<bolt::BranchElement>(file_, node.offset + at);
                take(element.key_at, element.key_bytes, 0);
                const auto before = records.size();
                visit_page(element.child, depth + 1);
                require(records.size() > before, "a page is empty");
            } else {
                const auto element = read_struct<bolt::LeafElement>(file_, node.offset + at);
                add(take(element.key_at, element.key_bytes, element.value_bytes), element);
            }
        }
    }

    std::vector<BoltRecord> records;

private:
    void add(std::uint64_t key_offset, const bolt::LeafElement& element) {
        std::string key{as_text(read_range(file_, {key_offset, element.key_bytes}).span())};
        require(records.empty() || records.back().key < key, "the keys are out of order");
        records.push_back({std::move(key), {key_offset + element.key_bytes, element.value_bytes}});
    }

    void require(bool holds, const char* otherwise) const {
        if (!holds) damaged(file_.path(), otherwise);
    }

    File& file_;
    bolt::Meta meta_;
    std::uint64_t pages_left_;
};

}  // namespace

Bytes read_range(File& file, const FileRange& range) {
    std::vector<std::uint8_t> bytes(range.bytes);
    if (must(read_all(file, range.offset, bytes)) != range.bytes) damaged(file.path(), "the file is cut short");
    return Bytes::adopt(std::move(bytes));
}

std::vector<BoltRecord> read_bucket(File& file, std::string_view name) {
    const auto meta = read_meta(file);
    TreeWalk walk{file, meta};
    walk.visit_page(meta.buckets.root);
    const auto buckets = std::exchange(walk.records, {});
    if (buckets.empty() && meta.transaction <= 1) return {};  // op-conductor was killed in its first start
    const auto found = std::ranges::find(buckets, name, &BoltRecord::key);
    constexpr auto header_bytes = sizeof(bolt::BucketHeader);
    if (found == buckets.end() || found->value.bytes < header_bytes)
        damaged(file.path(), "the bucket " + std::string{name} + " is missing");
    const auto& value = found->value;
    if (const auto root = read_struct<bolt::BucketHeader>(file, value.offset).root; root != 0)
        walk.visit_page(root);
    else
        walk.visit_node({value.offset + header_bytes, value.bytes - header_bytes}, 0);
    return std::move(walk.records);
}

}  // namespace conductor::takeover
