#include "core/tools/conductorctl/context.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "core/config/packaged_chain.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/near_name.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/conductorctl/cluster/cluster_file.hpp"
#include "core/tools/conductorctl/cluster/surroundings.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {

std::vector<std::string> Context::list(std::string_view name) const {
    const auto found = values.find(name);
    return found == values.end() ? std::vector<std::string>{} : found->second;
}

std::string Context::value(std::string_view name) const {
    const auto all = list(name);
    return all.empty() ? std::string{} : all.back();
}

Duration Context::duration(std::string_view name) const {
    return value_or_fail(read_duration(value(name)), exit_usage);
}

std::string Context::paint(const std::string& text, Color tint) const {
    return color ? painted(text, tint) : text;
}

std::size_t Context::line_width() const {
    winsize size{};
    const bool known = terminal && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    return known ? size.ws_col - 1U : std::string::npos;
}

config::LocalDaemon Context::local_daemon() const {
    if (surroundings != nullptr) return surroundings->local_daemon(*this);
    return real_surroundings()->local_daemon(*this);
}

config::PackagedChain Context::packaged_chain() const {
    return config::PackagedChain::of_file(value("--env-file"));
}

std::string Context::network_line(const std::string& known) const {
    const auto name = known.empty() ? value("--network") : known;
    return name.empty() ? "" : "Network: " + cluster_view::printable(name) + '\n';
}

void Context::warn(const std::string& text) const {
    if (warned.insert(text).second) err << "conductorctl: warning: " << cluster_view::printable(text) << '\n';
}

void Context::repeat_in_fixes(const std::string& option, const std::vector<std::string>& words) {
    for (const auto& word : words) {
        auto urls = option == "--rpc" ? urls_in_list(word) : std::vector{word};
        for (auto& url : urls) url = option == "--rpc" ? masked_url(url) : masked_urls(url);
        address_options += " " + option + " " + cluster_view::shell_word(text::join(urls, ","));
    }
}

std::string Context::ready_to_paste(std::string fix) const {
    const std::string_view program{"conductorctl "};
    for (auto at = fix.find(program); at != std::string::npos; at = fix.find(program, at)) {
        auto end = at;
        for (bool quoted = false; end < fix.size() && (quoted || fix[end] != ';'); ++end) {
            if (fix[end] == '\'' && (quoted || fix[end - 1] != '\\')) quoted = !quoted;
        }
        const auto words = fix.substr(at, end - at);
        const bool complete = words.ends_with("--help") || words.ends_with("URL") || words.ends_with("FILE");
        if (!complete) fix.insert(end, address_options);
        at = complete ? end : end + address_options.size();
    }
    return cluster_view::printable(fix);
}

int Context::report(const CommandError& error) const {
    out.flush();
    err << "conductorctl: " << cluster_view::printable(error.what()) << '\n';
    if (!error.fix.empty()) err << "  -> " << ready_to_paste(error.fix) << '\n';
    return error.code;
}

bool Context::confirm(const std::string& plan, const std::string& network) const {
    if (has("--yes") || ::isatty(STDIN_FILENO) != 1) return false;
    // Ansible leaves a terminal on standard input, but captures all output.
    const bool sees_errors = ::isatty(STDERR_FILENO) == 1;
    if (!sees_errors && ::isatty(STDOUT_FILENO) != 1)
        throw CommandError{
            "cannot ask for confirmation, because no output goes to a terminal; nothing was changed",
            "Repeat the command with --yes."};
    out.flush();
    (sees_errors ? err : out) << plan << network_line(network) << "Proceed? [y/N] " << std::flush;
    std::string line;
    std::getline(std::cin, line);
    const auto word = text::lower(text::trim(line));
    if (word != "y" && word != "yes") throw CommandError{"cancelled; nothing was changed"};
    return true;
}

std::string suggestion(const std::string& wrong, const std::vector<std::string>& names) {
    if (const auto near = near_name(wrong, names)) return "did you mean " + go_quote(*near) + "?";
    return names.empty() ? "there is none" : "choose from: " + text::join(names, ", ");
}

Result<Duration, ErrorText> read_duration(const std::string& text) {
    const bool bare_number = text.find_first_not_of("0123456789.") == std::string::npos;
    const auto read = parse_go_duration(bare_number ? text + "s" : text);
    if (!read) return ErrorText{go_quote(text) + " is not a duration such as 500ms, 30s or 1h30m"};
    if (*read < std::chrono::milliseconds{10} || *read > std::chrono::days{365})
        return ErrorText{go_quote(text) + " is not between 10ms and 8760h"};
    return *read;
}

}  // namespace conductor::conductorctl
