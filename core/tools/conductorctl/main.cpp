// conductorctl: builds the parser from the command table, runs the chosen command and reports its error.
#include <signal.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <sstream>
#include <utility>

#include "core/config/raw_value.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/tools/conductorctl/cli/command_table.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/commands.hpp"

#ifndef CONDUCTOR_VERSION
#error "CONDUCTOR_VERSION comes from the build"
#endif

namespace conductor::conductorctl {
namespace {

std::string variable(const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value == nullptr ? "" : value;
}

// CLI11 2.4 refuses a positional name such as ID=HOST.
std::string declared_name(const Parameter& parameter) {
    auto name = parameter.name;
    std::ranges::replace(name, '=', '_');
    return name;
}

void declare(CLI::App& app, const Parameter& parameter) {
    const auto names = (parameter.alias.empty() ? "" : parameter.alias + ",") + declared_name(parameter);
    if (parameter.value == Value::none) {
        app.add_flag(names)->disable_flag_override();
    } else if (parameter.count == Count::any) {
        app.add_option(names)->take_all()->allow_extra_args(!parameter.is_option());
    } else {
        app.add_option(names);
    }
}

void declare_commands(CLI::App& root) {
    // Subcommands inherit these settings. Errors and help are written here, not by CLI11.
    root.fallthrough()->allow_extras()->require_subcommand(0, 1)->set_help_flag();
    for (const auto& option : global_options()) declare(root, option);
    std::map<std::string, CLI::App*> groups{{"", &root}};
    for (const auto& command : all_commands()) {
        auto& group = groups[command.group()];
        if (group == nullptr) group = root.add_subcommand(command.group());
        auto* app = group->add_subcommand(command.word());
        for (const auto& parameter : command.all_parameters()) declare(*app, parameter);
    }
}

// For a message of another component. The end of a URL in it is unknown, so the rest of the message is masked.
std::string with_masked_url(const std::string& message) {
    const auto scheme = message.find("://");
    if (scheme == std::string::npos) return message;
    const auto begin = message.rfind(' ', scheme) + 1;  // npos + 1 is 0
    return message.substr(0, begin) + masked_urls(message.substr(begin));
}

CommandError usage_error(const Context& context, const std::string& text) {
    const auto topic = context.command.empty() ? "" : context.command + " ";
    return CommandError{text, "conductorctl " + topic + "--help", exit_usage};
}

void read_values(const CLI::App& app, const std::vector<Parameter>& parameters, Context& context) {
    for (const auto& parameter : parameters) {
        auto values = app.get_option(declared_name(parameter))->results();
        auto source = parameter.name;
        if (!values.empty()) context.typed.insert(parameter.name);
        if (const auto set = variable(parameter.variable); values.empty() && !set.empty()) {
            values = {set};
            source = parameter.variable;
        } else if (!values.empty() && (!parameter.variable.empty() || parameter.name == "--config")) {
            context.repeat_in_fixes(parameter.name, values);
        }
        if (values.empty() && !parameter.default_value.empty()) values = {parameter.default_value};
        // With that flag, the command finds its arguments for each chain, or is refused.
        if (values.empty() && parameter.count == Count::required && !context.has("--all-networks"))
            throw usage_error(context, parameter.name + " is missing");
        if (values.size() > 1 && parameter.count != Count::any && parameter.value != Value::none)
            throw usage_error(context, parameter.name + " is given more than once");
        for (const auto& value : values)
            if (const auto problem = parameter.check(value); !problem.empty())
                throw usage_error(context, source.append(": ").append(with_masked_url(problem)));
        if (!values.empty()) context.values[parameter.name] = std::move(values);
    }
}

/// The commands of op-conductor-ops and of similar tools, with what replaces them.
std::string replacement_of(const std::string& words) {
    static const std::map<std::string, std::string> replacements{
        {"list-networks", "networks"},
        {"transfer-leader", "transfer --to ID"},
        {"override-leader", "override on ID; or conductorctl override off ID"},
        {"remove-server", "member remove ID"},
        {"update-cluster-membership", "member sync FILE"},
        {"halt-sequencer", "sequencer stop"},
        {"force-active-sequencer", "sequencer move ID"},
        {"set-rollup-boost-mode", "rollup-boost-mode ID MODE"},
        {"bootstrap-cluster", "bootstrap FILE"},
        {"bootstrap-standby-cluster", "bootstrap --standby FILE"},
        {"member list", "members"}};
    const auto found = replacements.find(words);
    return found == replacements.end() ? "" : "conductorctl " + found->second;
}

CommandError unexpected_word(const Context& context, const std::string& word, const Command* command) {
    if (word.starts_with('-')) {
        auto options = command != nullptr ? command->all_parameters() : std::vector<Parameter>{};
        options.insert(options.end(), global_options().begin(), global_options().end());
        std::vector<std::string> names;
        for (const auto& option : options)
            if (option.is_option()) names.push_back(option.name);
        const auto name = masked_urls(word.substr(0, word.find('=')));
        return usage_error(context, "unknown option " + name + "; " + suggestion(name, names));
    }
    const std::string network_hint = "; a network is chosen with --network NAME";
    if (command != nullptr)
        return usage_error(context, "unexpected argument " + config::quoted_value(word) + "; usage: " +
                                        command->usage() + (context.command == "status" ? network_hint : ""));
    if (const auto other = replacement_of(context.command.empty() ? word : context.command + " " + word);
        !other.empty())
        return CommandError{
            "unknown command " + config::quoted_value(word) + (context.command.empty() ? network_hint : ""),
            other, exit_usage};
    return usage_error(context, "unknown command " + config::quoted_value(word) + "; " +
                                    suggestion(word, words_after(context.command)));
}

// CLI11 reads `--name=` as `--name`, so an unset shell variable would give the option the next word.
std::vector<std::string> with_empty_values(const Context& context, const std::vector<std::string>& words) {
    std::map<std::string, bool> takes_value;
    auto parameters = global_options();
    for (const auto& command : all_commands())
        std::ranges::copy(command.all_parameters(), std::back_inserter(parameters));
    for (const auto& option : parameters)
        if (option.is_option())
            takes_value[option.name] = takes_value[option.alias] = option.value != Value::none;
    takes_value.erase("");

    std::vector<std::string> out;
    bool is_value = false, options_ended = false;
    for (const auto& word : words) {
        const bool is_option = !std::exchange(is_value, false) && !options_ended;
        const bool is_empty = word.ends_with('=');
        const auto found =
            is_option ? takes_value.find(word.substr(0, word.size() - (is_empty ? 1 : 0))) : takes_value.end();
        options_ended = options_ended || (is_option && word == "--");
        if (found == takes_value.end() || !is_empty) {
            out.push_back(word);
            is_value = found != takes_value.end() && found->second;
        } else if (found->second) {
            out.insert(out.end(), {found->first, ""});
        } else {
            throw usage_error(context, found->first + " takes no value");
        }
    }
    return out;
}

// `--reason --dry-run` would take the flag for the reason, and make the change. Other values may begin with a
// dash.
void check_no_flag_is_a_value(const Context& context, const Command& command,
                              const std::vector<std::string>& words) {
    auto options = command.all_parameters();
    std::ranges::copy(global_options(), std::back_inserter(options));
    const auto option_named = [&](const std::string& word) {
        return std::ranges::find_if(options, [&](const Parameter& option) {
            return option.is_option() && !word.empty() && (word == option.name || word == option.alias);
        });
    };
    for (std::size_t i = 0; i + 1 < words.size() && words[i] != "--"; ++i) {
        const auto option = option_named(words[i]);
        if (option == options.end() || option->value == Value::none) continue;
        if (const auto& value = words[++i]; option_named(value) != options.end())
            throw usage_error(context,
                              option->name + " needs a value, but the option " + value + " follows it");
    }
}

int run_command_line(Context& context, std::vector<std::string> words) {
    if (!words.empty() && words.front() == "help") words.front() = "--help";
    words = with_empty_values(context, words);
    CLI::App root;
    declare_commands(root);
    try {
        std::vector<std::string> reversed{words.rbegin(), words.rend()};
        root.parse(reversed);
    } catch (const CLI::ParseError& error) {
        throw usage_error(context, with_masked_url(error.what()));
    }
    const CLI::App* chosen = &root;
    while (!chosen->get_subcommands().empty()) {
        chosen = chosen->get_subcommands().front();
        context.command += (context.command.empty() ? "" : " ") + chosen->get_name();
    }
    read_values(root, global_options(), context);
    if (context.value("--output") == "json") context.format = Format::json;
    if (context.has("--help") || context.has("--version")) {
        context.out << (context.has("--help") ? help_text(context.command)
                                              : "conductorctl version " CONDUCTOR_VERSION "\n");
        return exit_ok;
    }

    const auto commands = all_commands();
    const auto found = std::ranges::find(commands, context.command, &Command::name);
    const auto* command = found == commands.end() ? nullptr : &*found;
    for (const auto& word : root.remaining(true))
        if (word != "--") throw unexpected_word(context, word, command);
    if (command == nullptr) {
        context.err << help_text(context.command);
        return exit_usage;
    }
    check_no_flag_is_a_value(context, *command, words);
    read_values(*chosen, command->all_parameters(), context);
    if (context.has("CLUSTER_FILE") && !context.is_typed("--cluster"))
        context.repeat_in_fixes("--cluster", context.list("CLUSTER_FILE"));
    if (context.has("--except") && !context.has("--all-networks"))
        throw usage_error(context, "--except needs --all-networks");
    select_chain(context);
    return context.has("--all-networks") ? run_on_all_networks(context) : command->run(context);
}

std::vector<std::string> member_ids(std::vector<std::string> options) {
    std::stringstream lines;
    Context context{lines, std::cerr};
    options.insert(options.end(), {"members", "--ids", "--timeout", "1s"});
    run_command_line(context, std::move(options));
    std::vector<std::string> ids;
    for (std::string id; std::getline(lines, id);) ids.push_back(id);
    return ids;
}

int run_program(std::vector<std::string> words) {
    if (!words.empty() && words.front() == "__complete") {
        std::cout << completions({words.begin() + 1, words.end()}, member_ids);
        return exit_ok;
    }
    Context context{std::cout, std::cerr};
    context.terminal = ::isatty(STDOUT_FILENO) == 1 && variable("TERM") != "dumb";
    context.color = context.terminal && variable("NO_COLOR").empty();
    try {
        return run_command_line(context, std::move(words));
    } catch (const CommandError& error) {
        if (context.json())
            context.out << json::Object{}
                               .add("error", error.what())
                               .add("fix", context.ready_to_paste(error.fix))
                               .text()
                        << '\n';
        return context.report(error);
    }
}

}  // namespace
}  // namespace conductor::conductorctl

int main(int argc, char** argv) {
    ::signal(SIGPIPE, SIG_IGN);
    try {
        return conductor::conductorctl::run_program({argv + 1, argv + argc});
    } catch (const std::exception& error) {
        std::cerr << "conductorctl: " << error.what() << '\n';
        return conductor::conductorctl::exit_failed;
    }
}
