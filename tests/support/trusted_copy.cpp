#include "tests/support/trusted_copy.hpp"

#include <map>

#include "tests/support/daemon_process.hpp"

namespace conductor::test {

const std::filesystem::path& trusted_copy(const std::filesystem::path& directory) {
    static std::map<std::filesystem::path, TempDir> copies;
    const auto [entry, is_new] = copies.try_emplace(directory, "conductor-libraries");
    const auto& target = entry->second.path();
    if (!is_new) return target;
    for (const auto& file : std::filesystem::directory_iterator{directory}) {
        if (file.path().extension() != ".so") continue;
        const auto copy = target / file.path().filename();
        std::filesystem::copy_file(file.path(), copy);
        std::filesystem::permissions(copy, std::filesystem::perms::owner_all);
    }
    return target;
}

}  // namespace conductor::test
