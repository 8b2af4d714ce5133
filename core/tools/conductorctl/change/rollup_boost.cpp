// `rollup-boost-mode`: reads and sets the execution mode through rollup-boost's debug API. A conductor does not
// know that API, so its address comes from the cluster file or from `--debug-rpc`.
#include <ostream>

#include "core/lib/base/json_view.hpp"
#include "core/tools/conductorctl/change/change.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/show/status.hpp"

namespace conductor::conductorctl {
namespace {

std::optional<http::Endpoint> debug_api(const Context& context, const ClusterFile& file,
                                        const std::string& id) {
    if (context.has("--debug-rpc"))
        return endpoint_of(context.value("--debug-rpc"), file.certificates, "--debug-rpc");
    const auto* entry = file.find(id);
    return entry != nullptr ? entry->rollup_boost : std::nullopt;
}

CommandError unknown_debug_api() {
    return CommandError{"the debug API of rollup-boost is unknown",
                        "Give --debug-rpc URL, or rollup_boost_debug_rpc_url in the cluster file.", exit_usage};
}

Result<std::string, ErrorText> mode_in(const Response& response) {
    if (!response) return ErrorText{"rollup-boost: " + response.error().message};
    if (auto mode = json::View::parse(*response)["execution_mode"].string())
        return {boost::system::in_place_value, std::move(*mode)};
    return ErrorText{"rollup-boost: the response has no execution_mode"};
}

int show_modes(const Context& context) {
    Session session{context};
    auto members = session.connect().members;
    if (context.has("ID") || context.has("--debug-rpc")) members = {session.member(session.chosen_id())};
    struct Row {
        const Member* member;
        bool has_api, has_builder;
    };
    std::vector<Row> asked;
    std::vector<http::RpcCall> calls;
    for (const auto& member : members) {
        const auto api = debug_api(context, session.file(), member.id);
        const auto* entry = session.file().find(member.id);
        const auto builder = entry != nullptr ? entry->builder : std::nullopt;
        if (api) calls.emplace_back(*api, "debug_getExecutionMode");
        if (builder) calls.emplace_back(*builder, "optimism_syncStatus");
        if (builder) calls.emplace_back(*builder, "eth_blockNumber");
        if (api || builder) asked.push_back({&member, api.has_value(), builder.has_value()});
    }
    if (calls.empty()) throw unknown_debug_api();
    const auto responses = session.call_all(std::move(calls));
    auto next = responses.begin();
    const auto next_view = [&next] {
        const auto& response = *next++;
        return response ? json::View::parse(*response) : json::View{};
    };

    Table table{{"id", "mode", "builder lag", "error"}};
    json::Array rows;
    int code = exit_ok;
    for (const auto& [member, has_api, has_builder] : asked) {
        const auto read = has_api ? mode_in(*next++) : Result<std::string, ErrorText>{};
        const auto mode = unless_empty(read ? *read : "");
        auto error = read ? "" : read.error().text;
        std::optional<std::uint64_t> lag;
        if (has_builder) {
            // builder_rpc_url may be the builder's op-node or its execution client.
            const auto of_node = next_view()["unsafe_l2"]["number"].u64();
            const auto of_engine = next_view().u64();
            const auto number = of_node ? of_node : of_engine;
            if (!number && error.empty()) error = "the builder reports no head";
            if (number && member->report && member->report->head)
                lag = member->report->head->number - std::min(*number, member->report->head->number);
        }
        if (!error.empty()) code = exit_degraded;
        table.add({member->id, mode.value_or("-"), lag ? std::to_string(*lag) : "-", error});
        rows.add(json::Object{}
                     .add("id", member->id)
                     .add("mode", mode)
                     .add("builderLag", lag)
                     .add("error", unless_empty(error)));
    }
    context.out << (context.json() ? json::Object{}.add("members", rows).text() + '\n'
                                   : table.text(context.color));
    return code;
}

void plan_mode(Change& change) {
    const auto id = change.session.chosen_id();
    const auto wanted = change.context.value("MODE");
    const auto api = debug_api(change.context, change.session.file(), id);
    if (!api) throw unknown_debug_api();
    const auto read_mode = [&change, endpoint = *api] {
        return value_or_fail(mode_in(change.session.call(endpoint, "debug_getExecutionMode")));
    };
    const auto current = read_mode();
    change.goal("the rollup-boost mode of " + id + " is " + wanted + ".");
    if (current == wanted) return;
    change.step("change the rollup-boost mode of " + id + " from " + current + " to " + wanted,
                [&change, read_mode, wanted, endpoint = *api] {
                    const auto set =
                        change.session.call(endpoint, "debug_setExecutionMode",
                                            params_of(json::Object{}.add("execution_mode", wanted)));
                    if (!set) throw CommandError{"rollup-boost: " + set.error().message};
                    change.poll([&] { return read_mode() == wanted ? "" : "the mode has not changed"; });
                });
}

}  // namespace

int rollup_boost_mode(const Context& context) {
    return context.has("MODE") ? Change{context}.run(plan_mode) : show_modes(context);
}

}  // namespace conductor::conductorctl
