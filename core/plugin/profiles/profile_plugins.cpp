#include "core/plugin/profiles/profile_plugins.hpp"

#include <conductor/plugin.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/process/child.hpp"
#include "core/plugin/process/rehearsal.hpp"

namespace conductor::plugin {
namespace {

constexpr const char* list_option = "plugins.profiles";
constexpr std::size_t longest_network_name = 255;  // as for the name of a profile file
// The child limits each step itself. This ends a child that cannot; it exceeds loading, creating and stopping.
constexpr std::chrono::seconds child_allowance{15};
constexpr std::chrono::hours longest_call{1};

/// The child writes records of the form `<tag><size>:<bytes>`.
enum class Record : char { step = 's', problem = 'e', name = 'n', profile = 'p', end = '.' };

void write_record(int out, Record tag, const std::string& bytes) {
    write_all(out, static_cast<char>(tag) + std::to_string(bytes.size()) + ":" + bytes);
}

struct ChildReport {
    std::string step{"its constructors or describe()"};  ///< the last one that has begun
    std::vector<std::string> problems;
    ProviderAnswers answers;
    bool complete{false};
};

/// Stops at a record that is cut or malformed.
ChildReport read_records(std::string_view written) {
    ChildReport report;
    for (auto colon = written.find(':'); colon != 0 && colon != std::string_view::npos;
         colon = written.find(':')) {
        const auto size = text::to_integer<std::size_t>(written.substr(1, colon - 1));
        if (!size || *size > written.size() - colon - 1) break;
        const auto bytes = written.substr(colon + 1, *size);
        const auto tag = static_cast<Record>(written.front());
        if (tag == Record::step) report.step = sanitize_text(bytes);
        if (tag == Record::problem) report.problems.emplace_back(bytes);
        if (tag == Record::name) report.answers.names.emplace_back(bytes);
        if (tag == Record::profile) report.answers.profile = bytes;
        if (tag == Record::end) report.complete = true;
        written.remove_prefix(colon + 1 + *size);
    }
    return report;
}

bool is_network_name(const std::string& name) {
    return name.size() <= longest_network_name &&
           std::ranges::all_of(name, [](unsigned char c) { return c > ' ' && c < 0x7F; });
}

/// Empty if the answers make sense.
std::string fault_of(const ProviderAnswers& answers) {
    for (const auto& name : answers.names)
        if (!is_network_name(name))
            return "lists \"" + sanitize_text(name.substr(0, 64)) +
                   "\"; the name of a network has at most 255 ASCII characters and no space";
    if (!answers.profile) {
        if (std::ranges::count(answers.names, answers.network) == 0) return {};
        return "lists the network \"" + answers.network + "\" but has no profile of it";
    }
    const auto read = read_profile_text(*answers.profile, "profile of " + answers.network);
    return read ? std::string{} : "returned an invalid profile: " + sanitize_text(read.error().text);
}

// Profiles are read before the configuration is complete, so no endpoint exists yet.
std::string endpoint_refusal(const Descriptor& descriptor, const std::vector<config::TomlEntry>& given) {
    for (const auto& spec : descriptor.options)
        if (spec.type == OptionType::endpoint &&
            (spec.required || spec.fallback ||
             std::ranges::count(given, spec.key, &config::TomlEntry::key) != 0))
            return "needs an endpoint for its option \"" + spec.key + "\", but profile plugins get none";
    return {};
}

/// One entry of the list.
class ProfilePlugin {
public:
    ProfilePlugin(const std::string& id, const config::Resolved& values, const config::PluginTables& tables) {
        const auto table = std::ranges::find(tables.profiles, id, &config::PluginInstance::plugin);
        if (table != tables.profiles.end()) table_ = *table;
        // Without a table, the origin of the list is the place: a flag, a variable, or a key with its line.
        const auto place =
            table == tables.profiles.end() ? Place{values.origin(list_option)} : table_.plugin_place;
        request_ = {id, CONDUCTOR_NETWORK_PROFILE, "network profile", place, table_.sha256.value_or("")};
    }

    [[nodiscard]] const LibraryRequest& request() const { return request_; }
    [[nodiscard]] const std::vector<config::TomlEntry>& options() const { return table_.options.entries; }

    [[nodiscard]] std::string problem(const std::string& what) const {
        return to_prefix(request_.place) + subject() + " " + what;
    }

