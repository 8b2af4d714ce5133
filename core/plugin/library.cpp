#include "core/plugin/library.hpp"

#include <dlfcn.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <boost/dll/shared_library.hpp>

#include <algorithm>
#include <csignal>
#include <list>
#include <map>
#include <mutex>
#include <utility>

#include "core/plugin/child.hpp"
#include "core/plugin/crash.hpp"
#include "core/plugin/process_guard.hpp"

namespace conductor::plugin {
namespace {

constexpr const char* symbol = "conductor_plugin_v1";
constexpr std::uint32_t plugins_limit = 64;

struct MappedLibrary {
    CrashLabel label;                     // the library's threads may crash at any time
    std::filesystem::path name;           // from loader_name()
    boost::dll::shared_library handle{};  // unmaps in its destructor, which never runs
    Library library{};                    // empty if the library was rejected
};

// The loader knows a library by the text of its path, and none is ever unloaded. So each further file that has
// stood under a path gets another spelling of it.
std::filesystem::path loader_name(const std::filesystem::path& file) {
    static auto& seen = *new std::map<std::filesystem::path, std::vector<ino_t>>;
    static auto& mutex = *new std::mutex;
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) return file;
    const std::scoped_lock lock{mutex};
    auto& files = seen[file];
    if (std::ranges::count(files, status.st_ino) == 0) files.push_back(status.st_ino);
    auto folder = file.parent_path();
    for (auto earlier = files.begin(); *earlier != status.st_ino; ++earlier) folder /= ".";
    return folder / file.filename();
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

}  // namespace

std::string try_library(const std::filesystem::path& file) {
    const auto load = [name = loader_name(file)](int out) {
        // The child must not hold the daemon's sockets and locks, or report a crash in its name.
        constexpr int kept = STDERR_FILENO + 1;
        ::dup2(out, kept);
        ::closefrom(kept + 1);
        ::prctl(PR_SET_DUMPABLE, 0);
        for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) (void)std::signal(number, SIG_DFL);
        auto* const handle = ::dlopen(name.c_str(), RTLD_NOW | RTLD_LOCAL);
        const auto* entry = static_cast<const conductor_entry*>(handle ? ::dlsym(handle, symbol) : nullptr);
        if (entry != nullptr && check_entry(*entry))
            for (std::uint32_t index = 0; index < plugins_limit && entry->describe(index) != nullptr;) ++index;
    };
    return in_child(load, std::chrono::seconds{5}).failure;
}

Result<const Library*, ErrorText> load_library(const std::filesystem::path& file,
                                               const std::vector<Note>& notes, std::string_view id) try {
    // Leaked on purpose: exit() must not unmap code that another thread may be in. A rejected library also
    // stays loaded, because its constructors have already run.
    static auto& all = *new std::list<MappedLibrary>;
    static auto& mutex = *new std::mutex;
    const std::scoped_lock lock{mutex};
    const auto name = loader_name(file);
    for (const auto& earlier : all)
        if (earlier.name == name && earlier.library.entry != nullptr) return &earlier.library;

    const auto refuse = [&file](const std::string& why) { return ErrorText{file.string() + ": " + why}; };
    // Loading runs the library's constructors, so a crash must already be attributed to it.
    const std::string first{notes.empty() ? std::string{} : notes.front().id};
    auto& [label, loaded_as, handle, library] =
        all.emplace_back(MappedLibrary{{file.string(), id.empty() ? first : id, file.string()}, name});
    const CrashScope scope{label, "its constructors"};

    using boost::dll::load_mode::type;
    const auto mode = static_cast<type>(boost::dll::load_mode::rtld_now | boost::dll::load_mode::rtld_local);
    handle.load(loaded_as, mode);
    guard_process(label, "its constructors");
    if (!handle.has(symbol)) return refuse(std::string("has no symbol ") + symbol);
    const auto& entry = handle.get<const conductor_entry>(symbol);
    register_library_code(label, &entry);
    if (const auto good = check_entry(entry); !good) return refuse(good.error().text);
    const CrashScope described{label, "describe"};
    auto plugins = read_descriptors(entry, notes);
    guard_process(label, "describe");
    if (!plugins) return refuse(plugins.error().text);
    library = {file, &entry, std::move(*plugins)};
    return &library;
} catch (const std::exception& error) {
    return ErrorText{file.string() + ": " + error.what()};
}

}  // namespace conductor::plugin
