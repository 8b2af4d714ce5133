// Reads the input as each file that has no fuzzer of its own: cluster file, the monitor's YAML, env file,
// rollup.json and network profile. Each reader must give a result or a message.
#include <sstream>
#include <string>
#include <vector>

#include "core/config/rollup_config.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text_file.hpp"
#include "core/opstack/bindings/chain_facts.hpp"
#include "core/plugin/profiles/profile_text.hpp"
#include "core/tools/conductorctl/cluster/cluster_file.hpp"
#include "core/tools/conductorctl/monitor/config_file.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"
#include "tests/fuzz/memory_file.hpp"

using namespace conductor;

namespace {

// Replaces `cert_path`, so that the input cannot make the reader open another file.
constexpr const char* no_authorities = "/dev/null";

void check_refusal(const conductorctl::CommandError& error, const std::string& path) {
    CONDUCTOR_CHECK(error.code == conductorctl::exit_usage);
    CONDUCTOR_CHECK(std::string_view{error.what()}.find(path) != std::string_view::npos);
}

void read_as_cluster_file(const std::string& path) {
    std::ostringstream output;
    conductorctl::Context context{output, output};
    context.values = {{"--cluster", {path}}, {"--cert", {no_authorities}}};
    try {
        const auto file = conductorctl::read_cluster_file(context);
        CONDUCTOR_CHECK(!file.members.empty());
        for (const auto& member : file.members) {
            CONDUCTOR_CHECK(!member.conductor.url.host.empty());
            CONDUCTOR_CHECK(file.find(member.id) == &member);
        }
    } catch (const conductorctl::CommandError& error) {
        check_refusal(error, path);
    }
}

void read_as_monitor_file(const std::string& path) {
    try {
        const auto config = conductorctl::monitor::read_config(path, no_authorities);
        CONDUCTOR_CHECK(!config.nodes.empty() && config.poll_interval > Duration{});
    } catch (const conductorctl::CommandError& error) {
        check_refusal(error, path);
    }
}

void read_as_env_file(const std::string& content) {
    std::vector<std::string> ignored;
    for (const auto& [name, value] : config::parse_environment_file(content, &ignored))
        CONDUCTOR_CHECK(!name.empty() && name.find_first_of(" \n=#") == std::string::npos);
}

void read_as_rollup_config(const std::string& content) {
    CONDUCTOR_CHECK(json::View::parse(content).exists() != text::json_problem(content).has_value());
    if (!opstack::facts_in_rollup_config(content).contains("chain_id"))
        CONDUCTOR_CHECK(!config::rollup_config_problems(content).empty());
}

void read_as_profile(const std::string& content) {
    const auto profile = plugin::read_profile_text(content, "p.toml");
    CONDUCTOR_CHECK(profile || profile.error().text.starts_with("p.toml:"));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string content(data, data + size);
    const auto path = fuzz::path_of(content);
    read_as_cluster_file(path);
    read_as_monitor_file(path);
    read_as_env_file(content);
    read_as_rollup_config(content);
    read_as_profile(content);
    return 0;
}
