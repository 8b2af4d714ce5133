#include "core/tools/conductorctl/host/service.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <mutex>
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

/// While a scratch folder exists, a signal ends the process only after that folder and its unit are gone.
struct DeferredSignals {
    static inline std::mutex mutex;
    static inline int holders = 0;
    static inline volatile std::sig_atomic_t received = 0;

    static void hold(int change) {
        const std::scoped_lock lock{mutex};
        holders += change;
        const auto note = [](int number) { received = number; };
        for (const int number : {SIGINT, SIGTERM, SIGHUP})
            (void)std::signal(number, holders > 0 ? +note : SIG_DFL);
        if (holders == 0 && received != 0) (void)std::raise(received);
    }
};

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

std::map<std::string, UnitState> unit_states(const std::vector<std::string>& instances) {
    if (!systemd_runs()) return {};
    std::vector<std::string> words{"systemctl",
                                   "show",
                                   "--all",
                                   "--property=Id,ActiveState,Job,UnitFileState,MainPID",
                                   "conductord.service",
                                   "conductord@*.service"};
    for (const auto& instance : instances) words.push_back(config::PackagedChain{instance}.unit() + ".service");
    const auto shown = try_program(words);
    if (!shown.succeeded && ::geteuid() == 0)
        throw CommandError{"systemd does not tell its units: " + shown.output};
    std::map<std::string, UnitState> states;
    std::map<std::string_view, std::string_view> unit;
    const auto all = shown.succeeded ? shown.output + "\n" : "";
    for (const auto line : text::split(all, '\n')) {
        if (const auto equals = line.find('='); equals != std::string_view::npos) {
            unit[line.substr(0, equals)] = line.substr(equals + 1);
        } else if (const auto id = unit["Id"]; id.ends_with(".service")) {
            const auto name = id.substr(0, id.rfind('.'));
            // Right after a boot, a unit may still wait for its start.
            const bool stopped =
                (unit["ActiveState"] == "inactive" || unit["ActiveState"] == "failed") && unit["Job"].empty();
            states[std::string{name.contains('@') ? name.substr(name.find('@') + 1) : ""}] = {
                !stopped, unit["UnitFileState"] == "enabled",
                std::string{unit["MainPID"] == "0" ? "" : unit["MainPID"]}};
            unit.clear();
        }
    }
    return states;
}

std::optional<UnitState> unit_state(const config::PackagedChain& chain) {
    const auto states = unit_states({chain.instance});
    return states.contains(chain.instance) ? std::optional{states.at(chain.instance)} : std::nullopt;
}

bool service_runs(const config::PackagedChain& chain) {
    return unit_state(chain).value_or(UnitState{}).runs;
}

config::Environment variables_of(const UnitState& unit) {
    config::Environment variables;
    std::ifstream file;
    if (!unit.process.empty()) file.open("/proc/" + unit.process + "/environ");
    for (std::string entry; std::getline(file, entry, '\0');)
        if (const auto equals = entry.find('='); equals != std::string::npos)
            variables[entry.substr(0, equals)] = entry.substr(equals + 1);
    return variables;
}

bool sees_old_folder(const config::PackagedChain& chain, const UnitState& unit) {
    if (unit.process.empty() || !has_own_user(chain)) return false;
    std::error_code unknown;
    const auto seen = "/proc/" + unit.process + "/root" + chain.configuration();
    return !std::filesystem::equivalent(chain.configuration(), seen, unknown) && !unknown;
}

std::filesystem::path user_drop_in(const config::PackagedChain& chain) {
    return "/etc/systemd/system/" + chain.unit() + ".service.d/conductord-user.conf";
}

bool has_own_user(const config::PackagedChain& chain) {
    const auto file = config::disk_files().read(user_drop_in(chain));
    return file && file->text.find("\nUser=") != std::string::npos;
}

bool lies_in(const std::filesystem::path& path, const std::filesystem::path& directory) {
    const auto real = [](const std::filesystem::path& one) {
        return (std::filesystem::weakly_canonical(one) / "").string();
    };
    return real(path).starts_with(real(directory));
}

// The name is also that of a unit, and systemd would apply the drop-ins of any part before a dash.
ScratchFolder::ScratchFolder() {
    std::string name = "/run/conductorctl_XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) throw std::system_error{errno, std::generic_category(), name};
    path_ = name;
    DeferredSignals::hold(1);
}

ScratchFolder::~ScratchFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
    DeferredSignals::hold(-1);
}

}  // namespace conductor::conductorctl
