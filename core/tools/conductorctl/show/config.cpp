// `config`: the options in effect on the members, from `conductor_config`.
#include <algorithm>
#include <map>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

/// The members on which one option has the same value, source and marks.
struct OptionGroup {
    std::string value;
    std::string source;
    std::optional<std::string> profile;
    std::optional<std::string> pending;
    std::optional<std::string> derived_from;
    std::vector<std::string> members{};
};
using OptionGroups = std::map<std::string, std::vector<OptionGroup>>;  // by option

void add_options(OptionGroups& all, const std::string& id, const json::View& options) {
    for (const auto& [name, option] : options.members()) {
        const OptionGroup own{option["value"].string().value_or(""), option["from"].string().value_or(""),
                              option["profile"].string(), option["pending"].string(),
                              option["derivedFrom"].string()};
        auto& groups = all[name];
        const auto same = std::ranges::find_if(groups, [&own](const OptionGroup& other) {
            return other.value == own.value && other.source == own.source && other.profile == own.profile &&
                   other.pending == own.pending && other.derived_from == own.derived_from;
        });
        (same == groups.end() ? groups.emplace_back(own) : *same).members.push_back(id);
    }
}

std::string marks_of(const OptionGroup& group, bool differs) {
    const auto shown = [](const std::string& value) { return value.empty() ? "\"\"" : value; };
    std::vector<std::string> marks;
    if (group.derived_from) marks.push_back("from " + cluster_view::printable(*group.derived_from));
    if (group.profile) marks.push_back("overrides the profile's " + shown(*group.profile));
    if (differs) marks.emplace_back("differs");
    if (group.pending) marks.push_back(shown(*group.pending) + " after a restart");
    return text::join(marks, "; ");
}

struct AskedOptions {
    OptionGroups groups;
    std::size_t answered{0};
    std::map<std::string, std::string> errors;  ///< by member
};

AskedOptions ask_for_options(Session& session, const std::vector<Member>& members) {
    std::vector<http::RpcCall> calls;
    for (const auto& member : members)
        if (member.takes_calls()) calls.emplace_back(session.contact(member.id).conductor, "conductor_config");
    const auto responses = session.call_all(std::move(calls));
    AskedOptions out;
    auto next = responses.begin();
    for (const auto& member : members) {
        if (!member.takes_calls()) {
            out.errors[member.id] = member.report ? closed_port_of(member) : member.error;
        } else if (const auto& response = *next++; response) {
            for (const auto* part : {"options", "tables"})
                add_options(out.groups, member.id, json::View::parse(*response)[part]);
            ++out.answered;
        } else {
            out.errors[member.id] =
                is_unknown_method(response) ? "only conductord reports them" : response.error().message;
        }
    }
    return out;
}

// A few long names would make every row wrap on a terminal, so their beginning gets a row of its own.
std::string last_line_of(const std::string& name, Table& table) {
    constexpr std::size_t widest = 38;
    if (name.size() <= widest) return name;
    const auto cut = name.find_last_of(".-", widest - 1) + 1;
    table.add({name.substr(0, cut), "", "", ""});
    return "  " + name.substr(cut);
}

}  // namespace

int show_config(const Context& context) {
    Session session{context};
    auto members = session.connect().members;
    if (context.has("ID")) members.clear();
    for (const auto& id : context.list("ID")) members.push_back(session.member(id));
    const auto asked = ask_for_options(session, members);

    // The value comes last, because a list of URLs would push every later column off the screen.
    Table table{{"option", "members", "source", "value"}};
    json::Array rows;
    std::vector<std::pair<std::string, std::vector<OptionGroup>>> ordered{asked.groups.begin(),
                                                                          asked.groups.end()};
    std::ranges::stable_partition(ordered, [](const auto& option) {
        return option.second.size() > 1 || option.second.front().source != "default" ||
               option.second.front().pending;
    });
    for (const auto& [name, groups] : ordered) {
        const bool differs =
            std::ranges::count(groups, groups.front().value, &OptionGroup::value) != std::ssize(groups);
        for (const auto& group : groups) {
            const auto marks = marks_of(group, differs);
            table.add(
                {context.terminal ? last_line_of(name, table) : name,
                 group.members.size() == asked.answered && asked.answered > 1 ? "all"
                                                                              : text::join(group.members, ","),
                 group.source, group.value + (marks.empty() ? "" : "  (" + marks + ")")},
                {Color::none, Color::none, group.source == "default" ? Color::none : Color::bold,
                 group.profile || group.pending ? Color::yellow : Color::none});
            rows.add(json::Object{}
                         .add("option", name)
                         .add("members", group.members)
                         .add("value", group.value)
                         .add("source", group.source)
                         .add("profile", group.profile)
                         .add("differs", differs)
                         .add("pending", group.pending)
                         .add("derivedFrom", group.derived_from));
        }
    }
    json::Array missing;
    std::string remarks;
    for (const auto& [id, error] : asked.errors) {
        missing.add(json::Object{}.add("id", id).add("error", error));
        remarks += '\n' + cluster_view::printable(text::concat("No options from ", id, ": ", error));
    }
    context.out << (context.json() ? json::Object{}.add("options", rows).add("missing", missing).text() + '\n'
                                   : table.text(context.color) + remarks + (remarks.empty() ? "" : "\n"));
    return asked.errors.empty() ? exit_ok : exit_degraded;
}

}  // namespace conductor::conductorctl
