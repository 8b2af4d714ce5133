#include "core/config/load.hpp"

#include <algorithm>
#include <utility>

#include "core/config/addresses.hpp"
#include "core/config/derived_limits.hpp"
#include "core/config/dump.hpp"
#include "core/config/flags.hpp"
#include "core/config/help.hpp"
#include "core/config/raw_value.hpp"
#include "core/config/remedies.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/validate.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"

namespace conductor::config {
namespace {

using logging::DeferredLine;
using logging::Level;

DeferredLine application_failed(const std::string& message) {
    return {Level::crit, "Application failed", {{"message", message}}};
}

constexpr const char* read_error_prefix = "failed to read config: ";

// The files of editors, macOS and Kubernetes.
bool is_left_by_a_tool(std::string_view name) {
    return name.starts_with(".#") || name.starts_with("._") || name.ends_with('~') ||
           (name.starts_with('.') && !name.ends_with(".toml"));
}

class Loader {
public:
    Loader(std::span<const std::string> arguments, const Dependencies& deps)
        : deps_{deps}, variables_{read_environment(deps.environment)}, flags_{parse_flags(arguments)} {
        out_.log.color = deps.output_is_terminal;
        apply_sources();
        for (const auto& problem : variables_.malformed) problems_.push_back({read_error_prefix, problem});
        for (const auto& problem : flags_.malformed) problems_.push_back({read_error_prefix, problem});
    }

    Loaded run() {
        if (!variables_.problems.empty() || flags_.problem) return refuse_usage();
        if (flags_.help) return finish({0, help(), {}});
        if (flags_.version) return finish({0, version_text(deps_.version), {}});

        auto settings = read_settings();
        find_problems(settings);
        log_notes();
        settings.network.rollup_config = read_rollup_config();
        out_.log = settings.log;
        out_.effective = effective_json(values_, file_, settings.peers.rpc);
        for (const auto& problem : problems_) out_.problems.push_back(problem.prefix + problem.text);

        if (values_.flag("check-config")) {
            if (problems_.empty()) out_.checked = std::move(settings);
            return finish(check_result(out_.problems));
        }
        if (!problems_.empty())
            return finish({1, {}, application_failed("failed to setup: " + joined(problems_))});
        out_.lines.push_back({Level::info, "effective configuration", {{"config", out_.effective}}});
        out_.outcome = std::move(settings);
        return std::move(out_);
    }

    Settings read_settings() {
        read_files();
        apply_sources();
        if (is_compat_go()) {
            values_ = Resolved{true};
            apply_sources();
        } else {
            take_id_from_prefix();
        }
        apply_profile();
        auto settings = make_settings(values_, file_, deps_.output_is_terminal);
        settings.peers.rpc = peers();
        settings.network.unknown = unknown_network_;
        settings.network.facts = facts_;
        add_fork_overrides(settings.network);
        return settings;
    }

    /// The problems found while reading. Variables come first, as in op-conductor.
    [[nodiscard]] std::vector<std::string> input_problems() const {
        auto all = variables_.problems;
        if (flags_.problem) all.push_back(*flags_.problem);
        for (const auto& problem : problems_) all.push_back(problem.text);
        return all;
    }

private:
    Loaded finish(Exit exit) {
        out_.outcome = std::move(exit);
        return std::move(out_);
    }

    void warn(std::string message, decltype(DeferredLine::fields) fields) {
        out_.lines.push_back({Level::warn, std::move(message), std::move(fields)});
    }

    // The files may name profile plugins. The help is also printed if a file or a plugin is broken.
    std::string help() {
        read_files();
        apply_sources();
        for (const auto& problem : choose_providers(false))
            warn("the networks of a profile plugin are not listed", {{"err", problem}});
        return help_text(deps_.version, deps_.networks());
    }

    [[nodiscard]] std::vector<std::string> choose_providers(bool starts) const {
        return deps_.choose_providers ? deps_.choose_providers(values_, file_, starts)
                                      : std::vector<std::string>{};
    }

    Loaded refuse_usage() {
        if (values_.flag("check-config")) return finish(check_result(input_problems()));
        const auto problem = text::join(input_problems(), "; ");  // before help() adds those of the files
        return finish({1, "Incorrect Usage: " + problem + "\n\n" + help(), application_failed(problem)});
    }

    [[nodiscard]] bool is_compat_go() const { return values_.text("compat") == "go"; }

