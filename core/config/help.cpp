#include "core/config/help.hpp"

#include "core/config/options.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

constexpr std::string_view program = "conductord";
constexpr std::size_t name_column = 35;
constexpr std::size_t default_column = 34;
constexpr std::size_t text_width = 80;

void pad(std::string& out, std::string_view text, std::size_t width) {
    out += text;
    if (text.size() < width) out.append(width - text.size(), ' ');
}

void entry(std::string& out, const std::string& names, const std::string& shown_default,
           const std::string& variable, std::string_view text) {
    out += "   \n    ";
    pad(out, names, name_column);
    out += ' ';
    pad(out, shown_default.empty() ? "" : "(default: " + shown_default + ")", default_column);
    if (!variable.empty()) out += " ($" + variable + ")";
    out += '\n';
    out += wrapped(text, "          ", text_width);
}

std::string shown_default(const Option& option) {
    if (option.default_value.empty()) return {};
    const bool quoted = option.type == Type::text || option.type == Type::list;
    return quoted ? go_quote(option.default_value) : std::string{option.default_value};
}

std::string text_of(const Option& option, const std::vector<std::string>& networks) {
    std::string out{option.help};
    if (option.name == "network" && !networks.empty()) out += " Available networks: " + text::join(networks);
    if (!option.no_effect.empty()) out += "\nNo effect: " + std::string{option.no_effect} + ".";
    return out;
}

}  // namespace

std::string wrapped(std::string_view paragraphs, const std::string& indent, std::size_t width) {
    std::vector<std::string> lines;
    for (const auto paragraph : text::split(paragraphs, '\n'))
        for (auto& line : text::wrapped_lines(paragraph, width)) lines.push_back(std::move(line));
    return indent + text::join(lines, "\n" + indent) + "\n";
}

std::string help_text(std::string_view version, const std::vector<std::string>& networks) {
    const std::string name{program};
    std::string out = "NAME:\n   " + name + " - keeps an OP Stack sequencer highly available\n\nUSAGE:\n   " +
                      name + " [global options] command [command options]\n\nVERSION:\n   " +
                      std::string{version} + "\n\nDESCRIPTION:\n   One " + name +
                      " runs next to each sequencer. The cluster lets exactly one of them produce blocks.\n\n"
                      "COMMANDS:\n   help, h  Show all options and exit.\n\nGLOBAL OPTIONS:\n";
    for (const auto& option : options()) {
        const auto names = "--" + std::string{option.name} + (option.type == Type::boolean ? "" : " value");
        entry(out, names, shown_default(option), variable_of(option), text_of(option, networks));
    }
    out += "\n   7. MISC\n\n";
    entry(out, "--help, -h", "false", "", "Show all options and exit.");
    entry(out, "--version, -v", "false", "", "Show the version and exit.");
    out += '\n';
    return out;
}

std::string version_text(std::string_view version) {
    return std::string{program} + " version " + std::string{version} + "\n";
}

}  // namespace conductor::config
