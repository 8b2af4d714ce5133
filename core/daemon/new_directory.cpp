#include "core/daemon/new_directory.hpp"

#include <unistd.h>

#include <system_error>

namespace conductor::daemon {

NewDirectory::NewDirectory(const std::filesystem::path& directory) {
    std::error_code error;
    // Normalized, because `missing/../data` does not exist either, although `data` may.
    for (auto path = std::filesystem::weakly_canonical(directory, error); path.has_relative_path();
         path = path.parent_path()) {
        if (std::filesystem::symlink_status(path, error).type() != std::filesystem::file_type::not_found) break;
        missing_.push_back(path);
    }
}

void NewDirectory::remove_with_content() const {
    // The open store prepares a segment in the background, so a file may appear during the first attempt.
    for (int attempt = 0; is_new() && attempt < 3; ++attempt) {
        std::error_code error;
        std::filesystem::remove_all(missing_.front(), error);
        if (!error) return;
    }
}

void NewDirectory::remove_if_empty() const {
    for (const auto& path : missing_) ::rmdir(path.c_str());
}

}  // namespace conductor::daemon
