// Recorded commit requests of op-node (tests/data/commit), each with the envelope that the conductor must
// store.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/conductor/payload/envelope.hpp"

namespace conductor::test {

struct RecordedBlock {
    std::string name;  ///< of its file
    bool json{true};   ///< otherwise SSZ, for the binary endpoint
    std::string body;  ///< the whole HTTP body, unpacked
    payload::Envelope envelope;

    [[nodiscard]] const char* path() const { return json ? "/" : "/commit-unsafe-payload"; }
    [[nodiscard]] const char* content_type() const {
        return json ? "application/json" : "application/octet-stream";
    }
};

/// All blocks of the directory, smallest first. Throws if one cannot be decoded.
[[nodiscard]] std::vector<RecordedBlock> recorded_blocks(const std::filesystem::path& directory);

/// The same block at another height. Its claimed hash and its parent depend only on the number, so that any
/// blocks of successive heights form a chain.
[[nodiscard]] RecordedBlock at_height(const RecordedBlock& block, std::uint64_t number);

/// The whole file, decompressed if its name ends in .gz.
[[nodiscard]] std::string read_file(const std::filesystem::path& path);

}  // namespace conductor::test
