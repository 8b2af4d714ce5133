#include "core/plugin/loading/registry.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <span>
#include <system_error>
#include <thread>

#include "core/config/tables.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

namespace fs = std::filesystem;

constexpr const char* local_directory = "/usr/local/lib/conductord/plugins";
constexpr std::size_t skipped_files_limit = 5;
constexpr auto load_limit = std::chrono::seconds{5};
constexpr std::string_view draft = "conductor.draft.";

std::vector<fs::path> libraries_in(const fs::path& directory) {
    std::vector<fs::path> files;
    std::error_code error;
    for (fs::directory_iterator at{directory, error}, end; !error && at != end; at.increment(error))
        if (at->path().extension() == ".so") files.push_back(at->path());
    std::ranges::sort(files);
    return files;
}

// Lists the .so files that were skipped and why, because the missing plugin may be one of them.
std::string skipped_files(const std::vector<std::string>& why) {
    if (why.empty()) return {};
    const std::span<const std::string> all{why};
    const auto shown = std::min(all.size(), skipped_files_limit);
    std::string out = "; skipped: " + text::join(all.first(shown));
    if (shown < all.size()) out += ", and " + std::to_string(all.size() - shown) + " more";
    return out;
}

std::string quote(std::string_view text) {
    return '"' + sanitize_text(text) + '"';
}

ErrorText refused(const LibraryRequest& request, const std::string& why) {
    return {to_prefix(request.place) + "plugin " + quote(request.id) + " " + why};
}

}  // namespace

// Read once, because the link ends in ` (deleted)` after a package has replaced the file.
fs::path own_executable() {
    static const auto path = [] {
        std::error_code error;
        return fs::read_symlink("/proc/self/exe", error);
    }();
    return path;
}

RegistrySettings registry_settings(const config::Resolved& values) {
    RegistrySettings out;
    for (const auto& directory : values.list("plugins.directories")) out.directories.emplace_back(directory);
    out.executable = own_executable();
    out.allow = values.list("plugins.allow");
    out.trust = values.text("plugins.trust") == "user" ? Trust::user : Trust::root;
    return out;
}

Registry::Registry(RegistrySettings settings) : settings_{std::move(settings)} {
    for (const auto& directory : settings_.directories) directories_.push_back({directory, false});
    if (!settings_.executable.empty()) {
        const auto bundled = settings_.executable.parent_path().parent_path() / "lib/conductord/plugins";
        directories_.push_back({bundled, true});
    }
    directories_.push_back({local_directory, false});
}

std::vector<Installed> Registry::installed(std::vector<std::string>* skipped) const {
    std::vector<Installed> all;
    for (const auto& directory : directories_) {
        for (const auto& file : libraries_in(directory.path)) {
            const auto notes = read_notes(file);
            if (!notes && skipped != nullptr) skipped->push_back(sanitize_text(notes.error().text));
            if (!notes) continue;
            for (const auto& note : *notes) all.push_back({file, note, directory.bundled});
        }
    }
    return all;
}

bool Registry::has(std::string_view id) const {
    return std::ranges::any_of(installed(), [id](const Installed& found) { return found.note.id == id; });
}

std::vector<fs::path> Registry::hidden_by(const Installed& first) const {
    std::vector<fs::path> hidden;
    std::error_code ignored;
    for (const auto& found : installed())
        if (found.note.id == first.note.id && !fs::equivalent(found.file, first.file, ignored))
            hidden.push_back(found.file);
    return hidden;
}

Result<LoadedPlugin, ErrorText> Registry::find_and_load(const LibraryRequest& request) const {
    const auto found = find(request);
    if (!found) return found.error();
    return load(request, *found);
}

