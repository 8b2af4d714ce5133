// `health`: the result of each check, from `conductor_healthReport`.
#include <algorithm>
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

/// Adds the row and returns the same facts as JSON.
json::Object add_check_row(Table& table, const std::string& id, const json::View& check) {
    const auto cell = [&](const char* key) { return check[key].string().value_or("-"); };
    const auto since = check["sinceUnixMs"].i64();
    const auto took = check["tookMs"].i64();
    auto reason = check["reason"].string().value_or("");
    if (const auto detail = check["detail"].string()) reason += (reason.empty() ? "" : ": ") + *detail;
    const auto time_text = [](std::int64_t at) { return cluster_view::utc_text(at).substr(0, 19); };
    const auto broken_since = check["errorSinceUnixMs"].i64();
    if (broken_since)
        reason += (reason.empty() ? "no result since " : "; no result since ") + time_text(*broken_since) +
                  ": " + cell("error");
    table.add({id, cell("instance"), cell("role"), cell("verdict"), since ? time_text(*since) : "-",
               took ? std::to_string(*took) + " ms" : "-", reason},
              {Color::none, Color::none, Color::none, health_color(cell("verdict"))});
    json::Object out;
    for (const auto* key : {"instance", "plugin", "role", "verdict", "class", "reason", "detail", "error"})
        out.add(key, check[key].string());
    return out.add("sinceUnixMs", since).add("tookMs", took).add("errorSinceUnixMs", broken_since);
}

}  // namespace

int show_health(const Context& context) {
    Session session{context};
    auto members = session.connect().members;
    if (context.has("ID")) members.clear();
    for (const auto& id : context.list("ID")) members.push_back(session.member(id));
    std::vector<http::RpcCall> calls;
    for (const auto& member : members)
        if (member.takes_calls())
            calls.emplace_back(session.contact(member.id).conductor, "conductor_healthReport");
    const auto responses = session.call_all(std::move(calls));

    Table table{{"member", "check", "role", "result", "since (UTC)", "took", "reason"}};
    json::Array rows;
    bool all_healthy = true;
    auto response = responses.begin();
    for (const auto& member : members) {
        const auto health = member.report     ? member.report->health.text()
                            : member.locked() ? "locked"
                                              : "unreachable";
        auto error = member.rpc_error.empty() ? member.error : closed_port_of(member);
        std::vector<json::Object> checks;
        if (member.takes_calls()) {
            if (*response) {
                if (member.is_witness()) error = "a witness has no node to check";
                for (const auto& check : json::View::parse(**response)["checks"].elements())
                    checks.push_back(add_check_row(table, member.id, check));
            } else {
                error = is_unknown_method(*response) ? "op-conductor does not report single checks"
                                                     : response->error().message;
            }
            ++response;
        }
        if (checks.empty())
            table.add({member.id, "-", "-", health, "-", "-", error},
                      {Color::none, Color::none, Color::none, health_color(health)});
        rows.add(json::Object{}
                     .add("id", member.id)
                     .add("health", unless_empty(health))
                     .add("error", unless_empty(error))
                     .add("checks", checks));
        all_healthy = all_healthy && member.report && member.report->health == Health::healthy;
    }
    context.out << (context.json() ? json::Object{}.add("members", rows).text() + '\n'
                                   : table.text(context.color));
    return all_healthy ? exit_ok : exit_degraded;
}

}  // namespace conductor::conductorctl
