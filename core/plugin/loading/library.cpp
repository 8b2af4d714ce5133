#include "core/plugin/loading/library.hpp"

#include <dlfcn.h>
#include <link.h>

#include <boost/dll/shared_library.hpp>

#include <algorithm>
#include <cstring>
#include <list>
#include <mutex>
#include <utility>

#include "core/plugin/process/crash.hpp"
#include "core/plugin/process/process_guard.hpp"

// The hook by which libstdc++ finds the time zones. That of conda-forge would look beside the library, and then
// give plugins the rules that are compiled into it, without the host's updates.
namespace __gnu_cxx {  // NOLINT(bugprone-reserved-identifier): the manual of libstdc++ prescribes the name
[[gnu::visibility("default")]] const char* zoneinfo_dir_override() {
    return "/usr/share/zoneinfo";
}
}  // namespace __gnu_cxx

namespace conductor::plugin {
namespace {

constexpr const char* symbol = "conductor_plugin_v1";
constexpr std::uint32_t plugins_limit = 64;

struct MappedLibrary {
    CrashLabel label;  // the library's threads may crash at any time
    SharedCopy copy;   // the loader knows a library by its path, so the descriptor must not be reused
    boost::dll::shared_library handle{};  // unmaps in its destructor, which never runs
    Library library{};                    // empty if the library was rejected
};

// Debuggers and backtraces look for symbols under the name that the loader has. That of a descriptor means
// nothing in a core file.
void name_after_file(const boost::dll::shared_library& handle, const std::filesystem::path& file) {
    link_map* loaded = nullptr;
    if (::dlinfo(handle.native(), RTLD_DI_LINKMAP, static_cast<void*>(&loaded)) != 0) return;
    static auto& replaced = *new std::vector<char*>;  // another thread may be reading one
    replaced.push_back(std::exchange(loaded->l_name, ::strdup(std::filesystem::absolute(file).c_str())));
}

// For a path that it knows, the loader returns the old mapping, although a package may have replaced the file.
void map_library(boost::dll::shared_library& handle, const LibraryCopy& copy, bool path_is_known) {
    using boost::dll::load_mode::type;
    const auto mode = static_cast<type>(boost::dll::load_mode::rtld_now | boost::dll::load_mode::rtld_local);
    if (copy.is_the_file() && !path_is_known) return handle.load(copy.original, mode);
    try {
        handle.load(copy.path(), mode);
        name_after_file(handle, copy.original);
    } catch (const std::exception&) {
        // A copy has no directory, so the loader cannot find what lies beside the file through $ORIGIN.
        if (!copy.equals_the_file()) throw;
        handle.load(copy.original, mode);
    }
}

void guard_process(const CrashLabel& label, const char* call_name) {
    verify_descriptors(label, call_name);
    restore_handlers(label, call_name);
}

Result<void, ErrorText> check_entry(const conductor_entry& entry) {
    if (entry.magic != CONDUCTOR_ABI_MAGIC) return ErrorText{"its entry table has another magic number"};
    if (!CONDUCTOR_HAS(conductor_entry, &entry, create))
        return ErrorText{"its entry table has " + std::to_string(entry.size) + " bytes, ABI 0.1 has " +
                         std::to_string(sizeof entry)};
    if (!speaks_abi(entry.abi_major, entry.abi_minor))
        return ErrorText{"it was built for ABI " + std::to_string(entry.abi_major) + "." +
                         std::to_string(entry.abi_minor) + "; this conductord speaks ABI " + own_abi()};
    if (entry.min_host_minor > CONDUCTOR_ABI_MINOR)
        return ErrorText{"it needs ABI " + std::to_string(entry.abi_major) + "." +
                         std::to_string(entry.min_host_minor) + "; this conductord speaks ABI " + own_abi()};
    if (entry.describe == nullptr || entry.create == nullptr)
        return ErrorText{"its entry table has empty members"};
    return {};
}

Result<std::vector<Descriptor>, ErrorText> read_descriptors(const conductor_entry& entry,
                                                            const std::vector<Note>& notes) {
    std::vector<Descriptor> plugins;
    for (std::uint32_t index = 0; index < plugins_limit; ++index) {
        const auto* table = entry.describe(index);
        if (table == nullptr) break;
        auto read = read_descriptor(*table);
        if (!read) return read.error();
        const Note reported{entry.abi_major, entry.abi_minor, read->kind, read->id, read->version};
        if (std::ranges::count(notes, reported) != 1)
            return ErrorText{"its descriptor of \"" + read->id + "\" differs from its note"};
        plugins.push_back(std::move(*read));
    }
    if (plugins.size() != notes.size())
        return ErrorText{"it has " + std::to_string(notes.size()) + " notes and " +
                         std::to_string(plugins.size()) + " descriptors"};
    return plugins;
}

// A process has one C++ library, and the packages bring their own, so a newer one on the host would not help.
// -lgcc adds only the helpers for arithmetic. -static-libgcc would also add a second unwinder, which aborts
// when glibc ends a thread of the plugin.
std::string cure_for(std::string_view loader_error) {
    for (const auto* version : {"version `GLIBCXX_", "version `CXXABI_", "version `GCC_"})
        if (loader_error.contains(version))
            return "; it needs a newer C++ library than this program has loaded. End its link command with "
                   "-static-libstdc++ -lgcc, or build it with an older compiler";
    return {};
}

}  // namespace

Result<const Library*, ErrorText> load_library(const std::filesystem::path& file,
                                               const std::vector<Note>& notes, std::string_view id) {
    const auto copy = copy_library(file);
    if (!copy) return copy.error();
    return load_library(*copy, notes, id);
}

Result<const Library*, ErrorText> load_library(const SharedCopy& copy, const std::vector<Note>& notes,
                                               std::string_view id) try {
    // Leaked on purpose: exit() must not unmap code that another thread may be in. A rejected library also
    // stays loaded, because its constructors have already run.
    static auto& all = *new std::list<MappedLibrary>;
    static auto& mutex = *new std::mutex;
    const std::scoped_lock lock{mutex};
    const auto& file = copy->original;
    for (const auto& earlier : all)
        if (earlier.copy->same_as(*copy) && earlier.library.entry != nullptr) return &earlier.library;

    const bool path_is_known =
        std::ranges::any_of(all, [&](const MappedLibrary& earlier) { return earlier.copy->original == file; });
    const auto refuse = [&file](const std::string& why) { return ErrorText{file.string() + ": " + why}; };
    // Loading runs the library's constructors, so a crash must already be attributed to it.
    const std::string first{notes.empty() ? std::string{} : notes.front().id};
    auto& [label, kept, handle, library] =
        all.emplace_back(MappedLibrary{{file.string(), id.empty() ? first : id, file.string()}, copy});
    const CrashScope scope{label, "its constructors"};
    LinkedFiles linked;
    add_linked_files(linked);
    const auto earlier_files = std::ssize(linked);
    map_library(handle, *kept, path_is_known);
    add_linked_files(linked);
    linked.erase(linked.begin(), linked.begin() + earlier_files);
    guard_process(label, "its constructors");
    if (!handle.has(symbol)) return refuse(std::string("has no symbol ") + symbol);
    const auto& entry = handle.get<const conductor_entry>(symbol);
    register_library_code(label, &entry);
    if (const auto good = check_entry(entry); !good) return refuse(good.error().text);
    const CrashScope described{label, "describe"};
    auto plugins = read_descriptors(entry, notes);
    guard_process(label, "describe");
    if (!plugins) return refuse(plugins.error().text);
    library = {file,
               &entry,
               std::move(*plugins),
               copy,
               std::to_string(entry.abi_major) + "." + std::to_string(entry.abi_minor),
               std::move(linked)};
    return &library;
} catch (const std::exception& error) {
    return copy->with_original_name(copy->original.string() + ": " + error.what() + cure_for(error.what()));
}

}  // namespace conductor::plugin
