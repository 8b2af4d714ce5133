// `members`, `log` and `networks`.
#include <algorithm>
#include <ostream>
#include <set>
#include <span>
#include <tuple>

#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/history.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {

namespace {

json::Object event_json(const cluster_view::Event& event) {
    return json::Object{}
        .add("unixMs", event.unix_ms)
        .add("term", event.term)
        .add("kind", event.kind.text())
        .add("member", event.member)
        .add("reason", unless_empty(event.reason))
        .add("by", unless_empty(event.by))
        .add("target", unless_empty(event.target))
        .add("choice", unless_empty(event.choice));
}

// Several members see an election or a lost leader, each at its own time. Which of them tells it can change.
auto identity_of(const cluster_view::Event& event) {
    const bool election = event.kind == EventKind::elected || event.kind == EventKind::new_leader;
    const bool shared = election || event.kind == EventKind::leader_lost;
    return std::tuple{shared ? 0 : event.unix_ms, event.term, election ? "elected" : event.kind.text(),
                      event.member};
}

// Ends by a signal, or when the reader closes the pipe. A member that returns may bring older events.
int follow_log(const Context& context, Session& session, std::size_t skipped) {
    std::set<decltype(identity_of({}))> seen;
    while (context.out) {
        for (const auto& event : history(session.cluster())) {
            const bool is_new = seen.insert(identity_of(event)).second;
            if (skipped > 0)
                --skipped;
            else if (is_new && context.json())
                context.out << event_json(event).text() << '\n';
            else if (is_new)
                context.out << cluster_view::utc_text(event.unix_ms) << "  term " << event.term << "  "
                            << cluster_view::describe(event) << '\n';
        }
        context.out.flush();
        session.sleep(std::chrono::milliseconds{500});
        session.refresh();
    }
    return exit_ok;
}

}  // namespace

int show_members(const Context& context) {
    Session session{context};
    const auto& cluster = session.connect();
    Table table{{"id", "role", "voter", "address", "rpc", "follows"}};
    json::Array rows;
    std::string ids;
    for (const auto& member : cluster.members) {
        const auto follows = unless_empty(member.report ? member.report->leader_id : "");
        const auto address = unless_empty(member.address);
        const auto rpc = unless_empty(member.rpc);
        table.add({member.id, std::string{role_of(member)}, member.voter ? "yes" : "no", address.value_or("-"),
                   rpc.value_or("-"), follows.value_or("-")});
        rows.add(json::Object{}
                     .add("id", member.id)
                     .add("role", role_of(member))
                     .add("voter", member.voter)
                     .add("address", address)
                     .add("rpc", rpc)
                     .add("follows", follows));
        if (member.listed) ids += cluster_view::printable(member.id) + '\n';
    }
    if (context.json()) {
        context.out << json::Object{}
                           .add("configurationVersion", cluster.version)
                           .add("quorum", cluster.quorum())
                           .add("members", rows)
                           .text()
                    << '\n';
    } else if (context.has("--ids")) {
        context.out << ids;
    } else {
        context.out << table.text(context.color) << "\nConfiguration version " << cluster.version << ". "
                    << cluster.responding_voters() << " of " << cluster.voters()
                    << " voters respond; the quorum is " << cluster.quorum() << ".\n";
    }
    return exit_ok;
}

int show_log(const Context& context) {
    Session session{context};
    const auto events = history(session.connect());
    const auto wanted = text::to_integer<std::size_t>(context.value("--last")).value_or(0);
    if (context.has("--follow"))
        return follow_log(context, session, events.size() - std::min(wanted, events.size()));
    Table table{{"time (UTC)", "term", "event"}};
    json::Array rows;
    for (const auto& event : std::span{events}.last(std::min(wanted, events.size()))) {
        table.add(
            {cluster_view::utc_text(event.unix_ms), std::to_string(event.term), cluster_view::describe(event)});
        rows.add(event_json(event));
    }
    std::vector<std::string> missing;
    for (const auto& member : session.cluster().members)
        if (!member.report || !member.conductord) missing.push_back(member.id);
    if (context.json()) {
        context.out << json::Object{}.add("events", rows).add("missing", missing).text() << '\n';
        return exit_ok;
    }
    context.out << table.text(context.color);
    if (!missing.empty())
        context.out << "\nNo events from " << cluster_view::printable(text::join(missing, ", "))
                    << ": only a running conductord reports them.\n";
    return exit_ok;
}

int show_networks(const Context& context) {
    Table table{{"network", "members"}};
    json::Array rows;
    for (const auto& network : read_networks(context)) {
        table.add({network.name, text::join(network.ids, ", ")});
        rows.add(json::Object{}.add("name", network.name).add("members", network.ids));
    }
    context.out << (context.json() ? json::Object{}.add("networks", rows).text() + '\n'
                                   : table.text(context.color));
    return exit_ok;
}

}  // namespace conductor::conductorctl
