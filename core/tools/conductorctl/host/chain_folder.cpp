#include "core/tools/conductorctl/host/chain_folder.hpp"

#include <algorithm>
#include <array>

#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/host/rotation.hpp"

namespace conductor::conductorctl {
namespace {

namespace fs = std::filesystem;

using Found = std::map<fs::path, ChainFiles::File>;  // by their path in the folder

constexpr std::size_t most_files = 1000;
constexpr std::array of_secure_init{"ca.pem", "ca-both.pem", "member.pem", "member.key", "auth"};

[[noreturn]] void refuse(const std::string& reason, const std::string& fix) {
    throw CommandError{"refused: " + reason + "; nothing was changed", fix};
}

bool is_left_by_a_tool(const fs::path& name) {
    const auto is_hidden = [](const fs::path& part) { return part.string().starts_with('.'); };
    return std::ranges::any_of(name, is_hidden) || name.string().ends_with('~') || name.extension() == ".bak" ||
           name.extension() == ".orig";
}

Found files_in(const fs::path& folder) {
    if (!fs::is_directory(folder))
        throw CommandError{"--from " + folder.string() + " is no folder", {}, exit_usage};
    Found found;
    for (const auto& entry : fs::recursive_directory_iterator{folder}) {
        const auto& path = entry.path();
        if (is_left_by_a_tool(path.lexically_relative(folder))) continue;
        if (entry.is_symlink() && !(lies_in(path, folder) && entry.is_regular_file()))
            refuse(path.string() + " is a link that leads to no file of this folder",
                   "Put the file itself there.");
        if (entry.is_directory()) continue;
        if (!entry.is_regular_file() || found.size() == most_files)
            refuse(path.string() + " is no file of a chain", "Name the folder of one member.");
        const auto file = config::disk_files().read(path);
        if (!file) throw CommandError{path.string() + ": " + file.error().text};
        const bool executable = (entry.status().permissions() & fs::perms::owner_exec) != fs::perms::none;
        found[path.lexically_relative(folder)] = {file->text, executable};
    }
    return found;
}

// The folder of an instance always has conf.d, and never has the keys at its top.
bool is_backup(const fs::path& folder) {
    const auto has = [&](const char* name) { return fs::exists(folder / name); };
    return (has("conf.d") || has("security")) && std::ranges::none_of(of_secure_init, has);
}

/// Empty for a file that only `secure init` needs.
fs::path place_of(const fs::path& name, const config::PackagedChain& chain, bool backup) {
    const fs::path top = chain.configuration();
    if (name.parent_path() == "networks.d") return fs::path{config::packaged_profiles} / name.filename();
    if (backup || name.has_parent_path() || name == "conductord.toml") return top / name;
    if (name == "names") return {};
    if (std::ranges::contains(of_secure_init, name.string())) return top / "security" / name;
    return name.extension() == ".toml" ? top / "conf.d" / name : top / name;
}

// A file that is named as the network is its profile, and no part of the daemon's configuration.
void place_profile(ChainFiles& planned, const Found& found, const config::PackagedChain& chain) {
    auto without_tables = planned;
    std::erase_if(without_tables.files, [&](const auto& file) {
        return file.first.parent_path().filename() == "conf.d" && found.contains(file.first.filename());
    });
    const auto network = without_tables.applied_to(chain).network();
    const auto profile = fs::path{config::packaged_profiles} / (network + ".toml");
    if (found.contains(profile.filename()))
        if (auto node = planned.files.extract(place_of(profile.filename(), chain, planned.from_backup)))
            planned.files[profile] = std::move(node.mapped());
    for (const auto& [path, file] : planned.files) {
        if (path.parent_path() != config::packaged_profiles) continue;
        const auto present = config::disk_files().read(path);
        if (present && present->text != file.text && neighbour_may_use_profile(chain, path.stem()))
            refuse("the folder would change " + path.string() + ", which another chain may use",
                   "Take that profile out of the folder, or change it by hand.");
    }
}

void require_same_member(const LocalChain& present, const LocalChain& planned) {
    const auto& id = planned.daemon.settings.raft.server_id;
    const auto& present_id = present.daemon.settings.raft.server_id;
    const auto& mistakes = planned.daemon.problems;
    const auto fix = mistakes.empty()
                         ? "Name this member's folder. To replace the member, remove the instance first."
                         : "The cause may be this mistake: " + mistakes.front();
    if (!present_id.empty() && id != present_id)
        refuse(
            text::concat("the folder is that of ", id.empty() ? "no member" : id, ", but this is ", present_id),
            fix);
    if (!present_id.empty() && !present.network().empty() && planned.network() != present.network())
        refuse("the folder is that of the network " + planned.network() + ", not of " + present.network(), fix);
    if (holds_store(planned.data())) return;
    if (holds_store(present.data()) && !present_id.empty())
        refuse("the folder would leave the data in " + present.data().string() + " behind",
               "Set raft.storage.dir as on this host.");
    for (const auto& other : config::disk_files().list(planned.storage()))
        if (!id.empty() && holds_store(planned.storage() / other))
            refuse(text::concat("the folder is that of ", id, ", but this host has the data of ", other), fix);
}

// `secure init` writes the paths of the chain for which it was run.
void require_same_chain(const ChainFiles& planned, const config::PackagedChain& chain) {
    const auto settings = planned.files.find(chain.configuration() + "conf.d/security.toml");
    if (settings == planned.files.end()) return;
    const auto& content = settings->second.text;
    if (content.contains(config::packaged_configuration) && !content.contains(chain.configuration()))
        refuse("the security.toml of the folder names the files of another chain",
               "Name this chain's folder, or make one: conductorctl --network " + chain.instance +
                   " secure init DIR");
}

/// The first mode that `planned` weakens; empty if none.
std::string weakened_mode(const LocalChain& present, const LocalChain& planned) {
    // Without a value, auth.mode still refuses changes from public addresses.
    static constexpr std::array weakest_first{"off", "", "prefer", "warn", "require", "enforce"};
    for (const std::string option : {"tls.mode", "auth.mode"}) {
        const auto strength = [&](const LocalChain& chain) {
            const auto& values = chain.daemon.settings.values;
            const bool counts = values.given(option) || option == "tls.mode";
            return std::ranges::find(weakest_first, counts ? values.text(option) : "");
        };
        if (present.is_configured() && strength(planned) < strength(present)) return option;
    }
    return {};
}

// Operators tighten the modes on the hosts, so the file of `secure init` is usually the weaker one.
void keep_modes(ChainFiles& planned, const LocalChain& present) {
    const auto& chain = present.place;
    if (weakened_mode(present, planned.applied_to(chain)).empty()) return;
    if (planned.files.erase(chain.configuration() + "conf.d/security.toml") > 0)
        planned.notes.emplace_back("The present security.toml stays, because that of the folder is weaker.");
    if (const auto option = weakened_mode(present, planned.applied_to(chain)); !option.empty())
        refuse("the folder would weaken " + option,
               "To lower that mode, edit the files in " + chain.configuration());
}

}  // namespace

LocalChain ChainFiles::applied_to(const config::PackagedChain& place) const {
    const auto disk = config::disk_files();
    const auto read = [&](const std::string& path) -> Result<config::FileText, ErrorText> {
        return files.contains(path) ? config::FileText{files.at(path).text} : disk.read(path);
    };
    const auto exists = [&](const std::string& path) { return files.contains(path) || disk.exists(path); };
    const auto list = [&](const std::string& directory) {
        auto names = disk.list(directory);
        for (const auto& [path, file] : files)
            if (path.parent_path() / "" == fs::path{directory} / "" && !disk.exists(path))
                names.push_back(path.filename());
        return names;
    };
    return LocalChain{place, std::nullopt, {read, exists, list}};
}

ChainFiles read_chain_folder(const Context& context, const LocalChain& present) {
    const auto& chain = present.place;
    const fs::path folder = context.value("--from");
    const auto found = files_in(folder);
    const bool backup = is_backup(folder);
    const auto is_of_member = [](const auto& file) {
        const auto top = file.first.begin()->string();
        return top == "conductord.env" || top.ends_with(".toml") || top == "conf.d" || top == "security" ||
               std::ranges::contains(of_secure_init, top);
    };
    if (std::ranges::none_of(found, is_of_member) || found.contains("ca.key"))
        refuse(folder.string() + " is not the folder of one member",
               "Name one with conductord.env, conf.d, or the files of hosts/ID from `secure init`.");
    ChainFiles planned{.files = {}, .notes = {}, .from_backup = backup};
    for (const auto& [name, file] : found)
        if (const auto place = place_of(name, chain, backup); !place.empty()) planned.files[place] = file;
    place_profile(planned, found, chain);
    require_same_chain(planned, chain);
    keep_modes(planned, present);
    const auto result = planned.applied_to(chain);
    require_same_member(present, result);
    // Beside the cluster that runs on, that member would found a second one.
    if (backup && result.daemon.settings.values.flag("raft.bootstrap") && !holds_store(result.data()))
        refuse("the backup sets raft.bootstrap, but the member has no data",
               "Remove that option from the backup.");
    try {
        keep_rounds(context, planned, result);
    } catch (const CommandError& error) {
        refuse(error.what(), error.fix);
    }
    // Through a link, neither the staged copy nor the change would stay in the chain's folder.
    for (const auto& [path, file] : planned.files)
        if (!lies_in(path.parent_path(), chain.configuration()) &&
            path.parent_path() != config::packaged_profiles)
            refuse(path.parent_path().string() + " is a link to another folder",
                   "Replace the link by a folder.");
    return planned;
}

}  // namespace conductor::conductorctl
