#include "core/tools/diagnostics/exposed_files.hpp"

#include <sys/stat.h>

namespace conductor::diagnostics {

std::vector<ExposedFile> exposed_files(const config::Resolved& values) {
    std::vector<ExposedFile> out;
    for (const auto* option : {"tls.key", "auth.file"}) {
        const auto& path = values.text(option);
        struct stat file{};
        if (::stat(path.c_str(), &file) == 0 && (file.st_mode & (S_IROTH | S_IWOTH)) != 0)
            out.push_back({option, path});
    }
    return out;
}

}  // namespace conductor::diagnostics
