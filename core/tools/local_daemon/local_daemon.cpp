#include "core/tools/local_daemon/local_daemon.hpp"

#include <algorithm>

#include "core/config/packaged_chain.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"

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

// Empty for a valid name. The line is not quoted, because it may contain a secret.
std::string_view name_problem(std::string_view name) {
    if (text::without_byte_order_mark(name) != name) return "it begins with a byte order mark";
    if (name.starts_with("export ")) return "systemd does not accept `export`";
    const auto valid = [](char c) { return text::is_letter(c) || text::is_digit(c) || c == '_'; };
    if (name.empty() || text::is_digit(name.front()) || !std::ranges::all_of(name, valid))
        return "it is not of the form NAME=VALUE";
    return {};
}

void read_env_file(const std::string& path, std::string_view content, Environment& into,
                   std::vector<std::string>& problems) {
    // The bytes are parsed as they are, because systemd too stumbles over a byte order mark.
    if (const auto file = text::as_text(content); !file) problems.push_back(path + ":" + file.error().text);
    if (content.find('\0') != std::string_view::npos) return;  // UTF-16: no line can be read
    std::vector<std::string> ignored;
    auto variables = parse_environment_file(content, &ignored);
    for (const auto& line : ignored) problems.push_back(text::concat(path, ":", line));
    for (const auto& name : read_environment(variables).unknown)
        problems.push_back(text::concat(path, ": unknown variable ", name));
    into.merge(variables);
}

}  // namespace

Environment parse_environment_file(std::string_view content, std::vector<std::string>* ignored) {
    std::string lines{content};  // systemd also ends a line at a lone carriage return
    for (std::size_t at = 0; at < lines.size(); ++at)
        if (lines[at] == '\r' && lines[at + 1] != '\n') lines[at] = '\n';
    content = lines;
    Environment out;
    for (std::ptrdiff_t number = 1; !content.empty();) {
        const auto report = [&](std::string_view reason) {
            if (ignored != nullptr) ignored->push_back(text::concat(std::to_string(number), ": ", reason));
        };
        const auto before = content;
        const auto line = content.substr(0, content.find('\n'));
        const auto equals = line.find('=');
        const auto visible = text::trim(text::without_byte_order_mark(line));
        const bool comment = visible.empty() || visible.find_first_of("#;") == 0;
        const bool assigns = equals != std::string_view::npos && !comment;
        content.remove_prefix(std::min(content.size(), (assigns ? equals : line.size()) + 1));
        auto value = assigns ? take_value(content) : "";
        const auto name = assigns ? text::trim(line.substr(0, equals)) : "";
        if (const auto problem = name_problem(name); problem.empty()) {
            if (value.find("\nOP_CONDUCTOR_") != std::string::npos)
                report("a quote is not closed, so the next lines belong to this value");
            out[std::string{name}] = std::move(value);
        } else if (!comment) {
            report(text::concat("the line is ignored: ", problem));
        }
        number += std::ranges::count(before.substr(0, before.size() - content.size()), '\n');
    }
    return out;
}

LocalDaemon find_local_daemon(Environment environment, const Files& files, const std::string& env_file,
                              Environment of_service) {
    const std::string port_variable = "OP_CONDUCTOR_RPC_PORT";
    const bool caller_sets_port = environment.contains(port_variable);
    LocalDaemon out;
    Dependencies deps;
    deps.environment = std::move(environment);
    deps.files = files;
    if (const auto content = files.read(env_file))
        read_env_file(env_file, content->text, deps.environment, out.problems);
    else if (files.exists(env_file))
        out.problems.push_back("open " + env_file + ": " + content.error().text);
    deps.environment.merge(of_service);
    // The defaults of the unit, which apply unless the file sets these variables.
    const auto toml = (std::filesystem::path{env_file}.parent_path() / "conductord.toml").string();
    if (env_file != packaged_env_file && files.exists(toml))
        deps.environment.emplace("OP_CONDUCTOR_CONFIG", toml);
    if (const auto chain = PackagedChain::of_file(env_file); !chain.instance.empty()) {
        deps.environment.emplace("OP_CONDUCTOR_CONFIG", toml);
        deps.environment.emplace("OP_CONDUCTOR_RAFT_STORAGE_DIR", chain.storage());
    }
    out.settings = load_unchecked(deps, out.problems);
    out.variables = deps.environment;

    auto host = out.settings.rpc.addr;
    if (host.empty() || host == "0.0.0.0" || host == "::") host = "127.0.0.1";
    if (host.find(':') != std::string::npos) host = "[" + host + "]";
    out.rpc_url = "http://" + host + ":" + std::to_string(out.settings.rpc.port);
    if (out.settings.values.given("rpc.port")) out.rpc_source = out.settings.values.origin("rpc.port");
    if (out.rpc_source == port_variable && !caller_sets_port) out.rpc_source = env_file;
    return out;
}

}  // namespace conductor::config
