// The shared libraries that a process has loaded, so that a reload can tell whether one of them has been
// replaced. Any thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace conductor::plugin {

struct LinkedFile {
    std::string path{};
    std::uint64_t inode{0};  ///< 0: the file is missing
    std::int64_t written_ns{0};
    friend bool operator==(const LinkedFile&, const LinkedFile&) = default;
};
using LinkedFiles = std::vector<LinkedFile>;

/// Appends the libraries of this process that `known` lacks. Returns whether there were any.
bool add_linked_files(LinkedFiles& known);
/// Whether the path of one of them now leads to another file or to other content. `except` is left out.
[[nodiscard]] bool any_replaced(const LinkedFiles& files, const std::string& except);

}  // namespace conductor::plugin
