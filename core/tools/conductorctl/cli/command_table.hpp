// The description of every command and option. The parser, the help, the shell completions and the manual page
// are all generated from it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

/// Decides how a value is checked and completed.
enum class Value : std::uint8_t { none, text, number, duration, choice, key_value, file, member };
enum class Count : std::uint8_t { optional, required, any };

/// An option (`--to`) or a positional argument (`ID`).
struct Parameter {
    std::string name{};
    Value value{Value::none};
    std::string placeholder{};  ///< of an option's value; for a choice the alternatives: `table|json`
    std::string help{};
    Count count{Count::optional};
    std::string default_value{};
    std::string variable{};  ///< environment variable that sets it
    std::string alias{};     ///< `-o`

    [[nodiscard]] bool is_option() const { return name.starts_with("--"); }
    [[nodiscard]] std::vector<std::string> choices() const;
    /// Why `given` is not a valid value; empty if it is.
    [[nodiscard]] std::string check(const std::string& given) const;
    /// `-o, --output table|json`
    [[nodiscard]] std::string label() const;
    /// The help with default and variable.
    [[nodiscard]] std::string description() const;
};

struct Command {
    std::string name{};  ///< one word, or group and word
    int (*run)(const Context&){nullptr};
    std::string summary{};
    std::string details{};
    std::vector<Parameter> parameters{};
    bool changes{false};  ///< it also takes change_options()

    /// Empty for a command of one word.
    [[nodiscard]] std::string group() const;
    [[nodiscard]] std::string word() const { return name.substr(name.find(' ') + 1); }
    /// `member add ID RAFT_ADDRESS`
    [[nodiscard]] std::string usage() const;
    [[nodiscard]] std::vector<Parameter> all_parameters() const;
};

struct Section {
    std::string title{};
    std::vector<Command> commands{};
};

[[nodiscard]] const std::vector<Section>& sections();
[[nodiscard]] std::vector<Command> all_commands();
/// The words that may follow `group`, or the first words if it is empty.
[[nodiscard]] std::vector<std::string> words_after(const std::string& group);
[[nodiscard]] const std::vector<Parameter>& global_options();
[[nodiscard]] const std::vector<Parameter>& change_options();
/// Indexed by exit code.
[[nodiscard]] const std::vector<std::string>& exit_code_meanings();

/// The help for a command, for a group, or for the program if `topic` is empty.
[[nodiscard]] std::string help_text(const std::string& topic);

/// Returns the ids of the cluster that the given options select.
using ListMembers = std::function<std::vector<std::string>(std::vector<std::string> options)>;
/// The candidates for the last of `words`, one per line with a tab before its description; or `:files`.
[[nodiscard]] std::string completions(std::vector<std::string> words, const ListMembers& list_members);

}  // namespace conductor::conductorctl
