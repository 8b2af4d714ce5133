// `instance create` and `instance remove` (docs/install.md#several-chains).
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <fstream>
#include <ostream>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/process/account.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/host/installation.hpp"
#include "core/tools/conductorctl/host/instance_user.hpp"
#include "core/tools/conductorctl/host/service_check.hpp"

namespace conductor::conductorctl {
namespace {

namespace fs = std::filesystem;

config::PackagedChain named_instance(const Context& context) {
    config::PackagedChain place{context.value("NAME")};
    if (!config::is_instance_name(place.instance))
        throw CommandError{go_quote(place.instance) + " cannot be the name of an instance",
                           "Use up to 200 letters, digits, dots, - and _. The names security, *.d and "
                           "conductord.* belong to the plain unit.",
                           exit_usage};
    require_root(context);
    // Two runs at once would write the same drafts. The lock ends with the process.
    if (::flock(::open("/run/conductorctl.lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600), LOCK_EX) != 0)
        throw std::system_error{errno, std::generic_category(), "/run/conductorctl.lock"};
    // cron's PATH lacks the programs that manage users.
    const char* path = std::getenv("PATH");
    ::setenv("PATH", text::concat(path != nullptr ? path : "/usr/bin:/bin", ":/usr/sbin:/sbin").c_str(), 1);
    return place;
}

/// The unit of another chain that has its data or its settings there; empty if none has.
std::string neighbour_in(const fs::path& directory, const config::PackagedChain& place) {
    if (lies_in(config::packaged_storage, directory) || lies_in(config::packaged_configuration, directory))
        return config::PackagedChain{}.unit();
    for (const auto& other : neighbours_of(place)) {
        const auto& folder = other.place.configuration();
        // The folders of all instances are below that of the plain unit. A link to a folder does not own it.
        const bool has_folder =
            !other.place.instance.empty() && !fs::is_symlink(fs::path{folder}.parent_path());
        if (lies_in(other.data(), directory) || lies_in(folder, directory) ||
            (has_folder && lies_in(directory, folder)))
            return other.place.unit();
    }
    return {};
}

void require_nothing_foreign(const LocalChain& chain) {
    const auto& place = chain.place;
    if (const auto other = neighbour_in(place.configuration(), place); !other.empty())
        throw CommandError{place.configuration() + " leads to the files of " + other, "Remove that link."};
    for (const auto& directory : {fs::path{place.storage()}, chain.storage()})
        if (const auto other = neighbour_in(directory, place); !other.empty())
            throw CommandError{directory.string() + " also has the data of " + other,
                               "Give each chain a raft.storage.dir of its own; see install.md#another-volume."};
    if (fs::exists(place.env_file())) return;
    for (const auto& name : config::disk_files().list(place.configuration()))
        if (name != "conf.d" && name != "security" && !name.starts_with("conductord."))
            throw CommandError{place.configuration() + " has other files, such as " + name,
                               "Choose another name, or move those files."};
}

bool provide_directory(const fs::path& path, uid_t owner, gid_t group) {
    constexpr mode_t mode = 0750;
    fs::create_directories(path);
    struct stat before{};
    if (::stat(path.c_str(), &before) == 0 && before.st_uid == owner && before.st_gid == group &&
        (before.st_mode & ACCESSPERMS) == mode)
        return false;
    if (::chown(path.c_str(), owner, group) != 0 || ::chmod(path.c_str(), mode) != 0)
        throw std::system_error{errno, std::generic_category(), path};
    return true;
}

bool provide_template(const config::PackagedChain& place, const std::string& name, const std::string& group) {
    const auto path = place.configuration() + name;
    if (fs::exists(path)) return false;
    const auto source = installed("share/conductord/" + name);
    const auto file = config::disk_files().read(source);
    if (!file)
        throw CommandError{source.string() + ": " + file.error().text, "Install the package conductord."};
    auto content = boost::replace_all_copy(file->text, config::packaged_storage, place.storage());
    boost::replace_all(content, "reload conductord", "reload " + place.unit());
    const auto draft = path + ".new";
    if (!(std::ofstream{draft} << content << std::flush)) throw CommandError{"cannot write " + draft};
    run_program({"chgrp", group, draft});
    fs::permissions(draft, fs::perms::others_all, fs::perm_options::remove);
    fs::rename(draft, path);
    return true;
}

/// Returns whether anything was missing.
bool provide_files(const config::PackagedChain& place, const InstanceUser& user) {
    const auto account = plugin::account_named(user.name()), shared = plugin::account_named("conductord");
    if (!account || !shared) throw CommandError{"a user is missing", "Install the package conductord."};
    // systemd would otherwise give everything below it to the plain unit, when that starts.
    bool changed = !plugin::owner_unless_root(config::packaged_storage) &&
                   provide_directory(config::packaged_storage, shared->uid, shared->gid);
    changed |= provide_directory(place.configuration(), 0, account->gid);
    changed |= provide_directory(place.storage(), account->uid, account->gid);
    for (const auto& directory : {place.configuration() + "conf.d", std::string{config::packaged_profiles}})
        changed |= fs::create_directories(directory);
    for (const auto* name : {"conductord.toml", "conductord.env"})
        changed |= provide_template(place, name, user.name());
    return changed;
}

// A file outside the instance's directories may serve other chains too, so only the operator can decide on it.
void undo_unless_it_starts(const Context& context, const LocalChain& chain, const InstanceUser& user,
                           const std::vector<fs::path>& directories) {
    if (!chain.is_configured() || !systemd_runs()) return;
    const auto result = check_as_service(chain.place);
    if (result.succeeded) return;
    user.give_back(directories);
    context.err << result.output;
    throw CommandError{
        chain.place.unit() + " would not start as " + user.name() + ", so it keeps the user conductord",
        "Copy each file that it lacks into " + chain.place.configuration() +
            ", or give a file outside /etc/conductord the group " + user.name() + ". Then repeat the command."};
}

std::string next_steps(const LocalChain& chain) {
    const auto& place = chain.place;
    if (chain.is_configured())
        return service_runs(place) ? "" : "Start it: sudo systemctl start " + place.unit() + '\n';
    return "Left to do:\n  1. In " + place.env_file() +
           ", uncomment the first section. Set the network, the member's id and addresses, the URLs of node "
           "and "
           "engine, and a Raft, RPC and metrics port that no other chain has.\n  2. sudo conductorctl "
           "--network " +
           place.instance + " check\n  3. sudo systemctl enable --now " + place.unit() + '\n';
}

/// The configuration comes last, because a second run needs it to find the rest.
std::vector<fs::path> belongings_of(const LocalChain& chain, const InstanceUser& user) {
    const auto& place = chain.place;
    std::vector<fs::path> paths{place.storage(), user.drop_ins().front(), user_drop_in(place).parent_path()};
    if (!lies_in(chain.data(), place.storage()) && holds_store(chain.data())) paths.push_back(chain.data());
    if (const auto network = chain.network();
        config::is_instance_name(network) && !neighbour_may_use_profile(place, network))
        paths.push_back(fs::path{config::packaged_profiles} / (network + ".toml"));
    paths.push_back(fs::path{place.configuration()}.parent_path());
    std::vector<fs::path> resolved;
    for (const auto& path : paths) {
        const bool is_link = fs::is_symlink(path);
        const bool is_own = fs::exists(path) && neighbour_in(path, place).empty();
        if (is_own && (!is_link || fs::is_directory(path))) resolved.push_back(fs::canonical(path));
        if (is_link) resolved.push_back(path);
    }
    return resolved;
}

void delete_tree(const fs::path& path) {
    // The directory itself may be a mount point.
    if (!fs::is_symlink(path) && fs::is_directory(path))
        run_program({"find", path / "", "-mindepth", "1", "-delete"});
    std::error_code error;
    if (fs::remove(path, error); error && error != std::errc::device_or_resource_busy)
        throw CommandError{"cannot delete " + path.string() + ": " + error.message()};
}

// systemd would give a running daemon's data to the new user at the next reload.
void require_stopped(const config::PackagedChain& place, const std::string& fix) {
    if (service_runs(place)) throw CommandError{"refused: " + place.unit() + " is running", fix};
}

int print_installation(const Context& context, const LocalChain& chain, const InstanceUser& user,
                       const std::string& result, const std::vector<std::string>& notes) {
    const auto& unit = chain.place.unit();
    if (context.json()) {
        json::Object out;
        out.add("result", result).add("unit", unit).add("user", user.name()).add("notes", notes);
        context.out << out.text() << '\n';
        return exit_ok;
    }
    for (const auto& note : notes) context.out << "Note: " << note << '\n';
    context.out << unit << ": " << result << '\n';
    if (result == "ready to start") context.out << "Start it: sudo systemctl enable --now " << unit << '\n';
    if (result == "needs restart")
        context.out << "Drain the member, and run: sudo systemctl restart " << unit << '\n';
    return exit_ok;
}

// A second run and a mistyped name look the same.
int print_absence(const Context& context, const config::PackagedChain& place) {
    std::vector<std::string> names;
    for (const auto& other : neighbours_of(place)) names.push_back(other.name());
    json::Object out;
    out.add("result", "unchanged").add("unit", place.unit()).add("deletes", json::Array{}).add("chains", names);
    context.out << (context.json() ? out.text()
                                   : "Nothing to do: this host has no instance " + go_quote(place.instance) +
                                         (names.empty() ? "." : ". Its chains are " + text::join(names) + "."))
                << '\n';
    return exit_ok;
}

}  // namespace

int instance_create(const Context& context) {
    const LocalChain chain{named_instance(context)};
    const auto& place = chain.place;
    const bool had_user = has_own_user(place);
    if (!had_user)
        require_stopped(
            place, "Drain its member, run `sudo systemctl stop " + place.unit() + "`, and repeat the command.");
    if (context.has("--drop-old") && !context.has("--from"))
        throw CommandError{"--drop-old needs --from", {}, exit_usage};
    std::optional<ChainFiles> planned;
    if (context.has("--from")) planned = read_chain_folder(context, chain);
    const auto wanted = planned ? planned->applied_to(place) : chain;
    require_nothing_foreign(wanted);
    ::umask(022);
    const InstanceUser user{place};
    const std::vector<fs::path> directories{place.configuration(), place.storage(), wanted.storage()};
    const bool is_new = user.create();
    bool changed = user.take(directories, is_new || !had_user) || is_new;
    changed |= provide_files(place, user);
    changed |= user.write_drop_ins();
    const LocalChain provided{place};
    if (planned) {
        const auto account = plugin::account_named(user.name()).value();
        try {
            check_staged(context, place, *planned, account);
        } catch (const CommandError&) {
            if (!had_user && chain.is_configured()) user.give_back(directories);
            throw;
        }
        const auto result = install_files(context, place, *planned, account, changed);
        return print_installation(context, provided, user, result, planned->notes);
    }
    if (!had_user) undo_unless_it_starts(context, provided, user, directories);

    json::Object out;
    out.add("result", changed ? "done" : "unchanged").add("unit", place.unit()).add("user", user.name());
    context.out << (context.json()
                        ? out.text() + '\n'
                        : text::concat(changed ? "Done: " : "Nothing to do: ", place.unit(),
                                       " has the user and group ", user.name(), ".\n", next_steps(provided)));
    return exit_ok;
}

int instance_remove(const Context& context) {
    const LocalChain chain{named_instance(context)};
    const auto& place = chain.place;
    if (!fs::exists(place.env_file()) && !has_own_user(place)) return print_absence(context, place);
    require_stopped(place, "sudo systemctl stop " + place.unit());
    const InstanceUser user{place};
    std::vector<std::string> paths;
    for (const auto& path : belongings_of(chain, user)) paths.push_back(path);
    const auto plan = "This disables " + place.unit() + ", and deletes its Raft log, keys and settings:\n  " +
                      text::join(paths, "\n  ") + '\n';
    if (!context.json()) context.out << plan;
    const bool acts = !context.has("--dry-run");
    if (acts) {
        if (!context.confirm(context.json() ? plan : "", place.instance) && !context.has("--yes"))
            throw CommandError{"nothing was deleted", "Repeat the command on a terminal, or with --yes."};
        require_stopped(place, "sudo systemctl stop " + place.unit());
        run_program({"systemctl", "disable", place.unit() + ".service"});
        user.retire();
        for (const auto& path : paths) delete_tree(path);
        if (systemd_runs()) run_program({"systemctl", "daemon-reload"});
    }
    json::Object out;
    out.add("result", acts ? "done" : "planned").add("unit", place.unit()).add("deletes", paths);
    const auto ending = acts ? "Done: " + place.unit() + " is removed." : "Dry run: nothing was changed.";
    context.out << (context.json() ? out.text() : ending) << '\n';
    return exit_ok;
}

}  // namespace conductor::conductorctl
