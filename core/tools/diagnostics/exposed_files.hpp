// Finds the files with secrets that every user of the host may read or write. Blocks on the disk.
#pragma once

#include <string>
#include <vector>

#include "core/config/resolved.hpp"

namespace conductor::diagnostics {

struct ExposedFile {
    std::string option;  ///< `tls.key` or `auth.file`
    std::string path;
};

[[nodiscard]] std::vector<ExposedFile> exposed_files(const config::Resolved& values);

}  // namespace conductor::diagnostics
