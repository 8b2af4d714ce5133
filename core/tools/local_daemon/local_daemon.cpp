#include "core/tools/local_daemon/local_daemon.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

// Removes the text up to and including `end` from `rest`, and returns it without escapes.
std::string take_until(std::string_view& rest, char end) {
    std::string out;
    std::size_t at = 0;
    for (; at < rest.size() && rest[at] != end; ++at) {
        const bool escape =
            rest[at] == '\\' && at + 1 < rest.size() && end != '\'' &&
            (end != '"' || std::string_view{"\"\\`$\n"}.find(rest[at + 1]) != std::string_view::npos);
        if (escape) ++at;
        if (!escape || rest[at] != '\n') out += rest[at];
    }
    rest.remove_prefix(std::min(at + 1, rest.size()));
    return out;
}

// A value is any number of quoted parts, followed by the unquoted rest of the line.
std::string take_value(std::string_view& rest) {
    std::string value;
    while (rest.find_first_of(" \t\"'") == 0) {
        const char first = rest.front();
        rest.remove_prefix(1);
        if (first == '"' || first == '\'') value += take_until(rest, first);
    }
    return value.append(text::trim(take_until(rest, '\n')));
}

}  // namespace

Environment parse_environment_file(std::string_view content) {
    Environment out;
    while (!content.empty()) {
        const auto line = content.substr(0, content.find('\n'));
        const auto equals = line.find('=');
        const std::string name{text::trim(line.substr(0, equals))};
        const bool assigns = equals != std::string_view::npos && name.find_first_of("#;") != 0;
        content.remove_prefix(std::min(content.size(), (assigns ? equals : line.size()) + 1));
        if (assigns) out[name] = take_value(content);
    }
    return out;
}

LocalDaemon find_local_daemon(Environment environment, const Files& files, const std::string& env_file) {
    const std::string port_variable = "OP_CONDUCTOR_RPC_PORT";
    const bool caller_sets_port = environment.contains(port_variable);
    LocalDaemon out;
    Dependencies deps;
    deps.environment = std::move(environment);
    deps.files = files;
    if (const auto content = files.read(env_file))
        deps.environment.merge(parse_environment_file(content->text));
    else if (files.exists(env_file))
        out.problems.push_back("open " + env_file + ": " + content.error().text);
    out.settings = load_unchecked(deps, out.problems);

    auto host = out.settings.rpc.addr;
    if (host.empty() || host == "0.0.0.0" || host == "::") host = "127.0.0.1";
    if (host.find(':') != std::string::npos) host = "[" + host + "]";
    out.rpc_url = "http://" + host + ":" + std::to_string(out.settings.rpc.port);
    if (out.settings.values.given("rpc.port")) out.rpc_source = out.settings.values.origin("rpc.port");
    if (out.rpc_source == port_variable && !caller_sets_port) out.rpc_source = env_file;
    return out;
}

}  // namespace conductor::config
