#include "core/conductor/rpc/operator_methods.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;
using control::ClusterOperator;
using control::ControlOperator;
using control::LeaderOverride;
using control::MemberChange;
using control::OperatorDone;

namespace {

using Operation = std::function<void(OperatorDone)>;
using Version = std::optional<std::uint64_t>;

Answer null_or_error(const std::string& error) {
    if (!error.empty()) return application_error(error);
    return std::string{"null"};
}

// op-conductor reports success for `conductor_transferLeader` on a follower, although nothing happens.
Answer null_on_follower(const std::string& error) {
    return null_or_error(error == control::not_leader_error ? "" : error);
}

asio::awaitable<Answer> run_operation(Operation start) {
    return answer_from_callback(std::move(start), &null_or_error);
}

std::string by_text(const Caller& caller) {
    return text::concat(caller.pass.name(), caller.pass.name().empty() ? "" : "@", caller.peer);
}

asio::awaitable<Answer> transfer_to_any(ClusterOperator& cluster, bool compat_go, Params params,
                                        const Caller& caller) {
    if (const auto arguments = decode_params<>(params); !arguments) co_return arguments.error();
    Operation start =
        std::bind_front(&ClusterOperator::transfer, &cluster, std::nullopt, std::string{}, by_text(caller));
    co_return co_await answer_from_callback(std::move(start), compat_go ? &null_on_follower : &null_or_error);
}

// Published runbooks pass a third argument. It is ignored.
asio::awaitable<Answer> transfer_to_server(ClusterOperator& cluster, Params params, const Caller& caller) {
    const auto arguments = decode_params<std::string, std::string, std::optional<json::RawValue>>(params);
    if (!arguments) co_return arguments.error();
    Operation start = std::bind_front(&ClusterOperator::transfer, &cluster, ServerId{std::get<0>(*arguments)},
                                      std::get<1>(*arguments), by_text(caller));
    co_return co_await run_operation(std::move(start));
}

/// One year: longer than any intended override, and far from an overflow.
constexpr std::uint64_t longest_override_s = 31'536'000;

// No argument means true, because kona-node sends none. `null` means false, as in Go. The second argument, a
// time to live, does not exist in op-conductor.
asio::awaitable<Answer> override_leader(ControlOperator& control, const control::ControlView& state,
                                        Params params, const Caller& caller) {
    const auto arguments = decode_params<std::optional<bool>, std::optional<std::uint64_t>>(params);
    if (!arguments) co_return arguments.error();
    LeaderOverride request;
    request.from_node = positional(params, 0)->empty();
    request.on = std::get<0>(*arguments).value_or(request.from_node);
    request.by = by_text(caller);
    if (const auto seconds = std::get<1>(*arguments)) {
        if (!request.on) co_return invalid_argument(1, "only an override that is set has a time to live");
        if (*seconds == 0 || *seconds > longest_override_s)
            co_return invalid_argument(
                1, "the time to live is 1 to " + std::to_string(longest_override_s) + " seconds");
        request.lasts = std::chrono::seconds{*seconds};
    }
    // kona-node and Base's node call back when an operator overrides them. A node that could begin an override
    // could fork the chain. The core thread checks again, because the override may end meanwhile.
    if (!request.on || request.lasts || !state.leader_overridden()) {
        constexpr std::string_view what{"beginning or ending an override"};
        auto refusal = caller.pass.refusal(what, auth::Role::admin);
        if (refusal.empty()) refusal = caller.pass.address_refusal(what, auth::Role::admin);
        if (!refusal.empty()) co_return RpcError{code::denied, std::move(refusal), {}};
    }
    request.only_repeats = !caller.pass.allows(auth::Role::admin) || !caller.pass.may_change(auth::Role::admin);
    Operation start = std::bind_front(&ControlOperator::override_leader, &control, request);
    co_return co_await run_operation(std::move(start));
}

constexpr std::size_t longest_pause_reason = 200;

/// Empty on success.
std::string read_pause_order(const json::View& object, control::PauseOrder& order) {
    order.lasts = control::PauseLasts::until_resume;
    if (object.members().size() == 1 && object["keep"].boolean() == true) return {};
    order.described = true;
    for (const auto& [key, value] : object.members()) {
        if (const auto reason = value.string(); reason && key == "reason") {
            order.reason = *reason;
        } else if (const auto drain = value.boolean(); drain && key == "drain") {
            order.drain = *drain;
        } else if (const auto hold = value.boolean(); hold && key == "hold") {
            order.hold = *hold;
        } else {
            return "cannot use " + json::quote(key) +
                   ", want \"reason\" with a text or \"drain\" with a boolean";
        }
    }
    const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
    if (order.reason.size() <= longest_pause_reason && std::ranges::none_of(order.reason, is_control))
        return {};
    return "\"reason\" is one line of at most " + std::to_string(longest_pause_reason) + " bytes";
}

// op-conductor takes no argument. Anything but one object gets its error.
asio::awaitable<Answer> pause(ControlOperator& control, Params params, const Caller& caller) {
    const auto arguments = positional(params, 1);
    if (!arguments) co_return arguments.error();
    control::PauseOrder order;
    order.by = by_text(caller);
    if (!arguments->empty()) {
        const json::View object{arguments->front()};
        if (arguments->size() > 1 || !object.is_object()) co_return too_many_arguments(0);
        if (const auto error = read_pause_order(object, order); !error.empty())
            co_return invalid_argument(0, error);
    }
    Operation start = std::bind_front(&ControlOperator::pause_for, &control, order);
    co_return co_await run_operation(std::move(start));
}

asio::awaitable<Answer> resume(ControlOperator& control, Params params, const Caller&) {
    const auto arguments = positional(params, 1);
    if (!arguments) co_return arguments.error();
    auto ends = control::Ends::both;
    if (!arguments->empty()) {
        const json::View object{arguments->front()};
        if (arguments->size() > 1 || !object.is_object()) co_return too_many_arguments(0);
        const auto only = object["only"].string();
        if (object.members().size() != 1 || (only != "hold" && only != "pause"))
            co_return invalid_argument(0, R"(want "only" with "hold" or "pause")");
        ends = only == "hold" ? control::Ends::hold : control::Ends::own_pause;
    }
    Operation start = std::bind_front(&ControlOperator::resume_from, &control, ends);
    co_return co_await run_operation(std::move(start));
}

Answer reset_admission(const bool& allowed) {
    if (allowed) return std::string{"null"};
    return RpcError{
        code::method_not_found, "the method conductor_resetUnsafeHead does not exist/is not available", {}};
}

asio::awaitable<Answer> reset_head(ClusterOperator& cluster, ResetGate gate, std::string text) {
    if (gate) {
        auto admitted = co_await answer_from_callback(std::move(gate), &reset_admission);
        if (!admitted) co_return admitted;
    }
    const auto bytes = from_hex(text);
    BlockHash hash;
    if (!text.starts_with("0x") || !bytes || bytes->size() != hash.bytes.size())
        co_return invalid_argument(0, "a block hash is 0x and 64 hexadecimal digits");
    std::ranges::copy(*bytes, hash.bytes.begin());
    Operation start = [&cluster, hash](OperatorDone done) { cluster.reset_head(hash, std::move(done)); };
    co_return co_await run_operation(std::move(start));
}

Answer reload_answer(const control::ReloadReport& report) {
    if (!report.problems.empty())
        return application_error("reload refused: " + text::join(report.problems, "; "));
    json::Object out;
    if (!report.applied.empty()) out.add("applied", report.applied);
    if (!report.added.empty()) out.add("added", report.added);
    if (!report.removed.empty()) out.add("removed", report.removed);
    return out.add("reloaded", report.reloaded)
        .add("kept", report.kept)
        .add("needsRestart", report.needs_restart)
        .add("options", report.options)
        .text();
}

asio::awaitable<Answer> change(ClusterOperator& cluster, MemberChange kind, std::string id, std::string address,
                               Version version, bool may_warn) {
    control::ChangeRequest request{kind, ServerId{std::move(id)}, std::move(address),
                                   LogIndex{version.value_or(0)}};
    // The core thread writes the warning before it reports success, and it is read only after success.
    const auto warning = std::make_shared<std::string>();
    if (may_warn) request.warn = [warning](std::string text) { *warning = std::move(text); };
    Operation start = std::bind_front(&ClusterOperator::change, &cluster, std::move(request));
    auto answer = co_await run_operation(std::move(start));
    if (answer && !warning->empty()) co_return with_warning(*answer, *warning);
    co_return answer;
}

}  // namespace

