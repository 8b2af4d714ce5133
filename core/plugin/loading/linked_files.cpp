#include "core/plugin/loading/linked_files.hpp"

#include <link.h>
#include <sys/stat.h>

#include <algorithm>

namespace conductor::plugin {
namespace {

LinkedFile as_on_disk(const std::string& path) {
    struct stat file{};
    if (::stat(path.c_str(), &file) != 0) return {path};
    return {path, file.st_ino, file.st_mtim.tv_sec * 1'000'000'000 + file.st_mtim.tv_nsec};
}

int add_if_new(dl_phdr_info* object, std::size_t, void* to) {
    auto& known = *static_cast<LinkedFiles*>(to);
    const std::string_view path{object->dlpi_name};
    if (path.starts_with('/') && std::ranges::count(known, path, &LinkedFile::path) == 0)
        known.push_back(as_on_disk(std::string{path}));
    return 0;
}

}  // namespace

bool add_linked_files(LinkedFiles& known) {
    const auto before = known.size();
    ::dl_iterate_phdr(&add_if_new, &known);
    return known.size() > before;
}

bool any_replaced(const LinkedFiles& files, const std::string& except) {
    return std::ranges::any_of(
        files, [&](const LinkedFile& file) { return file.path != except && file != as_on_disk(file.path); });
}

}  // namespace conductor::plugin
