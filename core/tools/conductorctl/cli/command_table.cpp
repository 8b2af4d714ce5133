#include "core/tools/conductorctl/cli/command_table.hpp"

#include <algorithm>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::conductorctl {

std::vector<std::string> Parameter::choices() const {
    const auto parts = text::split(placeholder, '|');
    return {parts.begin(), parts.end()};
}

std::string Parameter::check(const std::string& given) const {
    if (value == Value::duration) {
        const auto read = read_duration(given);
        return read ? "" : read.error().text;
    }
    if (value == Value::number && !text::to_integer<std::uint64_t>(given))
        return go_quote(given) + " is not a whole number";
    if (value == Value::choice && std::ranges::count(choices(), given) == 0)
        return go_quote(given) + " is not one of " + text::join(choices(), ", ");
    if (value == Value::key_value && given.find('=') == std::string::npos)
        return go_quote(given) + " is not key=value";
    // An unset variable in a script must not select the default member.
    if (value == Value::member && given.empty()) return "the id is empty";
    return {};
}

std::string Parameter::label() const {
    if (!is_option()) return value == Value::choice ? placeholder : name;
    return (alias.empty() ? "" : alias + ", ") + name + (placeholder.empty() ? "" : " " + placeholder);
}

std::string Parameter::description() const {
    return help + (default_value.empty() ? "" : " Default: " + default_value + ".") +
           (variable.empty() ? "" : " Environment variable: " + variable + ".");
}

std::string Command::group() const {
    const auto space = name.find(' ');
    return space == std::string::npos ? "" : name.substr(0, space);
}

std::string Command::usage() const {
    auto out = name;
    for (const auto& parameter : parameters) {
        const auto shown = parameter.label() + (parameter.count == Count::any ? "..." : "");
        out += parameter.count == Count::required ? " " + shown : " [" + shown + "]";
    }
    return out;
}

std::vector<Parameter> Command::all_parameters() const {
    auto out = parameters;
    if (changes) out.insert(out.end(), change_options().begin(), change_options().end());
    return out;
}

std::vector<Command> all_commands() {
    std::vector<Command> out;
    for (const auto& section : sections())
        out.insert(out.end(), section.commands.begin(), section.commands.end());
    return out;
}

std::vector<std::string> words_after(const std::string& group) {
    std::vector<std::string> out;
    for (const auto& command : all_commands()) {
        if (command.group() == group) {
            out.push_back(command.word());
        } else if (group.empty() && std::ranges::count(out, command.group()) == 0) {
            out.push_back(command.group());
        }
    }
    return out;
}

}  // namespace conductor::conductorctl
