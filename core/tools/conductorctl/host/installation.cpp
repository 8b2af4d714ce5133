#include "core/tools/conductorctl/host/installation.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <ostream>

#include "core/conductor/member/saved_state.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/change/local_directory.hpp"
#include "core/tools/conductorctl/change/steps.hpp"
#include "core/tools/conductorctl/cluster/chain_runs.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/host/service_check.hpp"

namespace conductor::conductorctl {
namespace {

namespace fs = std::filesystem;

struct Rights {
    uid_t owner;
    gid_t group;
    mode_t mode;
};

void expect(bool done, const fs::path& path) {
    if (!done) throw std::system_error{errno, std::generic_category(), path};
}

void set_rights(const fs::path& path, const Rights& rights) {
    expect(::chown(path.c_str(), rights.owner, rights.group) == 0 && ::chmod(path.c_str(), rights.mode) == 0,
           path);
}

void provide_parents(const fs::path& path, const Rights& rights) {
    const auto parent = path.parent_path();
    if (fs::exists(parent)) return;
    provide_parents(parent, rights);
    fs::create_directory(parent);
    set_rights(parent, {rights.owner, rights.group, rights.mode | (rights.mode & 0444U) >> 2U});
}

// Neither a daemon that looks meanwhile nor a crash may meet half a file.
void replace_file(const fs::path& path, const std::string& content, const Rights& rights) {
    provide_parents(path, rights);
    const auto draft = path.string() + ".new";
    fs::remove(draft);
    const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    expect(file >= 0, draft);
    const bool written =
        std::cmp_equal(::write(file, content.data(), content.size()), content.size()) && ::fsync(file) == 0;
    ::close(file);
    expect(written, draft);
    set_rights(draft, rights);
    fs::rename(draft, path);
}

bool is_profile(const fs::path& path) {
    return path.parent_path() == config::packaged_profiles;
}

Rights rights_of(const fs::path& path, const ChainFiles::File& file, const plugin::Account& user) {
    return is_profile(path) ? Rights{0, 0, 0644} : Rights{0, user.gid, file.executable ? 0750U : 0640U};
}

bool differs(const fs::path& path, const ChainFiles::File& file, const Rights& rights) {
    const auto present = config::disk_files().read(path);
    struct stat status{};
    if (!present || present->text != file.text || ::stat(path.c_str(), &status) != 0) return true;
    // Other chains may read the profile, and the target of a link.
    return !is_profile(path) && !fs::is_symlink(path) &&
           (status.st_uid != rights.owner || status.st_gid != rights.group ||
            (status.st_mode & ACCESSPERMS) != rights.mode);
}

/// The chain's files that differ, with the credentials before the settings that name them.
std::vector<fs::path> changes_of(const ChainFiles& planned, const plugin::Account& user) {
    std::vector<fs::path> paths;
    for (const auto& [path, file] : planned.files)
        if (differs(path, file, rights_of(path, file, user))) paths.push_back(path);
    std::ranges::stable_partition(paths,
                                  [](const auto& path) { return path.parent_path().filename() == "security"; });
    return paths;
}

/// Runs `ask` with a session of the chain's local member.
template <class Ask>
auto with_session(const Context& context, const config::PackagedChain& chain, const Ask& ask) {
    ChainRun run{context, chain.instance};
    run.context.values.erase("--rpc");
    select_local_chain(run.context, chain);
    Session session{run.context};
    return ask(session);
}

// A member without data has no pause. A paused leader would hand over to it, and it would start the chain that
// its customer has halted. Only a backup shows that there is a cluster, if no voter responds.
std::string pause_beside_halted_chain(const Context& context, const LocalChain& chain,
                                      const plugin::Account& user, bool from_backup) {
    const auto pause_file = chain.data() / member::saved_name::paused;
    if (!chain.is_configured() || holds_store(chain.data()) || fs::exists(pause_file)) return {};
    const auto reason = with_session(context, chain.place, [&](Session& session) -> std::string {
        session.include_local_peers();
        const auto& cluster = session.refresh();
        if (responding_voters_are_paused(cluster)) return halted_pause_reason;
        return from_backup && cluster.voters() == 0
                   ? "no voter told whether the chain is halted when it was restored"
                   : "";
    });
    const member::OrderRecord pause{.reason = reason, .lasts = control::PauseLasts::until_resume};
    if (!reason.empty()) replace_file(pause_file, member::to_text(pause), {user.uid, user.gid, 0600});
    return reason;
}

bool needs_restart(const Context& context, const config::PackagedChain& chain, const UnitState& unit) {
    const auto running = variables_of(unit);
    const auto file = config::disk_files().read(chain.env_file());
    for (const auto& [name, value] : config::parse_environment_file(file ? file->text : ""))
        if (!running.contains(name) || running.at(name) != value) return true;
    return with_session(context, chain, [](Session& session) {
        const auto answer = session.call(session.first_contact().conductor, "conductor_config");
        const auto options = answer ? *answer : "{}";
        return std::ranges::any_of(json::View::parse(options)["options"].members(),
                                   [](const auto& option) { return option.second["pending"].exists(); });
    });
}

/// Whether the new environment file lacks a variable of the present one.
bool drops_variable(const config::PackagedChain& chain, const ChainFiles& planned) {
    const auto present = config::disk_files().read(chain.env_file());
    if (!present || !planned.files.contains(chain.env_file())) return false;
    const auto wanted = config::parse_environment_file(planned.files.at(chain.env_file()).text);
    return std::ranges::any_of(config::parse_environment_file(present->text),
                               [&](const auto& variable) { return !wanted.contains(variable.first); });
}

}  // namespace

void check_staged(const Context& context, const config::PackagedChain& chain, const ChainFiles& planned,
                  const plugin::Account& user) {
    const auto result = planned.applied_to(chain);
    auto problems = conflicts_of(result);
    if (!systemd_runs()) {
        std::ranges::copy(result.daemon.problems, std::back_inserter(problems));
    } else if (problems.empty()) {
        const ScratchFolder scratch;
        const StagedFiles staged{scratch.path() / "configuration", scratch.path() / "profiles"};
        run_program({"cp", "--archive", chain.configuration() + ".", staged.configuration});
        run_program({"cp", "--archive", fs::path{config::packaged_profiles} / ".", staged.profiles});
        for (const auto& path : changes_of(planned, user)) {
            const auto real = fs::weakly_canonical(path.parent_path()) / path.filename();
            const auto copy =
                is_profile(path)
                    ? staged.profiles / path.filename()
                    : staged.configuration / real.lexically_relative(fs::canonical(chain.configuration()));
            const auto& file = planned.files.at(path);
            replace_file(copy, file.text, rights_of(path, file, user));
        }
        if (const auto checked = check_as_service(chain, staged); !checked.succeeded) {
            context.err << checked.output;
            problems.push_back(chain.unit() + " would not start with these files");
        }
    }
    if (!problems.empty())
        throw CommandError{"refused: " + text::join(problems, "; ") + "; no file was changed",
                           "Correct the folder, and repeat the command."};
}

std::string install_files(const Context& context, const config::PackagedChain& chain, ChainFiles& planned,
                          const plugin::Account& user, bool prepared) {
    const auto changes = changes_of(planned, user);
    const auto unit = unit_state(chain).value_or(UnitState{});
    // A later run finds no difference. It must still reload after an interruption, and still ask for the
    // restart.
    const fs::path unloaded = "/run/" + chain.unit() + ".unloaded",
                   outdated = "/run/" + chain.unit() + ".outdated";
    if (!changes.empty() && unit.runs) expect(std::ofstream{unloaded}.good(), unloaded);
    if (unit.runs && (drops_variable(chain, planned) || std::ranges::any_of(changes, is_profile)))
        expect((std::ofstream{outdated} << unit.process << std::flush).good(), outdated);
    for (const auto& path : changes) {
        const auto& file = planned.files.at(path);
        replace_file(path, file.text, rights_of(path, file, user));
    }
    if (unit.process.empty()) {
        fs::remove(unloaded);
        const auto pause = pause_beside_halted_chain(context, LocalChain{chain}, user, planned.from_backup);
        if (!pause.empty()) planned.notes.push_back("The member starts paused, because " + pause + ".");
        return prepared || !pause.empty() || !changes.empty() ? "ready to start" : "unchanged";
    }
    if (sees_old_folder(chain, unit)) return "needs restart";
    const bool reloads = fs::exists(unloaded);
    if (reloads && !try_program({"systemctl", "reload", chain.unit() + ".service"}).succeeded)
        throw CommandError{"the files are installed, but " + chain.unit() + " has refused to reload them",
                           "Read the cause: journalctl -u " + chain.unit()};
    fs::remove(unloaded);
    const auto outdated_process = config::disk_files().read(outdated);
    if ((outdated_process && outdated_process->text == unit.process) || needs_restart(context, chain, unit))
        return "needs restart";
    return reloads ? "reloaded" : "unchanged";
}

}  // namespace conductor::conductorctl
