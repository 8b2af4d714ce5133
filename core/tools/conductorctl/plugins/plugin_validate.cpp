// `plugin validate`: runs the conformance suite in a child process, which reports each rule through a pipe.
#include <algorithm>
#include <charconv>
#include <ostream>
#include <sstream>

#include "core/lib/base/json_write.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/loading/library.hpp"
#include "core/plugin/process/child.hpp"
#include "core/plugin/profiles/profile_plugins.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/conformance.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"

namespace conductor::conductorctl {
namespace {

/// The progress of the child. If it crashed or hung, `unfinished` names the rule that was running.
struct ValidationResult {
    std::vector<RuleResult> lines;
    std::string unfinished;
    bool finished{false};
};

// Fields end with a unit separator, lines with a record separator: sanitized text contains neither.
constexpr char field_end = '\x1f';
constexpr char line_end = '\x1e';

std::string encoded(char tag, const std::vector<std::string>& fields) {
    std::string out{tag};
    for (const auto& field : fields) out += plugin::sanitize_text(field) + field_end;
    return out + line_end;
}

ValidationResult decoded(const std::string& written) {
    ValidationResult out;
    std::istringstream lines{written};
    for (std::string line; std::getline(lines, line, line_end);) {
        if (line.empty()) continue;
        std::vector<std::string> fields;
        std::istringstream in{line.substr(1)};
        for (std::string field; std::getline(in, field, field_end);) fields.push_back(field);
        fields.resize(3);
        if (line[0] == 'b') out.unfinished = fields[0];
        if (line[0] == 'e') {
            out.lines.push_back({fields[0], fields[1], fields[2]});
            out.unfinished.clear();
        }
        if (line[0] == 'f') out.finished = true;
    }
    return out;
}

/// What the daemon demands beyond the SDK's suite.
std::string daemons_refusal(const plugin::LoadedPlugin& loaded, const std::vector<config::TomlEntry>& given) {
    const auto& kind = loaded.descriptor->kind;
    if (kind == CONDUCTOR_NETWORK_PROFILE) return plugin::profile_plugin_refusal(loaded, given);
    const bool known = kind == CONDUCTOR_HEALTH_CHECK || kind == CONDUCTOR_OBSERVER ||
                       kind == CONDUCTOR_SEQUENCER_DRIVER || kind == CONDUCTOR_LEADER_TRANSFER;
    return known ? "" : "the daemon uses no plugin of the kind " + kind;
}

void validate_in_child(int out, const plugin::Rehearsal& rehearsal, const ChosenLibrary& chosen,
                       const std::string& id, const std::vector<std::string>& values) {
    const auto begins = [out](const std::string& name) { plugin::write_all(out, encoded('b', {name})); };
    const auto ended = [out](const RuleResult& step) {
        plugin::write_all(out, encoded('e', {step.name, step.problem, step.note}));
    };
    begins("it can be mapped");
    const auto library = load_for_rehearsal(rehearsal, chosen);
    ended({"it can be mapped", library ? "" : library.error().text, {}});
    if (library) {
        const auto& plugins = (*library)->plugins;
        const auto descriptor = std::ranges::find(plugins, id, &plugin::Descriptor::id);
        if (descriptor != plugins.end()) {
            const auto given = options_from_set(**library, *descriptor, values);
            run_conformance_suite(**library, *descriptor, given, {begins, ended});
            constexpr const char* accepted = "the daemon accepts it";
            begins(accepted);
            ended({accepted, daemons_refusal({*library, &*descriptor}, given), {}});
        }
    }
    plugin::write_all(out, encoded('f', {}));
}

}  // namespace

int plugin_validate(const Context& context) {
    const auto chosen = choose(context, context.value("PLUGIN"));
    const auto limit = std::chrono::ceil<std::chrono::milliseconds>(context.duration("--limit"));
    const auto rehearsal = rehearsal_of(context);
    std::size_t problems = 0;
    Table table{{"plugin", "check", "result", "detail"}};
    for (const auto& note : chosen.notes) {
        const auto end = plugin::in_child(
            [&](int out) { validate_in_child(out, rehearsal, chosen, note.id, context.list("--set")); }, limit);
        auto result = decoded(end.written);
        if (!result.finished)
            result.lines.push_back(
                {result.unfinished.empty() ? "the suite" : result.unfinished,
                 "the plugin " + (end.failure.empty() ? std::string{"ended the validation"} : end.failure),
                 {}});
        if (end.left != 0)
            result.lines.push_back(
                {"no process is left behind", std::to_string(end.left) + " processes were still running", {}});
        for (const auto& line : result.lines) {
            if (!line.problem.empty()) ++problems;
            table.add({plugin::sanitize_text(note.id), line.name, line.problem.empty() ? "ok" : "FAILED",
                       line.problem.empty() ? line.note : line.problem});
        }
    }
    const auto refused = refusal(context, chosen);
    if (context.json()) {
        context.out << json::Object{}
                           .add("path", chosen.file.string())
                           .add("valid", problems == 0)
                           .add("refused", refused)
                           .raw("checks", table.json())
                           .text()
                    << '\n';
    } else {
        context.out << table.text() << '\n'
                    << (problems == 0 ? "valid"
                                      : std::to_string(problems) + (problems == 1 ? " problem" : " problems"))
                    << '\n';
        if (!refused.empty()) context.out << "the daemon would not load it from this path: " << refused << '\n';
    }
    return problems == 0 ? exit_ok : exit_failed;
}

}  // namespace conductor::conductorctl