Result<Installed, ErrorText> Registry::find(const LibraryRequest& request) const {
    std::vector<std::string> skipped;
    std::vector<std::string> same_kind;
    for (const auto& found : installed(&skipped)) {
        if (found.note.kind == request.kind) same_kind.push_back(found.note.id);
        if (found.note.id != request.id) continue;
        if (const auto good = check_installed(request, found); !good)
            return refused(request, good.error().text);
        return found;
    }
    std::vector<std::string> searched;
    searched.reserve(directories_.size());
    for (const auto& directory : directories_) searched.push_back(directory.path.string());
    return ErrorText{to_prefix(request.place) + request.subject + ": plugin " + quote(request.id) +
                     " is not installed" + config::suggestion(request.id, same_kind, ";") +
                     " searched: " + text::join(searched) + skipped_files(skipped)};
}

Result<void, ErrorText> Registry::check_installed(const LibraryRequest& request, const Installed& found) const {
    const auto& note = found.note;
    if (!speaks_abi(note.abi_major, note.abi_minor))
        return ErrorText{"is installed as " + sanitize_text(note.version) + " for ABI " + abi_of(note) +
                         "; this conductord speaks ABI " + own_abi()};
    if (note.kind.starts_with(draft))
        return ErrorText{"is of the draft kind " + quote(note.kind) + ", which this conductord does not use"};
    if (note.kind != request.kind)
        return ErrorText{"is a " + quote(note.kind) + "; " + request.subject + " needs a " +
                         quote(request.kind)};
    if (!found.bundled && !allowed(note.id)) return ErrorText{"is not in plugins.allow"};

    const auto trust = found.bundled ? check_bundled(found.file, settings_.executable)
                                     : check_trust(found.file, settings_.trust);
    if (!trust) return ErrorText{"is not trusted: " + trust.error().text};
    if (!request.sha256.empty())
        if (const auto sum = check_sha256(found.file, request.sha256); !sum)
            return ErrorText{"has a wrong checksum: " + sum.error().text};
    return {};
}

Result<CheckedCopy, ErrorText> Registry::copy(const LibraryRequest& request, const Installed& found) {
    const auto made =
        is_ours(found.bundled, found.note.id) ? open_library(found.file) : copy_library(found.file);
    if (!made) return ErrorText{to_prefix(request.place) + made.error().text};
    const auto path = (*made)->path();
    const auto notes = read_notes(path);
    if (!notes) return (*made)->with_original_name(to_prefix(request.place) + notes.error().text);
    if (std::ranges::count(*notes, found.note) == 0 ||
        (!request.sha256.empty() && !check_sha256(path, request.sha256)))
        return refused(request, "has changed while it was read");
    return CheckedCopy{*made, *notes};
}

Result<LoadedPlugin, ErrorText> Registry::load(const LibraryRequest& request, const Installed& found) {
    const auto checked = copy(request, found);
    if (!checked) return checked.error();
    const auto library = load_library(checked->copy, checked->notes, found.note.id);
    if (!library) return refused(request, "cannot be loaded: " + library.error().text);
    const auto& plugins = (*library)->plugins;
    const auto descriptor = std::ranges::find(plugins, found.note.id, &Descriptor::id);
    if (descriptor == plugins.end()) return refused(request, "has a note but no descriptor");
    return LoadedPlugin{*library, &*descriptor, is_ours(found.bundled, found.note.id)};
}

Result<LoadedPlugin, ErrorText> Registry::load_in_time(const LibraryRequest& request, const Installed& found,
                                                       bool& hung) {
    std::packaged_task work{&Registry::load};
    auto loaded = work.get_future();
    std::thread thread{std::move(work), request, found};
    if (loaded.wait_for(load_limit) == std::future_status::ready) {
        thread.join();
        return loaded.get();
    }
    thread.detach();  // tidy: the process leaves by _exit
    hung = true;
    return refused(request, "cannot be loaded: its constructors or describe() did not return within 5 s");
}

bool Registry::allowed(std::string_view id) const {
    if (settings_.allow.empty()) return true;
    return std::ranges::any_of(settings_.allow, [id](std::string_view rule) {
        if (!rule.ends_with('*')) return rule == id;
        return id.starts_with(rule.substr(0, rule.size() - 1));
    });
}

}  // namespace conductor::plugin
