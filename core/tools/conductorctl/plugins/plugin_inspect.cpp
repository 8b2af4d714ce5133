// `plugin inspect`: the notes of a library and, from a child process, its declarations.
#include <algorithm>
#include <ostream>

#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/loading/library.hpp"
#include "core/plugin/process/child.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/plugins/lookup.hpp"

namespace conductor::conductorctl {

using namespace std::chrono_literals;

namespace {

constexpr auto inspect_timeout = 10s;

const char* type_name(plugin::OptionType type) {
    switch (type) {
        case plugin::OptionType::boolean:
            return "true or false";
        case plugin::OptionType::integer:
            return "integer";
        case plugin::OptionType::real:
            return "number";
        case plugin::OptionType::string:
            return "text";
        case plugin::OptionType::duration:
            return "duration";
        case plugin::OptionType::bytes:
            return "size";
        case plugin::OptionType::choice:
            return "one of";
        case plugin::OptionType::endpoint:
            return "endpoint";
    }
    return "?";
}

std::string type_of(const plugin::OptionSpec& spec) {
    std::string out = spec.list ? std::string{"list of "} + type_name(spec.type) : type_name(spec.type);
    for (const auto& choice : spec.choices) out += " " + plugin::sanitize_text(choice);
    if (spec.secret) out += ", secret";
    return out;
}

Table options_of(const plugin::Descriptor& descriptor) {
    Table table{{"option", "type", "default", "live", "summary"}};
    for (const auto& spec : descriptor.options)
        table.add({plugin::sanitize_text(spec.key), type_of(spec),
                   spec.fallback   ? plugin::sanitize_text(*spec.fallback)
                   : spec.required ? "(required)"
                                   : "",
                   spec.live ? "yes" : "no", plugin::sanitize_text(spec.summary)});
    return table;
}

Table metrics_of(const plugin::Descriptor& descriptor) {
    Table table{{"metric", "type", "label", "summary"}};
    for (const auto& spec : descriptor.metrics)
        table.add({plugin::sanitize_text(spec.name), spec.counter ? "counter" : "gauge",
                   plugin::sanitize_text(spec.label), plugin::sanitize_text(spec.summary)});
    return table;
}

/// Loads the library and describes the chosen plugins. Runs in the child process.
std::string declared(const plugin::Rehearsal& rehearsal, const ChosenLibrary& chosen, Format format) {
    const auto library = load_for_rehearsal(rehearsal, chosen);
    if (!library)
        return format == Format::json ? json::Object{}.add("error", library.error().text).text()
                                      : "error: " + library.error().text + "\n";
    std::string out;
    for (const auto& descriptor : (*library)->plugins) {
        const bool wanted =
            std::ranges::any_of(chosen.notes, [&](const auto& note) { return note.id == descriptor.id; });
        if (!wanted) continue;
        if (format == Format::json) {
            if (!out.empty()) out += ',';
            out += json::Object{}
                       .add("id", descriptor.id)
                       .add("name", descriptor.name)
                       .add("summary", descriptor.summary)
                       .raw("options", options_of(descriptor).json())
                       .raw("metrics", metrics_of(descriptor).json())
                       .add("reasons", descriptor.reasons)
                       .text();
            continue;
        }
        out += "\n" + plugin::sanitize_text(descriptor.id) + ": " + plugin::sanitize_text(descriptor.summary) +
               "\n";
        if (!descriptor.options.empty()) out += "\n" + options_of(descriptor).text();
        if (!descriptor.metrics.empty()) out += "\n" + metrics_of(descriptor).text();
        if (!descriptor.reasons.empty())
            out += "\nreasons: " + plugin::sanitize_text(text::join(descriptor.reasons)) + "\n";
    }
    return out;
}

}  // namespace

int plugin_inspect(const Context& context) {
    const auto chosen = choose(context, context.value("PLUGIN"));
    Table notes{{"id", "kind", "version", "abi"}};
    for (const auto& note : chosen.notes)
        notes.add({plugin::sanitize_text(note.id), plugin::sanitize_text(note.kind),
                   plugin::sanitize_text(note.version), plugin::abi_of(note)});
    const auto refused = refusal(context, chosen);
    plugin::ChildResult child;
    if (context.has("--options")) {
        const auto rehearsal = rehearsal_of(context);
        child = plugin::in_child(
            [&](int out) { plugin::write_all(out, declared(rehearsal, chosen, context.format)); },
            inspect_timeout);
    }

    if (context.json()) {
        json::Object object;
        object.add("path", chosen.file.string()).raw("plugins", notes.json()).add("refused", refused);
        if (context.has("--options"))
            object.raw("declared", "[" + child.written + "]").add("failure", child.failure);
        context.out << object.text() << '\n';
    } else {
        context.out << "library: " << chosen.file.string()
                    << "\ntrust: " << (refused.empty() ? "would be loaded" : "would be refused: " + refused)
                    << "\n\n"
                    << notes.text() << child.written;
        if (!child.failure.empty())
            context.out << "\nthe library cannot be inspected: it " << child.failure << '\n';
    }
    return child.failure.empty() ? exit_ok : exit_failed;
}

}  // namespace conductor::conductorctl