void add_control_methods(MethodTable& table, ControlOperator& control, const control::ControlView& state) {
    const auto write = operator_only;
    table.add_with_caller("conductor_pause", write, std::bind_front(&pause, std::ref(control)));
    table.add_with_caller("conductor_overrideLeader", Access::write(auth::Role::node),
                          std::bind_front(&override_leader, std::ref(control), std::cref(state)));
    const auto add = [&](const char* name, auto operation) {
        table.add<>(name, write,
                    [&control, operation] { return run_operation(std::bind_front(operation, &control)); });
    };
    table.add_with_caller("conductor_resume", write, std::bind_front(&resume, std::ref(control)));
    add("conductor_stop", &ControlOperator::stop);
    add("conductor_waivePeerCheck", &ControlOperator::waive_peer_check);
}

void add_reload_method(MethodTable& table, control::ConfigReloader& reloader) {
    table.add<>("conductor_reload", operator_only, [&reloader] {
        return answer_from_callback([&reloader](auto done) { reloader.reload(std::move(done)); },
                                    &reload_answer);
    });
}

void add_config_method(MethodTable& table, std::string effective) {
    table.add<>("conductor_effectiveConfig", Access::inspect(auth::Role::admin),
                [effective = std::move(effective)]() -> Answer { return effective; });
}

void add_reset_method(MethodTable& table, ClusterOperator& cluster, ResetGate gate) {
    table.add<std::string>("conductor_resetUnsafeHead", operator_only,
                           std::bind_front(&reset_head, std::ref(cluster), std::move(gate)));
}

void add_cluster_methods(MethodTable& table, ClusterOperator& cluster, bool compat_go) {
    using Text = std::string;
    const auto write = operator_only;
    for (const auto& [name, kind] : {std::pair{"conductor_addServerAsVoter", MemberChange::add_voter},
                                     std::pair{"conductor_addServerAsNonvoter", MemberChange::add_nonvoter}})
        table.add<Text, Text, Version>(
            name, write, [&cluster, compat_go, added = kind](Text id, Text address, Version version) {
                return change(cluster, added, std::move(id), std::move(address), version, !compat_go);
            });
    for (const auto& [name, kind] : {std::pair{"conductor_demoteVoter", MemberChange::demote_voter},
                                     std::pair{"conductor_removeServer", MemberChange::remove}})
        table.add<Text, Version>(name, write, [&cluster, compat_go, changed = kind](Text id, Version version) {
            return change(cluster, changed, std::move(id), {}, version, !compat_go);
        });
    table.add_with_caller("conductor_transferLeader", write,
                          std::bind_front(&transfer_to_any, std::ref(cluster), compat_go));
    table.add_with_caller("conductor_transferLeaderToServer", write,
                          std::bind_front(&transfer_to_server, std::ref(cluster)));
}

}  // namespace conductor::rpc
