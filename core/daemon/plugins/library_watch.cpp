#include "core/daemon/plugins/library_watch.hpp"

#include <sys/stat.h>

#include <condition_variable>
#include <mutex>
#include <optional>
#include <tuple>

#include "core/plugin/common/timer_thread.hpp"

namespace conductor::daemon {
namespace {

using FileStamp = std::tuple<ino_t, time_t, long>;

std::optional<FileStamp> stamp_of(const std::filesystem::path& file) {
    struct stat found{};
    if (::stat(file.c_str(), &found) != 0) return std::nullopt;
    return FileStamp{found.st_ino, found.st_ctim.tv_sec, found.st_ctim.tv_nsec};
}

struct WatchedLibrary {
    plugin::LibraryRequest request;
    std::string instance;
    bool needed{true};
    std::string table_file{};      ///< empty for a default, a flag or a variable
    plugin::SharedCopy running{};  ///< null if a change does not matter
    bool changed{false};
    std::filesystem::path file{};
    std::optional<FileStamp> stamp{};  ///< at which `file` has passed the checks of a start
};

struct Findings {
    std::vector<report::MissingPlugin> missing;
    std::vector<std::string> changed;
};

struct WatchedLibraries {
    plugin::Registry registry;
    std::vector<WatchedLibrary> libraries{};

    // The search reads every library, so it is repeated only for a file that has changed.
    Findings look() {
        Findings out;
        for (auto& library : libraries) {
            if (library.stamp && library.stamp == stamp_of(library.file)) continue;
            library.changed = false;
            // A purged package takes its table along, and the next start does not ask for the library.
            if (!library.table_file.empty() && !stamp_of(library.table_file)) continue;
            const auto found = registry.find(library.request);
            if (found) library.file = found->file;
            library.stamp = found ? stamp_of(library.file) : std::nullopt;
            if (!found) out.missing.push_back({library.instance, found.error().text, true, library.needed});
            library.changed =
                found && library.running &&
                (library.running->original != library.file || !library.running->equals_the_file());
        }
        for (const auto& library : libraries)
            if (library.changed) out.changed.push_back(library.instance);
        return out;
    }
};

}  // namespace

struct LibraryWatch::Shared {
    void run() {
        std::unique_lock lock{mutex};
        while (!woken.wait_for(lock, std::chrono::seconds{1}, [this] { return ended; })) {
            const auto current = watched;
            if (!current) continue;
            looking = true;
            lock.unlock();
            auto found = current->look();
            lock.lock();
            looking = false;
            if (current == watched) findings = std::move(found);
        }
    }

    std::mutex mutex;
    std::condition_variable woken;
    bool ended{false};
    bool looking{false};
    std::shared_ptr<WatchedLibraries> watched;  ///< only the thread uses its content
    Findings findings;
};

LibraryWatch::LibraryWatch()
    : shared_{std::make_shared<Shared>()},
      thread_{plugin::start_thread([shared = shared_] { shared->run(); })} {}

LibraryWatch::~LibraryWatch() {
    std::unique_lock lock{shared_->mutex};
    shared_->ended = true;
    shared_->woken.notify_one();
    if (shared_->looking) {
        thread_.detach();  // tidy: it may be blocked on the disk, and the process is about to exit
        return;
    }
    lock.unlock();
    thread_.join();
}

void LibraryWatch::follow(const PluginPlan& plan) {
    auto next = std::make_shared<WatchedLibraries>(
        WatchedLibraries{plugin::Registry{plugin::registry_settings(plan.values)}});
    for (const auto& resolved : plan.plugins) {
        const auto& request = resolved.request;
        const bool needed = !is_dispensable(request) && !request.if_installed;
        const bool ours = plugin::is_ours(resolved.loaded.bundled, request.instance.plugin);
        next->libraries.push_back({lookup_of(request), resolved.name(), needed, request.instance.place.file,
                                   needed && !ours ? resolved.loaded.library->copy : nullptr});
    }
    for (const auto& id : plan.values.list("plugins.profiles"))
        next->libraries.push_back({{id, CONDUCTOR_NETWORK_PROFILE, "network profile", {}, {}}, id});
    const std::lock_guard lock{shared_->mutex};
    shared_->watched = std::move(next);
    shared_->findings = {};
}

std::vector<report::MissingPlugin> LibraryWatch::missing() const {
    const std::lock_guard lock{shared_->mutex};
    return shared_->findings.missing;
}

std::vector<std::string> LibraryWatch::changed() const {
    const std::lock_guard lock{shared_->mutex};
    return shared_->findings.changed;
}

}  // namespace conductor::daemon
