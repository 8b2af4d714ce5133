// Turns arguments, variables and files into Settings, or into the output and exit code with which the program
// must end. load() gets all its input as arguments and returns its log lines, so that tests need no process.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "core/config/environment.hpp"
#include "core/config/settings.hpp"
#include "core/lib/base/log_line.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::config {

/// The defaults of a network: option name → value in command line syntax.
using Profile = std::map<std::string, std::string, std::less<>>;

struct ProfileContent {
    Profile facts{};         ///< `chain_id`, `forks.canyon`, … as text
    Profile policy{};        ///< option name → value in flag syntax
    Profile plugin_of{};     ///< option name → id, if a plugin of `plugins.profiles` has set the option
    Profile derived_from{};  ///< option name → `the block time 2s`, if no provider has set the option
    std::vector<std::string> warnings{};  ///< fork times in which the providers differ
};

struct FileText {
    std::string text;
};

struct Files {
    /// The bytes of the whole file. An error is only the reason, such as `no such file or directory`.
    std::function<Result<FileText, ErrorText>(const std::string& path)> read;
    /// False only if the path is known to be absent.
    std::function<bool(const std::string& path)> exists;
    /// Names in a directory, in any order; none when it cannot be read.
    std::function<std::vector<std::string>(const std::string& directory)> list;
};

struct Dependencies {
    Environment environment;
    Files files;
    /// Called first, with the options that no profile has changed yet: chooses the providers behind the next
    /// three functions. Returns the problems of the plugins in `plugins.profiles`. `starts` is false for
    /// `--help` and `--check-config`. May be null.
    std::function<std::vector<std::string>(const Resolved& values, const PluginTables& tables, bool starts)>
        choose_providers;
    /// The profile of a network. If null, network names are not checked.
    std::function<Result<ProfileContent, ErrorText>(const std::string& network)> profile;
    /// Called if `profile` fails: true if no provider knows the name, false if its profile is invalid.
    std::function<bool(const std::string& network)> unknown_network;
    /// The names that --help lists.
    std::function<std::vector<std::string>()> networks = [] { return std::vector<std::string>{}; };
    std::string version;
    bool output_is_terminal{false};
};

/// Print `output`, then log `crit`, then exit with `code`.
struct Exit {
    int code{0};
    std::string output;
    std::optional<logging::DeferredLine> crit;
};

struct Loaded {
    LogSettings log;                           ///< how everything below is to be logged
    std::vector<logging::DeferredLine> lines;  ///< log these first, for either outcome
    std::variant<Settings, Exit> outcome;
    std::optional<Settings> checked;    ///< set if `--check-config` has found no problem so far
    std::vector<std::string> problems;  ///< the problems in `outcome`, one by one
    std::string effective;              ///< from effective_json(); empty after a usage error
};

/// `arguments` without the program's name. Bounded by the sizes of the files.
[[nodiscard]] Loaded load(std::span<const std::string> arguments, const Dependencies& deps);

/// The settings as far as they can be read, for tools. Nothing is validated and no option is required.
[[nodiscard]] Settings load_unchecked(const Dependencies& deps, std::vector<std::string>& problems);
/// The result of `--check-config`.
[[nodiscard]] Exit check_result(const std::vector<std::string>& problems);

/// The real disk: files up to 16 MiB, blocking.
[[nodiscard]] Files disk_files();
/// The text of a user's file of at most `limit` bytes; see text::as_text(). An error begins with the path.
[[nodiscard]] Result<FileText, ErrorText> read_text_file(const std::string& path, std::size_t limit);

/// The first line of a `token_file`, without byte order mark and surrounding spaces. Empty if there is none.
[[nodiscard]] std::string read_token(const std::string& path);
/// This process's variables; the later of two equal names is dropped, as getenv does.
[[nodiscard]] Environment process_environment();

}  // namespace conductor::config
