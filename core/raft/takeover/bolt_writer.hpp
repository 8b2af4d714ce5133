// Writes a new BoltDB file from front to back, and keeps only one leaf in memory. Blocks; throws as failure.hpp
// says.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/raft/takeover/bolt_format.hpp"
#include "core/raft/takeover/failure.hpp"

namespace conductor::takeover {

class BoltWriter {
public:
    static constexpr std::uint32_t page_bytes = 4096;

    /// `file` is empty.
    explicit BoltWriter(File& file) : file_{file} {}

    /// The value is the concatenation of the pieces. The keys of a bucket must ascend.
    void put(std::string key, std::vector<Bytes> value);
    /// Makes a bucket of the records since the last call. The names must ascend.
    void end_bucket(std::string name);
    /// Completes and flushes the file.
    void finish();

private:
    struct Item {
        std::string key;
        std::vector<Bytes> value{};
        std::uint64_t child{0};  ///< the page to which an element of a branch, or a bucket, refers
        [[nodiscard]] std::size_t value_bytes() const;
    };
    /// Returns the element by which a branch refers to the new page.
    Item write_page(bolt::PageKind kind, std::span<const Item> items);
    void end_leaf();

    File& file_;
    std::uint64_t next_page_{2};
    std::size_t leaf_bytes_{0};
    std::vector<Item> records_;  // of the leaf that is not written yet
    std::vector<Item> leaves_;
    std::vector<Item> buckets_;
};

}  // namespace conductor::takeover
