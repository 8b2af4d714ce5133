#include "core/tools/conductorctl/host/service_check.hpp"

#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <fstream>
#include <set>

#include "core/lib/base/text.hpp"

namespace conductor::conductorctl {
namespace {

namespace fs = std::filesystem;

constexpr const char* time_limit = "30s";

struct Setting {
    std::string key;
    std::string value;
};

// `systemctl cat` prints the unit with the operator's drop-ins, in the order in which they apply.
std::vector<Setting> service_section(const config::PackagedChain& chain) {
    const auto files = run_program({"systemctl", "cat", chain.unit() + ".service"});
    std::vector<Setting> settings;
    std::string section, line;
    for (const auto raw : text::split(files, '\n')) {
        const auto part = text::trim(raw, " \t\r");
        if (part.starts_with('#') || part.starts_with(';')) continue;
        line += part;
        if (line.ends_with('\\')) {
            line.back() = ' ';
            continue;
        }
        if (line.starts_with('[')) section = line;
        if (const auto equals = line.find('='); section == "[Service]" && equals != std::string::npos)
            settings.push_back({std::string{text::trim(std::string_view{line}.substr(0, equals))},
                                std::string{text::trim(std::string_view{line}.substr(equals + 1))}});
        line.clear();
    }
    return settings;
}

// The hooks could do anything. With the directories, systemd would change the owner of the running daemon's
// data, and delete its runtime files at the end of the check.
bool concerns_lifecycle(const std::string& key) {
    // clang-format off
    static const std::set<std::string> keys{
        "Type", "ExitType", "RemainAfterExit", "PIDFile", "BusName", "Sockets", "SuccessExitStatus", "FailureAction",
        "CacheDirectory", "LogsDirectory", "ConfigurationDirectory", "StateDirectory"};
    static const std::array beginnings{"Restart", "Timeout", "Watchdog", "Runtime", "Standard", "StartLimit", "Notify"};
    // clang-format on
    const bool is_hook =
        key.starts_with("Exec") && key != "ExecStart" && !key.ends_with("Paths") && key != "ExecSearchPath";
    return is_hook || keys.contains(key) ||
           std::ranges::any_of(beginnings, [&](const char* beginning) { return key.starts_with(beginning); });
}

std::vector<std::string> words_of(std::string_view line) {
    std::vector<std::string> words;
    for (const auto word : text::split(line, ' '))
        if (!word.empty()) words.emplace_back(word);
    return words;
}

// The copy has the same instance, but another name.
std::string with_names_of(const config::PackagedChain& chain, const std::string& value) {
    const std::map<char, std::string> names{
        {'n', chain.unit() + ".service"}, {'N', chain.unit()}, {'p', "conductord"}, {'P', "conductord"}};
    std::string out;
    for (std::size_t at = 0; at < value.size(); ++at) {
        const auto piece = value.substr(at, value[at] == '%' ? 2 : 1);
        out += piece.size() == 2 && names.contains(piece[1]) ? names.at(piece[1]) : piece;
        at += piece.size() - 1;
    }
    return out;
}

// systemd itself reads the environment file and the credentials, outside the service's mounts.
void use_staged_files(const config::PackagedChain& chain, const StagedFiles& staged, Setting& setting) {
    if (setting.key == "EnvironmentFile" || setting.key.starts_with("LoadCredential"))
        for (const auto& folder : {chain.configuration(), config::PackagedChain{"%i"}.configuration()})
            boost::replace_all(setting.value, folder, (staged.configuration / "").string());
    if (setting.key != "BindReadOnlyPaths") return;
    auto words = words_of(setting.value);
    for (auto& word : words) {
        if (word == chain.configuration()) word = text::concat(staged.configuration.string(), ":", word);
        if (text::trim(word, "-") == config::packaged_profiles)
            word = text::concat(staged.profiles.string(), ":", config::packaged_profiles);
    }
    setting.value = text::join(words, " ");
}

std::string copy_of_unit(const config::PackagedChain& chain, const std::optional<StagedFiles>& staged,
                         const fs::path& scratch) {
    std::string out = "[Unit]\nDescription=Check of " + chain.unit() + "\nDefaultDependencies=no\n[Service]\n";
    for (auto setting : service_section(chain)) {
        setting.value = with_names_of(chain, setting.value);
        if (staged) use_staged_files(chain, *staged, setting);
        if (setting.key == "StateDirectory")
            for (const auto& name : words_of(setting.value)) out += "BindReadOnlyPaths=-%S/" + name + '\n';
        if (setting.key == "ReadWritePaths") setting.key = "ReadOnlyPaths";
        if (setting.key == "BindPaths") setting.key = "BindReadOnlyPaths";
        if (!concerns_lifecycle(setting.key)) out += text::concat(setting.key, "=", setting.value, "\n");
    }
    // A script may drop the variable. The daemon then starts, and ends when it cannot open its data.
    const auto name = scratch.filename().string();
    return text::concat(out, "Type=oneshot\nTimeoutStartSec=", time_limit,
                        "\nTimeoutStopSec=2s\nKillMode=control-group\nSendSIGKILL=yes\nSlice=system.slice",
                        "\nProtectSystem=strict\nRuntimeDirectory=", name,
                        ".d\nEnvironment=", config::service_check_variable, "=", name,
                        "\nStandardOutput=file:", (scratch / "output").string(), "\nStandardError=inherit\n");
}

/// Exists for one run.
class CheckUnit {
public:
    CheckUnit(const std::string& name, const std::string& content)
        : name_{name + ".service"}, file_{"/run/systemd/system/" + name_} {
        if (!(std::ofstream{file_} << content << std::flush))
            throw CommandError{"cannot write " + file_.string()};
    }
    ~CheckUnit() {
        std::error_code ignored;
        fs::remove(file_, ignored);
    }
    CheckUnit(const CheckUnit&) = delete;
    CheckUnit& operator=(const CheckUnit&) = delete;

