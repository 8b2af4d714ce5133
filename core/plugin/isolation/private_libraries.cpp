#include "core/plugin/isolation/private_libraries.hpp"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "core/plugin/loading/library_copy.hpp"
#include "core/plugin/loading/linked_files.hpp"
#include "core/plugin/loading/registry.hpp"

namespace conductor::plugin::isolation {
namespace {

constexpr const char* preload_variable = "LD_PRELOAD";
// Our libraries stand behind the operator's, because an allocator must come before the C++ library. The loader
// skips empty entries, so these mark where ours begin.
constexpr std::string_view start_of_ours = ": :";

// Leaked on purpose: a supervisor's thread may still read it during exit().
std::vector<SharedCopy>& held_libraries() {
    static auto& held = *new std::vector<SharedCopy>;
    return held;
}

std::string present_preload() {
    const char* value = std::getenv(preload_variable);
    return value == nullptr ? "" : value;
}

}  // namespace

void hold_private_libraries() {
    const auto folder = own_executable().parent_path().parent_path() / "lib/conductord/private";
    LinkedFiles linked;
    add_linked_files(linked);
    for (const auto& file : linked) {
        if (std::filesystem::path{file.path}.lexically_normal().parent_path() != folder) continue;
        if (const auto library = open_library(file.path)) held_libraries().push_back(*library);
    }
}

std::optional<std::string> preload_of_replaced_libraries() {
    // While the files are in place they keep their names, because a debugger needs those to read a core file.
    if (std::ranges::all_of(held_libraries(), &LibraryCopy::is_the_file)) return std::nullopt;
    // All of them, because a preloaded library has no folder in which it could find the others.
    std::string ours;
    for (const auto& library : held_libraries()) ours += library->path() + ':';
    return std::string{preload_variable} + '=' + present_preload().append(start_of_ours).append(ours);
}

void restore_preload() {
    const auto value = present_preload();
    const auto ours = value.rfind(start_of_ours);
    if (ours == 0)
        ::unsetenv(preload_variable);
    else if (ours != std::string::npos)
        ::setenv(preload_variable, value.substr(0, ours).c_str(), 1);
}

}  // namespace conductor::plugin::isolation
