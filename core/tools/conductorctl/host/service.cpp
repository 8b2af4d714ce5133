#include "core/tools/conductorctl/host/service.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <set>
#include <system_error>

#include "core/lib/base/text.hpp"

namespace conductor::conductorctl {
namespace {

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
    std::vector<char*> out;
    out.reserve(texts.size() + 1);
    for (auto& one : texts) out.push_back(one.data());
    out.push_back(nullptr);
    return out;
}

/// What decides how a service reads its configuration.
struct ServiceSettings {
    std::vector<std::string> systemd_run{"systemd-run", "--quiet", "--pipe", "--collect"};
    std::string command;

    void take(const std::string& key, const std::string& value) {
        // clang-format off
        static const std::set<std::string> kept{
            "User", "Group", "SupplementaryGroups", "UMask", "WorkingDirectory",
            "Environment", "EnvironmentFile", "UnsetEnvironment", "LoadCredential",
            "ProtectSystem", "ProtectHome", "PrivateTmp", "TemporaryFileSystem", "BindPaths", "BindReadOnlyPaths",
            "ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths"};
        // clang-format on
        if (key == "ExecStart") command = value;
        if (kept.contains(key)) systemd_run.push_back(text::concat("--property=", key, "=", value));
        // The setting itself could change the owner of a running daemon's data.
        if (key == "StateDirectory" && !value.empty())
            systemd_run.push_back("--property=BindPaths=-/var/lib/" + value);
    }

    [[nodiscard]] ProgramResult run(const std::vector<std::string>& words) const {
        auto all = systemd_run;
        all.insert(all.end(), words.begin(), words.end());
        return try_program(std::move(all));
    }
};

// `systemctl cat` prints the unit with the operator's drop-ins, in the order in which they apply.
ServiceSettings settings_of(const config::PackagedChain& chain) {
    auto unit = run_program({"systemctl", "cat", chain.unit() + ".service"});
    boost::replace_all(unit, "\\\n", " ");
    boost::replace_all(unit, "%i", chain.instance);
    ServiceSettings settings;
    for (const auto line : text::split(unit, '\n'))
        if (const auto equals = line.find('='); equals != std::string_view::npos)
            settings.take(std::string{text::trim(line.substr(0, equals))},
                          std::string{text::trim(line.substr(equals + 1))});
    return settings;
}

}  // namespace

ProgramResult try_program(std::vector<std::string> words, const config::Environment& variables) {
    std::vector<std::string> assignments;
    for (const auto& [name, value] : variables) assignments.push_back(text::concat(name, "=", value));
    std::array<int, 2> pipe{};
    if (::pipe2(pipe.data(), O_CLOEXEC) != 0) throw std::system_error{errno, std::generic_category(), "pipe"};
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    for (const int output : {STDOUT_FILENO, STDERR_FILENO})
        ::posix_spawn_file_actions_adddup2(&actions, pipe[1], output);
    pid_t child = 0;
    const int error = ::posix_spawnp(&child, words.front().c_str(), &actions, nullptr,
                                     pointers_to(words).data(), pointers_to(assignments).data());
    ::posix_spawn_file_actions_destroy(&actions);
    ::close(pipe[1]);
    ProgramResult result;
    std::array<char, 4096> buffer{};
    for (ssize_t count = 0; (count = ::read(pipe[0], buffer.data(), buffer.size())) > 0;)
        result.output.append(buffer.data(), static_cast<std::size_t>(count));
    ::close(pipe[0]);
    if (error != 0)
        throw CommandError{"cannot run " + words.front() + ": " + std::generic_category().message(error)};
    int status = 0;
    result.succeeded = ::waitpid(child, &status, 0) == child && status == 0;
    return result;
}

std::string run_program(const std::vector<std::string>& words) {
    auto result = try_program(words);
    if (result.succeeded) return std::move(result.output);
    throw CommandError{text::concat(text::join(words, " "), " has failed: ", text::trim(result.output))};
}

std::filesystem::path installed(const std::string& path) {
    return std::filesystem::read_symlink("/proc/self/exe").parent_path().parent_path() / path;
}

void require_root(const Context& context) {
    if (::geteuid() != 0) throw CommandError{context.command + " needs root", "Repeat the command with sudo."};
}

bool systemd_runs() {
    return ::access("/run/systemd/system", F_OK) == 0;
}

bool service_runs(const config::PackagedChain& chain) {
    if (!systemd_runs()) return false;
    const auto state = run_program({"systemctl", "show", "-P", "ActiveState", chain.unit() + ".service"});
    return state != "inactive\n" && state != "failed\n";
}

ProgramResult check_as_service(const config::PackagedChain& chain, const std::filesystem::path& storage) {
    const auto service = settings_of(chain);
    auto result = service.run({"/bin/sh", "-c", "exec " + service.command + " --check-config"});
    if (result.succeeded && std::filesystem::exists(storage) && !service.run({"test", "-w", storage}).succeeded)
        return {false, "the service cannot write to " + storage.string() +
                           "; its user must own that directory and reach it, and the unit may need "
                           "ReadWritePaths (see install.md#another-volume)\n"};
    return result;
}

std::filesystem::path user_drop_in(const config::PackagedChain& chain) {
    return "/etc/systemd/system/" + chain.unit() + ".service.d/conductord-user.conf";
}

bool has_own_user(const config::PackagedChain& chain) {
    const auto file = config::disk_files().read(user_drop_in(chain));
    return file && file->text.find("\nUser=") != std::string::npos;
}

}  // namespace conductor::conductorctl