    /// Returns what systemd says about a failure; empty after a success.
    [[nodiscard]] std::string run() const {
        const auto started = try_program({"systemctl", "start", name_});
        if (started.succeeded) return {};
        const auto logged =
            try_program({"journalctl", "--quiet", "--output=cat", "--priority=notice", "-u", name_});
        const auto state = try_program({"systemctl", "show", "-p", "Result,ExecMainStatus", name_});
        for (const auto* verb : {"stop", "reset-failed"}) (void)try_program({"systemctl", verb, name_});
        return logged.succeeded && !logged.output.empty() ? logged.output : started.output + state.output;
    }

private:
    std::string name_;
    fs::path file_;
};

std::string property_of(const config::PackagedChain& chain, const char* name) {
    const auto value = run_program({"systemctl", "show", "-P", name, chain.unit() + ".service"});
    return std::string{text::trim(value, " \n")};
}

/// What would end the start before `ExecStart=`, and is not in the copy; empty if nothing is found.
std::string unit_problem(const config::PackagedChain& chain) {
    if (const auto state = property_of(chain, "LoadState"); state != "loaded")
        return "systemd cannot load it (" + state + "); see systemctl status " + chain.unit();
    for (const auto* kind : {"Requires", "BindsTo", "Requisite"})
        for (const auto& other : words_of(property_of(chain, kind)))
            if (run_program({"systemctl", "show", "-P", "LoadState", "--", other}) != "loaded\n")
                return "it requires " + other + ", which systemd cannot load";
    const auto hooks = property_of(chain, "ExecStartPre");
    for (const auto hook : text::split(hooks, '\n')) {
        const auto words = words_of(hook);
        const auto path = words.size() > 1 && words[1].starts_with("path=/") ? words[1].substr(5) : "/";
        if (hook.contains("ignore_errors=no") && !fs::exists(path)) return "its hook " + path + " is missing";
    }
    for (const auto& [key, value] : service_section(chain)) {
        const auto colon = value.find(":/");
        if (!key.starts_with("Standard") || colon == std::string::npos) continue;
        const auto folder = fs::path{value.substr(colon + 1)}.parent_path().string();
        if (!folder.contains('%') && !fs::exists(folder))
            return text::concat("the folder ", folder, " of ", key, " is missing");
    }
    return {};
}

/// What the check cannot show, because it has no write access; empty if nothing.
std::string storage_problem(const config::PackagedChain& chain, const fs::path& storage) {
    std::vector<std::string> writable = words_of(property_of(chain, "ReadWritePaths"));
    for (const auto& path : writable)
        if (!path.starts_with('-') && path != config::packaged_storage && !fs::exists(text::trim(path, "+")))
            return "systemd cannot set the service up, because " + path + " of ReadWritePaths is missing\n";
    for (const auto& bound : words_of(property_of(chain, "BindPaths")))
        writable.emplace_back(text::split(bound + ':', ':').at(bound.contains(':') ? 1 : 0));
    for (const auto& name : words_of(property_of(chain, "StateDirectory"))) {
        writable.push_back("/var/lib/" + name);
        if (fs::is_symlink(writable.back()))
            return writable.back() +
                   " is a link, which systemd refuses as a state directory; mount the volume " +
                   "there, or set raft.storage.dir (see install.md#another-volume)\n";
    }
    const auto covers = [&](const std::string& path) { return lies_in(storage, text::trim(path, "-+")); };
    const bool is_open =
        property_of(chain, "ProtectSystem") != "strict" || std::ranges::any_of(writable, covers);
    if (is_open && (::access(storage.c_str(), W_OK) == 0 || errno != EROFS)) return {};
    return "the service cannot write to " + storage.string() +
           "; its volume must be writable, and the unit may need ReadWritePaths (see "
           "install.md#another-volume)\n";
}

}  // namespace

ProgramResult check_as_service(const config::PackagedChain& chain, const std::optional<StagedFiles>& staged) {
    if (const auto problem = unit_problem(chain); !problem.empty())
        return {false, chain.unit() + " would not start, because " + problem + '\n'};
    const ScratchFolder scratch;
    const auto name = scratch.path().filename().string();
    const CheckUnit unit{name + (chain.instance.empty() ? "" : "@" + chain.instance),
                         copy_of_unit(chain, staged, scratch.path())};
    const auto failure = unit.run();
    const auto printed = config::disk_files().read(scratch.path() / "output");
    const auto all = printed ? printed->text : "";
    std::string output, verdict;
    for (const auto line : text::split(all, '\n')) {
        if (line.starts_with(name + " "))
            verdict = line.substr(name.size() + 1);
        else if (!line.empty())
            output.append(line).append("\n");
    }
    if (verdict.empty())
        return {false,
                text::concat("cannot tell whether ", chain.unit(), " would start, because its ExecStart= has ",
                             "not run the check of conductord within ", time_limit,
                             ". The check runs no other hook, and cannot write files. A script must pass on ",
                             "its variables and its output.\n", output, failure)};
    if (!verdict.starts_with("0 ")) return {false, output};
    if (verdict.starts_with("0 child") && property_of(chain, "Type") == "notify" &&
        property_of(chain, "NotifyAccess") != "all")
        return {false, "systemd would wait for the script in ExecStart=; let it start conductord with exec\n"};
    const auto problem = storage_problem(chain, verdict.substr(verdict.find(' ', 2) + 1));
    return {problem.empty(), problem.empty() ? output : problem};
}

}  // namespace conductor::conductorctl
