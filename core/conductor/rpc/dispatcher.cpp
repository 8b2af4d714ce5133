#include "core/conductor/rpc/dispatcher.hpp"

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

constexpr std::size_t max_method_name = 2048;
constexpr std::size_t max_error_bytes = std::size_t{2} << 20U;  // for the calls of a batch that were not run

RpcError timed_out() {
    return {code::timeout, "request timed out", {}};
}
RpcError invalid_request(std::string why = "invalid request") {
    return {code::invalid_request, std::move(why), {}};
}

// HTTP cannot push notifications, so no subscription exists. The id is only checked to be a string or null.
struct SubscriptionId {};

ParamError decode_param(const json::RawValue& value, SubscriptionId&) {
    if (value.kind == json::Kind::string || value.kind == json::Kind::null) return std::nullopt;
    return "json: cannot unmarshal " + std::string{json::kind_name(value.kind)} +
           " into Go value of type rpc.ID";
}

RpcError unsubscribe(const Params& params) {
    const auto arguments = decode_params<SubscriptionId>(params);
    return arguments ? application_error("subscription not found") : arguments.error();
}

// The reason why the method cannot be called, if there is one. The checks have Go's order.
std::optional<RpcError> unavailable(const Message& message, const Method* method) {
    const auto& name = message.method;
    if (name.ends_with("_subscribe"))
        return RpcError{code::method_not_found, "notifications not supported", {}};
    if (name.ends_with("_unsubscribe")) return unsubscribe(message.params);
    if (name.size() > max_method_name)
        return invalid_request("method name too long: " + std::to_string(name.size()) + " > " +
                               std::to_string(max_method_name));
    if (method != nullptr) return std::nullopt;
    return RpcError{code::method_not_found, "the method " + name + " does not exist/is not available", {}};
}

}  // namespace

Dispatcher::Dispatcher(const MethodTable& methods, RpcObserver& observer, BatchLimits limits)
    : methods_{methods}, observer_{observer}, limits_{limits} {}

// Also fills in the fields of `record` that depend on the method.
asio::awaitable<Result<Answer>> Dispatcher::call(const Message& message, const Caller& caller,
                                                 CallRecord& record) const {
    if (!message.is_call() && !message.is_notification()) co_return Answer{invalid_request()};
    record.method = "unknown";
    const auto* const method = methods_.find(message.method);
    if (auto error = unavailable(message, method)) co_return Answer{std::move(*error)};
    record.method = message.method;
    record.is_write = method->access.writes;
    if (message.method == "conductor_leader") caller.pass.note_leader_question(caller.peer);
    auto refusal = caller.pass.refusal(message.method, method->access.roles);
    if (refusal.empty() && method->access.checks_address)
        refusal = caller.pass.address_refusal(message.method, method->access.roles);
    if (!refusal.empty()) co_return Answer{RpcError{code::denied, std::move(refusal), {}}};
    if (record.is_write && !caller.trusted) co_return Answer{application_error("origin not allowed")};
    if (message.method == commit_method) caller.pass.note_commit();
    if (record.params_bytes > limits_.params_bytes && message.method != commit_method)
        co_return Answer{RpcError{code::invalid_params,
                                  "params too large: " + std::to_string(record.params_bytes) + " > " +
                                      std::to_string(limits_.params_bytes),
                                  {}}};
    if (method->run_sync) co_return method->run_sync(message.params);
    auto running = method->run_async(message.params, caller);
    co_return co_await within(caller.answer_by - now(), std::move(running));
}

asio::awaitable<RpcResponse> Dispatcher::handle(const Message& message, const Caller& caller) const {
    const auto started = now();
    CallRecord record;
    record.id = message.response_id();
    record.method_as_sent = message.method;
    record.peer = caller.peer;
    record.caller = caller.pass.name();
    if (message.params) record.params = message.params->raw;
    record.params_bytes = record.params.size();
    record.notification = message.is_notification();
    const auto answer = co_await call(message, caller, record);
    co_return respond(record, answer, started);
}

RpcResponse Dispatcher::respond(CallRecord record, const Result<Answer>& answer, Instant started) const {
    RpcResponse response{{}, !answer};
    RpcError error;
    if (answer && *answer) {
        response.committed = record.method == commit_method;
        record.result_bytes = (*answer)->size();
        if (!record.notification) response.body = result_text(record.id, **answer);
    } else {
        error = answer ? answer->error() : timed_out();
        record.error_code = error.code;
        record.error = error.message;
        record.call_lost = error.call_lost;
        if (!record.notification) response.body = error_text(record.id, error);
    }
    record.took = now() - started;
    observer_.call_answered(record);
    return response;
}

asio::awaitable<RpcResponse> Dispatcher::dispatch(json::RawValue frame, Caller caller,
                                                  http::Resources* memory) const {
    if (frame.kind == json::Kind::array) co_return co_await batch(frame, caller, memory);
    const auto message = read_message(frame);
    if (message.is_response()) co_return RpcResponse{};
    auto answer = co_await handle(message, caller);
    answer.end_line();
    co_return answer;
}

// op-conductor does not limit batches. A response can be 40 times as large as its request, so without limits
// one client could exhaust the host's memory.
asio::awaitable<RpcResponse> Dispatcher::batch(json::RawValue frame, Caller caller,
                                               http::Resources* memory) const {
    // Count first, so that no call of a refused batch runs.
    std::size_t items = 0;
    for (json::ElementCursor elements{frame}; elements.next();)
        if (++items > limits_.items) co_return transport_error(code::invalid_request, "batch too large");
    if (items == 0) co_return transport_error(code::invalid_request, "empty batch");

    RpcResponse answer;
    bool full = false;
    std::size_t error_bytes = 0;
    const RpcError too_large{code::too_large, "response too large", {}};
    // While the answer grows, the old and the new text are both in memory.
    const auto has_room = [&](const RpcResponse& item) {
        return memory == nullptr || memory->hold_answer(2 * (answer.body.size() + item.body.size()));
    };
    for (json::ElementCursor elements{frame}; const auto element = elements.next();) {
        const auto message = read_message(*element);
        if (message.is_response()) continue;
        // As in Go, once a limit of time or size is reached, each remaining call gets an error and is not run.
        RpcResponse item;
        if (!full && !answer.from_transport) {
            item = co_await handle(message, caller);
            answer.from_transport = item.from_transport;
            full = answer.body.size() + item.body.size() > limits_.answer_bytes || !has_room(item);
        }
        if (message.is_notification()) continue;
        if (full || answer.from_transport) {
            item.body = error_text(message.response_id(), full ? too_large : timed_out());
            error_bytes += item.body.size();
            if (error_bytes > max_error_bytes) co_return transport_error(too_large.code, too_large.message);
        }
        if (item.body.size() > answer.body.size())  // or the closing bytes would cause one more copy
            answer.body.reserve(answer.body.size() + item.body.size() + 32);
        answer.body.append(answer.body.empty() ? "[" : ",").append(item.body);
    }
    if (!answer.body.empty()) answer.body += ']';
    answer.end_line();
    co_return answer;
}

RpcResponse transport_error(int error_code, std::string message) {
    return {error_text("null", {error_code, std::move(message), {}}), true};
}

}  // namespace conductor::rpc