    [[nodiscard]] Result<ProviderAnswers, std::vector<std::string>> ask(
        const Installed& found, const std::string& network, const std::optional<Rehearsal>& rehearsal) const {
        const auto work = [&](int out) {
            ::dup2(STDERR_FILENO,
                   STDOUT_FILENO);  // what the plugin prints must not enter this program's output
            for (const auto& text : answer(found, network, rehearsal, out))
                write_record(out, Record::problem, text);
            write_record(out, Record::end, {});
        };
        const auto child =
            in_child(work, std::chrono::ceil<std::chrono::milliseconds>(child_allowance + 2 * call_limit()));
        auto report = read_records(child.written);
        if (!report.complete) {
            const auto how = child.failure.empty() ? "its answer is damaged" : child.failure;
            return std::vector{problem("failed in " + report.step + ": " + how)};
        }
        if (!report.problems.empty()) return std::move(report.problems);
        report.answers.network = network;
        if (const auto fault = fault_of(report.answers); !fault.empty()) return std::vector{problem(fault)};
        return std::move(report.answers);
    }

private:
    [[nodiscard]] std::string subject() const { return "plugin \"" + sanitize_text(request_.id) + "\""; }

    [[nodiscard]] std::chrono::nanoseconds call_limit() const {
        return std::min<std::chrono::nanoseconds>(table_.timeout.value_or(profile_call_limit), longest_call);
    }

    /// Runs in the child. Writes the steps and the answers, and returns the problems.
    [[nodiscard]] std::vector<std::string> answer(const Installed& found, const std::string& network,
                                                  const std::optional<Rehearsal>& rehearsal, int out) const {
        const auto variables = config::process_environment();
        if (rehearsal)
            if (const auto dropped = rehearsal->drop_rights_and_variables(); !dropped)
                return {problem("is not asked: " + dropped.error().text)};
        bool hung = false;
        const auto loaded = Registry::load_in_time(request_, found, hung);
        if (!loaded) return {loaded.error().text};
        const auto& descriptor = *loaded->descriptor;
        if (const auto refusal = endpoint_refusal(descriptor, table_.options.entries); !refusal.empty())
            return {problem(refusal)};
        auto options =
            check_options(subject(), request_.place, descriptor, table_.options.entries, {}, variables);
        if (!options) return options.error();
        const auto begins = [out](const char* call) { write_record(out, Record::step, call); };
        const auto answers = ask_provider(*loaded, std::move(*options), network, call_limit(), begins);
        if (!answers) return {problem(answers.error().text)};
        for (const auto& name : answers->names) write_record(out, Record::name, name);
        if (answers->profile) write_record(out, Record::profile, *answers->profile);
        return {};
    }

    config::PluginInstance table_;
    LibraryRequest request_;
};

}  // namespace

std::string profile_plugin_refusal(const LoadedPlugin& loaded, const std::vector<config::TomlEntry>& given) {
    if (auto refusal = endpoint_refusal(*loaded.descriptor, given); !refusal.empty()) return refusal;
    const auto options = check_options("plugin", {}, *loaded.descriptor, given, {});
    if (!options) return {};
    const auto ask = [&](const std::string& network) {
        return ask_provider(loaded, *options, network, profile_call_limit, [](const char*) {});
    };
    const auto listed = ask({});
    if (!listed) return listed.error().text;
    for (const auto& network : listed->names) {
        const auto answers = ask(network);
        if (auto fault = answers ? fault_of(*answers) : answers.error().text; !fault.empty()) return fault;
    }
    return {};
}

std::vector<std::string> NetworkProviders::choose(const Registry& registry, const config::Resolved& values,
                                                  const config::PluginTables& tables,
                                                  const std::string& network, bool starts) {
    const bool first = !std::exchange(asked_, true);
    std::vector<std::string> problems;
    std::set<std::string> seen;
    for (const auto& id : values.list(list_option)) {
        const ProfilePlugin plugin{id, values, tables};
        if (!seen.insert(id).second) {
            problems.push_back(plugin.problem("is listed twice"));
            continue;
        }
        const auto found = registry.find(plugin.request());
        if (!found) problems.push_back(found.error().text);
        if (!found || !first) continue;
        const auto rehearsal = starts ? std::nullopt : std::make_optional<Rehearsal>(values, tables);
        if (auto answers = plugin.ask(*found, network, rehearsal))
            answered_.push_back({id, plugin.options(), std::move(*answers)});
        else
            for (const auto& problem : answers.error()) problems.push_back(problem);
    }
    return problems;
}

std::vector<NetworkProvider> NetworkProviders::all() const {
    auto providers = answered_;
    for (auto& bundled : network_providers()) providers.push_back(std::move(bundled));
    return providers;
}

}  // namespace conductor::plugin
