// Reads a BoltDB file without mapping it. Only its meta pages have a checksum, so every position and size is
// checked. Blocks; throws as failure.hpp says.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/raft/takeover/failure.hpp"

namespace conductor::takeover {

struct FileRange {
    std::uint64_t offset{0};
    std::uint64_t bytes{0};
};

struct BoltRecord {
    std::string key;
    FileRange value;
};

/// The records of a top-level bucket, in the order of their keys. A database without any bucket has none.
[[nodiscard]] std::vector<BoltRecord> read_bucket(File& file, std::string_view name);
[[nodiscard]] Bytes read_range(File& file, const FileRange& range);

}  // namespace conductor::takeover
