// Finds the library of a plugin id, checks its note and its trust, and loads it. The id in the note counts, not
// the file name. Directories are searched in order, and only requested libraries are loaded. Used at the start
// and at a reload; blocks on the disk.
//
// core/daemon/plugins decides which plugins are requested. docs/plugins.md#search-path-and-file-permissions
// lists the checks. A plugin that passes them is still not loaded if the configuration does not name it, or if
// it has crashed twice (crash.hpp).
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/resolved.hpp"
#include "core/lib/base/result.hpp"
#include "core/plugin/loading/library.hpp"
#include "core/plugin/loading/note.hpp"
#include "core/plugin/loading/options.hpp"
#include "core/plugin/loading/trust.hpp"

namespace conductor::plugin {

struct RegistrySettings {
    std::vector<std::filesystem::path> directories{};  ///< `plugins.directories`, searched first
    std::filesystem::path executable;                  ///< bundled plugins are in ../lib/conductord/plugins
    std::vector<std::string> allow{};  ///< ids, or prefixes that end in `*`; empty: all are allowed
    Trust trust{Trust::root};
};

/// The executable this process runs.
[[nodiscard]] std::filesystem::path own_executable();
/// From the options `plugins.*`, for this executable.
[[nodiscard]] RegistrySettings registry_settings(const config::Resolved& values);

struct LibraryRequest {
    std::string id;
    std::string kind;
    std::string subject;  ///< the instance in messages: `health "data-disk"`
    Place place;          ///< of the id in the configuration
    std::string sha256;   ///< empty: any
};

class HostServices;

/// A library that another process has loaded. isolation/ implements it. Any thread.
class RemoteLibrary {
public:
    virtual ~RemoteLibrary() = default;
    /// Creates and starts an instance there, and returns a plugin that passes each call on to it. With
    /// `patient` that succeeds even if the process fails, and the instance is created when the process runs
    /// again.
    virtual conductor_status create(HostServices& services, const conductor_call& call, bool patient,
                                    const conductor_plugin** out) = 0;
    /// The library with its descriptors; null until a process has loaded it. An instance that was created
    /// before this has first returned it never runs. One thread at a time.
    [[nodiscard]] virtual const Library* described() = 0;
    /// How the process has failed. Empty if it has run well for a while.
    [[nodiscard]] virtual std::string failure() const = 0;
    /// Whether another library that the process has loaded was replaced since. Blocks on the disk.
    [[nodiscard]] virtual bool is_outdated() const = 0;
};

/// A loaded library and the requested plugin in it.
struct LoadedPlugin {
    const Library* library{nullptr};
    const Descriptor* descriptor{nullptr};
    bool bundled{false};
    std::shared_ptr<RemoteLibrary>
        remote{};  ///< owns the library; without it that lives as long as this process
};

/// The copy of a library that find() has accepted, and its notes.
struct CheckedCopy {
    SharedCopy copy;
    std::vector<Note> notes;
};

/// A plugin that was found on disk and is not necessarily loaded.
struct Installed {
    std::filesystem::path file;
    Note note;
    bool bundled{false};
};

/// Other packages may install their libraries beside the bundled ones.
[[nodiscard]] inline bool is_ours(bool bundled, std::string_view id) {
    return bundled && id.starts_with("io.conductord.");
}

class Registry {
public:
    explicit Registry(RegistrySettings settings);

    /// All plugins in search order. Files without a valid note are skipped; `skipped` gets the reasons.
    [[nodiscard]] std::vector<Installed> installed(std::vector<std::string>* skipped = nullptr) const;
    [[nodiscard]] bool has(std::string_view id) const;
    /// The other libraries with this id, which the search never reaches because `first` precedes them.
    [[nodiscard]] std::vector<std::filesystem::path> hidden_by(const Installed& first) const;

    /// find() followed by load(). An error begins with the position of the request in the configuration.
    [[nodiscard]] Result<LoadedPlugin, ErrorText> find_and_load(const LibraryRequest& request) const;
    /// Finds the library and runs all checks that do not require loading it.
    [[nodiscard]] Result<Installed, ErrorText> find(const LibraryRequest& request) const;
    /// The checks of find(). The error is a sentence without its subject, such as `is not in plugins.allow`.
    [[nodiscard]] Result<void, ErrorText> check_installed(const LibraryRequest& request,
                                                          const Installed& found) const;
    /// Repeats the checks of the content on the copy, because the file may have changed since find().
    [[nodiscard]] static Result<CheckedCopy, ErrorText> copy(const LibraryRequest& request,
                                                             const Installed& found);

    /// Loads a library that find() has accepted.
    [[nodiscard]] static Result<LoadedPlugin, ErrorText> load(const LibraryRequest& request,
                                                              const Installed& found);
    /// load() with a time limit, because constructors and describe() may hang. A hanging library holds the
    /// loader's lock: if `hung` is set, the process must load no other library and must end by _exit.
    [[nodiscard]] static Result<LoadedPlugin, ErrorText> load_in_time(const LibraryRequest& request,
                                                                      const Installed& found, bool& hung);

private:
    struct Directory {
        std::filesystem::path path;
        bool bundled{false};
    };
    [[nodiscard]] bool allowed(std::string_view id) const;

    RegistrySettings settings_;
    std::vector<Directory> directories_;
};

}  // namespace conductor::plugin
