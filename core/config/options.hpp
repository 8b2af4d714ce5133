// The table of all options, with type, default and help text. Flags, variables, TOML keys, --help and the
// reference pages are derived from it. Pure; any thread.
//
// To add an option:
// 1. Add a row to options_conductord.cpp, or to options_go.cpp if op-conductor has the option too.
// 2. Read it by name where it is needed: `settings.values.duration("raft.apply-timeout")`.
// 3. If its valid values depend on another option, add the rule to validate.cpp.
// 4. Run test_config with CONDUCTOR_REWRITE=1 to regenerate the example files, man page and docs/options.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace conductor::config {

enum class Type : std::uint8_t {
    text,
    boolean,
    integer,           ///< Go's int
    count,             ///< Go's uint64
    duration,          ///< Go's notation: `1m30s`
    duration_or_auto,  ///< the same, or the word `auto`
    seconds,           ///< a number of seconds as in op-conductor, or a duration
    size,              ///< bytes, a bare number or one with B, KiB, MiB, GiB, TiB
    choice,            ///< one of the option's `choices`
    list,              ///< comma-separated strings
};

enum class Need : std::uint8_t {
    optional,
    required,
    required_by_go,  ///< must be set under compat=go; otherwise the default is used and logged
};

/// The properties that only a few options have.
struct OptionTraits {
    Need need{Need::optional};
    std::optional<std::string_view> go_default{};  ///< the default under compat=go, if it differs
    std::string_view unit{};
    std::string_view choices{};    ///< separated by spaces
    std::string_view no_effect{};  ///< if the option has no effect: the reason
    bool has_variable{true};
    std::string_view alias_of{};  ///< the option that this name sets
    bool in_file{true};
    bool positive{false};      ///< a duration that must be above 0
    std::string_view least{};  ///< lowest allowed value, in command line syntax
    std::string_view most{};   ///< highest allowed value
};

struct Option : OptionTraits {
    constexpr Option(std::string_view flag, Type of_type, std::string_view default_text,
                     std::string_view help_text, const OptionTraits& traits = {})
        : OptionTraits{traits}, name{flag}, type{of_type}, default_value{default_text}, help{help_text} {}

    std::string_view name;  ///< `raft.heartbeat-timeout`
    Type type;
    std::string_view default_value;  ///< in command line syntax
    std::string_view help;
};

/// The two parts of the table.
[[nodiscard]] std::span<const Option> go_options() noexcept;
[[nodiscard]] std::span<const Option> conductord_options() noexcept;
/// All options, sorted by name. Lives as long as the program.
[[nodiscard]] std::span<const Option> options() noexcept;
[[nodiscard]] const Option* find_option(std::string_view name) noexcept;

/// `OP_CONDUCTOR_RAFT_HEARTBEAT_TIMEOUT`; empty if the option has no variable.
[[nodiscard]] std::string variable_of(const Option& option);
/// The TOML key: the option's name, unless a table has that name. Empty if files cannot set the option.
[[nodiscard]] std::string file_key_of(const Option& option);

}  // namespace conductor::config
