// The parsed command line and the output streams, as every command receives them, and the ways in which a
// command ends.
#pragma once

#include <iosfwd>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/result.hpp"
#include "core/tools/conductorctl/output.hpp"

namespace conductor::config {
struct LocalDaemon;
struct PackagedChain;
}  // namespace conductor::config

namespace conductor::conductorctl {

class Surroundings;

constexpr int exit_ok = 0;
constexpr int exit_failed = 1;
constexpr int exit_usage = 2;
constexpr int exit_degraded = 3;
constexpr int exit_no_leader = 4;

/// Ends the command. The command line prints the text and the fix in the chosen format and exits with `code`.
struct CommandError : std::runtime_error {
    explicit CommandError(const std::string& text, std::string next_step = {}, int exit_code = exit_failed)
        : std::runtime_error{text}, fix{std::move(next_step)}, code{exit_code} {}
    std::string fix;
    int code;
};

/// The value, or a CommandError with the text of the error.
template <class T>
T value_or_fail(Result<T, ErrorText> result, int code = exit_failed) {
    if (!result) throw CommandError{result.error().text, {}, code};
    return std::move(*result);
}

struct Context {
    std::ostream& out;
    std::ostream& err;
    std::string command{};  ///< `member add`
    Format format{Format::table};
    bool terminal{false};  ///< `out` is a terminal
    bool color{false};
    /// Options and arguments by their name in the command table (`--to`, `ID`), with defaults filled in.
    std::map<std::string, std::vector<std::string>, std::less<>> values{};
    std::string address_options{};        ///< ` --rpc URL` and the like, as the user typed them
    Surroundings* surroundings{nullptr};  ///< null: the real clock, network and host
    mutable std::set<std::string> warned{};
    std::set<std::string, std::less<>> typed{};  ///< the `values` that come from no variable and no default

    [[nodiscard]] bool json() const { return format == Format::json; }
    [[nodiscard]] bool has(std::string_view name) const { return values.contains(name); }
    [[nodiscard]] bool is_typed(std::string_view name) const { return typed.contains(name); }
    /// Empty if it was not given.
    [[nodiscard]] std::string value(std::string_view name) const;
    [[nodiscard]] std::vector<std::string> list(std::string_view name) const;
    /// For a parameter of type `Value::duration` that is present.
    [[nodiscard]] Duration duration(std::string_view name) const;
    [[nodiscard]] std::string paint(const std::string& text, Color tint) const;
    /// The columns that a line may use; npos unless the output is a terminal.
    [[nodiscard]] std::size_t line_width() const;
    /// The configuration of the daemon on this host, as far as it can be read. Throws if a file that the user
    /// has named cannot be read: the command would otherwise reach another daemon.
    [[nodiscard]] config::LocalDaemon local_daemon() const;
    /// The systemd unit of that daemon, and its directories.
    [[nodiscard]] config::PackagedChain packaged_chain() const;
    /// The line that names the network above a plan and an outcome. Without `known` it has the name of
    /// `--network`, and without both it is empty.
    [[nodiscard]] std::string network_line(const std::string& known) const;

    void repeat_in_fixes(const std::string& option, const std::vector<std::string>& words);
    /// Appends `address_options` to each command in `fix`, so that it can be pasted. A command ends at a
    /// semicolon or at the end of the text.
    [[nodiscard]] std::string ready_to_paste(std::string fix) const;
    /// Prints a line on standard error, once.
    void warn(const std::string& text) const;
    /// Prints the error and returns its exit code.
    [[nodiscard]] int report(const CommandError& error) const;
    /// If standard input is a terminal and `--yes` is absent: prints `plan`, asks, throws unless the user
    /// agrees, and returns true. It throws at once if the question would reach no terminal.
    bool confirm(const std::string& plan, const std::string& network) const;
};

/// `90s`, `1h30m`, or a number of seconds; from 10 ms to a year.
[[nodiscard]] Result<Duration, ErrorText> read_duration(const std::string& text);
/// `did you mean "x"?` if one of `names` is close to `wrong`, else the list of names.
[[nodiscard]] std::string suggestion(const std::string& wrong, const std::vector<std::string>& names);

}  // namespace conductor::conductorctl