    void apply_sources() {
        for (const auto& assignment : file_.options) values_.set(assignment);
        for (const auto& assignment : variables_.set) values_.set(assignment);
        for (const auto& assignment : flags_.given) values_.set(assignment);
    }

    void read_files() {
        const auto& path = values_.text("config");
        if (path.empty()) return;
        const bool readable = (!values_.given("config") && !deps_.files.exists(path)) || read_one(path);
        const auto directory = path.substr(0, path.rfind('/') + 1) + "conf.d";  // npos + 1 is 0
        if (readable && deps_.files.exists(directory)) {
            const auto opened = deps_.files.read(directory);
            if (!opened && opened.error().text != "is a directory") cannot_open(directory, opened.error());
        }
        auto names = deps_.files.list(directory);
        std::ranges::sort(names);
        for (const auto& name : names)
            if (name.ends_with(".toml") && !name.starts_with('.'))
                read_one((directory + "/").append(name));
            else if (!is_left_by_a_tool(name))
                warn("ignoring a file whose name begins with a dot or does not end with .toml",
                     {{"path", text::concat(directory, "/", name)}});
        for (const auto& problem : file_.problems) problems_.push_back({read_error_prefix, problem});
    }

    bool read_one(const std::string& path) {
        const auto content = deps_.files.read(path);
        if (content)
            read_file(file_, content->text, path);
        else
            cannot_open(path, content.error());
        return content.has_value();
    }

    void cannot_open(const std::string& path, const ErrorText& error) {
        file_.incomplete = true;
        std::string advice;
        if (error.text == "permission denied") {
            const auto top = deps_.files.read(packaged_configuration);
            advice = configuration_advice(path, !top && top.error().text == "is a directory");
        }
        file_.problems.push_back("open " + masked_urls(path) + ": " + error.text + advice);
    }

    // op-conductor's runbook sets this variable, although op-conductor does not read it.
    void take_id_from_prefix() {
        const auto found = deps_.environment.find("RAFT_SERVER_ID_PREFIX");
        if (values_.given("raft.server.id") || found == deps_.environment.end() || found->second.empty())
            return;
        const auto* option = find_option("raft.server.id");
        std::vector<std::string> malformed;
        const auto id = check_raw_value(*option, found->first, found->second, malformed);
        for (const auto& problem : malformed) problems_.push_back({read_error_prefix, problem});
        values_.set({option, Value{id}, Source::variable, found->first});
        warn("OP_CONDUCTOR_RAFT_SERVER_ID is not set, RAFT_SERVER_ID_PREFIX serves as server id", {{"id", id}});
    }

    void add_fork_overrides(NetworkSettings& network) {
        auto forks = flags_.forks;
        for (const auto* weaker : {&variables_.forks, &std::as_const(file_.forks)})
            forks.insert(weaker->begin(), weaker->end());
        for (const auto& [name, time] : forks) {
            if (time) network.overrides.emplace(name, *time);
            out_.lines.push_back({Level::info,
                                  "accepting the override of a fork that this release does not know",
                                  {{"fork", name}, {"event", "fork_unknown"}}});
        }
    }

    void apply_profile() {
        // The other providers do not stand in for a failed plugin: their limits may be those that it replaces.
        if (const auto failed = choose_providers(!values_.flag("check-config")); !failed.empty()) {
            for (const auto& problem : failed) problems_.push_back({read_error_prefix, problem});
            file_.rejected.emplace("network.profile");
            return;
        }
        const auto network = values_.text("network");
        if (network.empty()) return derive_from_rollup_config();
        if (!deps_.profile) return;
        const auto profile = deps_.profile(network);
        if (!profile) return profile_failed(network, profile.error().text);
        facts_ = profile->facts;
        for (const auto& difference : profile->warnings)
            warn("profiles differ in the time of a fork",
                 {{"err", difference}, {"event", "fork_time_differs"}});
        apply_policy(*profile, "profile " + go_quote(network));
    }

    // op-conductor requires the limits, and so does compat=go.
    void derive_from_rollup_config() {
        const auto& path = values_.text("rollup.config");
        if (path.empty() || is_compat_go() ||
            std::ranges::none_of(missing_options(values_, file_), profile_sets))
            return;
        const auto file = deps_.files.read(path);
        if (!file) return;                   // read_rollup_config() warns
        std::vector<RollupProblem> ignored;  // read_rollup_config() warns
        ProfileContent chain{
            read_rollup_facts(json::View::parse(text::without_byte_order_mark(file->text)), ignored)};
        derive_limits(chain);
        std::erase_if(chain.policy, [this](const auto& limit) { return values_.given(limit.first); });
        apply_policy(chain, "rollup.config");
    }

