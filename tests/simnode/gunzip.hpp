// Decompresses gzip, for HTTP bodies and test data. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::simnode {

/// Empty if the stream is corrupt, truncated, or expands to more than `most` bytes.
[[nodiscard]] std::optional<std::string> gunzip(std::string_view packed, std::size_t most);

}  // namespace conductor::simnode
