#include "core/config/flags.hpp"

#include <algorithm>

#include "core/config/raw_value.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

void add_flag(std::vector<Assignment>& given, const Option& option, Value value) {
    const auto before = std::ranges::find(given, &option, &Assignment::option);
    if (before != given.end()) {
        if (auto* list = std::get_if<std::vector<std::string>>(&value)) {
            const auto& earlier = std::get<std::vector<std::string>>(before->value);
            list->insert(list->begin(), earlier.begin(), earlier.end());
        }
        given.erase(before);
    }
    given.push_back({&option, std::move(value), Source::flag, "--" + std::string{option.name}});
}

// The name does not tell whether this is a switch, so the next argument does.
std::optional<std::string> take_fork_override(const std::string& name, const std::string& argument,
                                              std::span<const std::string>& arguments, Flags& out) {
    const auto equals = argument.find('=');
    std::string written = equals == std::string::npos ? "true" : argument.substr(equals + 1);
    if (equals == std::string::npos && !arguments.empty() && !arguments.front().starts_with('-')) {
        written = arguments.front();
        arguments = arguments.subspan(1);
    }
    const auto why = add_fork_override(out.forks, name, written);
    if (why.empty()) return std::nullopt;
    return "invalid value " + go_quote(masked_urls(written)) + " for flag -" + name + ": " + why;
}

// Removes one flag and its value from `arguments`. Returns the error, if any.
std::optional<std::string> take_flag(std::span<const std::string>& arguments, Flags& out) {
    // --help and --version are not in the option table, because only the command line can set them.
    static constexpr Option plain_switch{"", Type::boolean, "false", ""};
    const auto& argument = arguments.front();
    arguments = arguments.subspan(1);
    const auto equals = argument.find('=');
    const auto name = argument.substr(0, equals).substr(argument[1] == '-' ? 2 : 1);
    if (name.empty() || name.front() == '-') return "bad flag syntax: " + masked_urls(argument);
    const bool help = name == "help" || name == "h";
    const auto* option = help || name == "version" || name == "v" ? &plain_switch : find_option(name);
    if (option == nullptr && is_fork_override(name)) return take_fork_override(name, argument, arguments, out);
    if (option == nullptr) return "flag provided but not defined: -" + masked_urls(name);

    const bool boolean = option->type == Type::boolean;
    std::string written = equals == std::string::npos ? "true" : argument.substr(equals + 1);
    if (equals == std::string::npos && !boolean) {
        if (arguments.empty()) return "flag needs an argument: -" + name;
        written = arguments.front();
        arguments = arguments.subspan(1);
    }
    auto value = parse_value(*option, check_raw_value(*option, "--" + name, written, out.malformed));
    written = masked_urls(written);
    if (!value && boolean)
        return "invalid boolean value " + go_quote(written) + " for -" + name + ": parse error";
    if (!value) return "invalid value " + go_quote(written) + " for flag -" + name + ": " + value.error().brief;
    if (option == &plain_switch)
        (help ? out.help : out.version) = std::get<bool>(*value);
    else
        add_flag(out.given, *option, std::move(*value));
    return std::nullopt;
}

bool is_flag(const std::string& argument) {
    return argument.size() > 1 && argument.front() == '-' && argument != "--";
}

std::string stray_message(const std::string& argument, const Flags& flags) {
    auto out = "unexpected argument " + quoted_value(argument);
    const auto* last = flags.given.empty() ? nullptr : &flags.given.back();
    if (last != nullptr) out += " after " + last->origin;
    out += flags.flags_ignored ? ": all flags after it are ignored" : ": it is ignored";
    if (last == nullptr) return out;
    if (last->option->type == Type::boolean && parse_bool(argument))
        out += "; write " + last->origin + "=" + argument;
    if (last->option->name.starts_with("consensus.ad"))
        out += "; give one address (`hostname -i` may print several)";
    return out;
}

}  // namespace

Flags parse_flags(std::span<const std::string> arguments) {
    Flags out;
    while (!out.problem && !arguments.empty() && is_flag(arguments.front()))
        out.problem = take_flag(arguments, out);
    if (arguments.empty() || (arguments.size() == 1 && arguments.front() == "--")) return out;
    out.help = out.help || arguments.front() == "help" || arguments.front() == "h";
    out.flags_ignored = std::ranges::any_of(arguments, is_flag);
    out.stray = stray_message(arguments.front(), out);
    // A command that was meant as a check must never start the daemon.
    for (const auto& argument : arguments)
        if (const auto flag = text::trim(argument, "-"); flag == "check-config" || flag == "check-config=true")
            add_flag(out.given, *find_option("check-config"), Value{true});
    return out;
}

}  // namespace conductor::config