    void apply_policy(const ProfileContent& profile, const std::string& source) {
        for (const auto& [name, written] : profile.policy) {
            const auto plugin = profile.plugin_of.find(name);
            const auto from = plugin == profile.plugin_of.end() ? "" : " of plugin " + go_quote(plugin->second);
            const auto origin = text::concat(source, from, ": ", name);
            const auto basis = profile.derived_from.find(name);
            const auto* option = find_option(name);
            if (option == nullptr)
                problems_.push_back({read_error_prefix, origin + ": no such option"});
            else if (const auto value = parse_value(*option, written))
                values_.set(
                    {option, *value, Source::profile, origin,
                     basis == profile.derived_from.end() ? "" : text::concat(basis->second, " of ", source)});
            else
                problems_.push_back({read_error_prefix, origin + ": " + value.error().reason});
        }
    }

    static bool profile_sets(const std::string& name) { return name.starts_with("healthcheck."); }

    // An unknown network is an error only if the operator relies on its profile for required options.
    void profile_failed(const std::string& network, const std::string& reason) {
        unknown_network_ = deps_.unknown_network && deps_.unknown_network(network);
        if (unknown_network_ && std::ranges::none_of(missing_options(values_, file_), profile_sets))
            return warn("unknown network, continuing without its profile",
                        {{"network", network}, {"hint", reason}, {"event", "network_unknown"}});
        file_.rejected.emplace("network.profile");
        problems_.push_back({"failed to read config: failed to load rollup config: ",
                             "invalid network: " + go_quote(network) + (reason.empty() ? "" : "; " + reason)});
    }

    // A flag or variable replaces the whole list of the files.
    [[nodiscard]] std::vector<PeerRpc> peers() const {
        if (!values_.given("peers.rpc")) return file_.peers;
        std::vector<PeerRpc> out;
        for (const auto& item : values_.list("peers.rpc"))
            if (auto peer = parse_peer(item)) out.push_back(std::move(*peer));
        return out;
    }

    // Omits the problems that only follow from an earlier one.
    void find_problems(const Settings& settings) {
        std::vector<Problem> found;
        for (const auto& name : missing_options(values_, file_))
            if (!file_.rejected.contains(name) &&
                !(profile_sets(name) && file_.rejected.contains("network.profile")))
                found.push_back(
                    {"failed to read config: missing required flags: ", "flag " + name + " is required"});
        for (auto& problem : validate(values_, settings.peers.rpc)) found.push_back(std::move(problem));
        weigh_doubts(found);

        // op-conductor starts despite a stray argument if the options before it suffice.
        if (flags_.flags_ignored && (!found.empty() || values_.flag("check-config")))
            return problems_.push_back({read_error_prefix, flags_.stray});
        if (!flags_.stray.empty())
            warn("ignoring the rest of the command line", {{"err", flags_.stray}, {"event", "stray_argument"}});
        if (!file_.incomplete) problems_.insert(problems_.end(), found.begin(), found.end());
    }

    // A member that already has data may have run with such a value, and the value may name that data. It must
    // still start after an upgrade.
    void weigh_doubts(std::vector<Problem>& found) {
        const auto& id = values_.text("raft.server.id");
        if (const auto& origin = values_.origin("raft.server.id"); id.starts_with('-'))
            file_.doubts.push_back(
                {origin, origin + ": must not begin with \"-\", which conductorctl reads as an option"});
        const bool has_data = !id.empty() && deps_.files.exists(values_.text("raft.storage.dir") + "/" + id);
        for (const auto& doubt : file_.doubts) {
            const auto sets = [&](const Option& option) { return values_.origin(option.name) == doubt.origin; };
            if (has_data || (!doubt.origin.empty() && std::ranges::none_of(options(), sets))) {
                warn("a value is probably a mistake", {{"err", doubt.problem}, {"event", "doubtful_value"}});
                continue;
            }
            if (!doubt.origin.empty())  // the doubt explains what else is wrong with this value
                std::erase_if(found, [&](const Problem& other) { return other.origin == doubt.origin; });
            problems_.push_back({read_error_prefix, doubt.problem});
        }
    }

