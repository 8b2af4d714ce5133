#include "core/plugin/observer.hpp"

#include <utility>

#include "core/plugin/text.hpp"

namespace conductor::plugin {

void observe(Instance& instance, const ObservedEvent& event, Instance::Limit limit,
             std::function<void(Result<conductor_status, CallError>)> done) {
    instance.call<conductor_observer>(
        "observe", limit, std::make_shared<ObservedEvent>(event),
        [](const conductor_observer& table, void* self, const conductor_call& call, const ObservedEvent& own) {
            const conductor_event told{
                sizeof(conductor_event), own.planned ? 1U : 0U, own.unix_ms * 1'000'000, own.term,
                as_slice(own.kind),      as_slice(own.member),  as_slice(own.reason),    as_slice(own.by),
                as_slice(own.line),      as_slice(own.json)};
            return table.observe(self, &call, &told);
        },
        [](const ObservedEvent&, conductor_status status) { return status; }, std::move(done));
}

bool may_pass(const CallError& error) {
    // A call that did not end by itself has the status TIMED_OUT.
    return error.outcome != CallOutcome::out_of_service &&
           (error.status == CONDUCTOR_UNREACHABLE || error.status == CONDUCTOR_REMOTE_ERROR ||
            error.status == CONDUCTOR_TIMED_OUT);
}

}  // namespace conductor::plugin
