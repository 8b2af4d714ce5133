// The files of this checkout as text, for tests that search them.
#pragma once

#include <string>
#include <vector>

namespace conductor::architecture {

struct SourceFile {
    std::string path;  ///< as seen from the top: "core/raft/consensus/raft.hpp"
    std::vector<std::string> lines;
};

/// Every file under these folders whose name ends with one of `endings`, in the order of their paths. A folder
/// may also be a single file. A folder that does not exist has no files.
[[nodiscard]] std::vector<SourceFile> files_under(const std::vector<std::string>& folders,
                                                  const std::vector<std::string>& endings);

/// The C and C++ files.
[[nodiscard]] std::vector<SourceFile> sources_under(const std::vector<std::string>& folders);

/// The included path of an #include line; empty for every other line.
[[nodiscard]] std::string included_by(const std::string& line);

}  // namespace conductor::architecture