    void check_token_file(const std::string& path) {
        const auto file = path.empty() ? FileText{} : deps_.files.read(path);
        if (file && text::trim(file->text).find('\n') != std::string_view::npos)
            warn("only the first line of a token file is used", {{"path", path}});
    }

    void log_notes() {
        for (const auto& peer : file_.peers) check_token_file(peer.token_file);
        for (const auto& endpoint : file_.endpoints) check_token_file(endpoint.token_file);
        for (const auto& replacement : file_.replaced_endpoints)
            warn("a later file replaces an endpoint for all plugins that use it",
                 {{"err", replacement}, {"event", "endpoint_replaced"}});
        if (!variables_.services.empty())
            warn(
                "ignoring the variables that Kubernetes sets for Services; enableServiceLinks: false removes "
                "them",
                {{"services", text::join(variables_.services, ",")}, {"event", "service_links_ignored"}});
        for (const auto& name : variables_.unknown)
            warn("Unknown env var", {{"prefix", "OP_CONDUCTOR"}, {"env_var", name}});
        const Resolved defaults;
        for (const auto& option : options()) {
            const std::string name{option.name};
            if (!option.no_effect.empty() && values_.value(name) != defaults.value(name))
                warn("option has no effect", {{"option", name}, {"why", std::string{option.no_effect}}});
            if (const auto* overridden = values_.overridden_profile(name))
                // No warning, because op-conductor requires these options beside its network.
                out_.lines.push_back({Level::info,
                                      "a setting overrides the network's profile",
                                      {{"option", values_.origin(name)},
                                       {"profile", masked_value(option, write_value(option, *overridden))},
                                       {"event", "profile_overridden"}}});
            if (name.ends_with("body-limit-mb") && values_.integer(name) > largest_body_mb)
                warn("body limit is reduced to 256 MB", {{"option", name}});
            if (option.need == Need::required_by_go && !values_.given(name) && !is_compat_go() &&
                problems_.empty())
                out_.lines.push_back({Level::info,
                                      "option is not set, using its default",
                                      {{"option", name}, {"value", std::string{option.default_value}}}});
        }
    }

    // Only checks that warn use the rollup configuration, so a missing or invalid file does not stop the start.
    std::string read_rollup_config() {
        const auto& path = values_.text("rollup.config");
        if (path.empty()) return {};
        if (!values_.text("network").empty() && !unknown_network_) {
            out_.lines.push_back(
                {Level::error,
                 "Cannot configure network and rollup-config at the same time, the rollup config is "
                 "ignored",
                 {{"network", values_.text("network")}, {"rollup_config", masked_urls(path)}}});
            return {};
        }
        const auto content = deps_.files.read(path);
        const auto file = text::as_text(content ? content->text : "");
        const auto json = file ? std::string_view{*file} : "";
        if (json::View::parse(json).is_object()) {
            for (const auto& problem : rollup_config_problems(json))
                warn("rollup config is not fully compared with the node",
                     {{"path", path}, {"err", problem}, {"event", "rollup_config_incomplete"}});
            return std::string{json};
        }
        const auto error =
            content ? "failed to decode rollup config: " +
                          (file ? other_kind_of_text(json).value_or(
                                      text::json_problem(json).value_or("not a JSON object"))
                                : file.error().text)
                    : "failed to read rollup config: open " + masked_urls(path) + ": " + content.error().text;
        warn("rollup config is not used", {{"path", masked_urls(path)}, {"err", error}});
        return {};
    }

    const Dependencies& deps_;
    const Variables variables_;
    const Flags flags_;
    FileContents file_;
    Resolved values_;
    bool unknown_network_{false};
    Profile facts_;
    std::vector<Problem> problems_;
    Loaded out_{{}, {}, Exit{}, {}, {}, {}};
};

}  // namespace

Loaded load(std::span<const std::string> arguments, const Dependencies& deps) {
    return Loader{arguments, deps}.run();
}

Settings load_unchecked(const Dependencies& deps, std::vector<std::string>& problems) {
    Loader loader{{}, deps};
    auto settings = loader.read_settings();
    for (auto& problem : loader.input_problems()) problems.push_back(std::move(problem));
    return settings;
}

Exit check_result(const std::vector<std::string>& problems) {
    if (problems.empty()) return {0, "the configuration is valid\n", {}};
    const auto count = std::to_string(problems.size()) + (problems.size() == 1 ? " problem\n" : " problems\n");
    return {1, text::join(problems, "\n") + "\n" + count, {}};
}

}  // namespace conductor::config
