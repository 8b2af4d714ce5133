#include "core/conductor/rpc/commit_handler.hpp"

#include <boost/asio/this_coro.hpp>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/rpc/params.hpp"
#include "core/conductor/rpc/pending.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

std::string message_of(const control::CommitError& error) {
    return (error.from_state_machine ? "failed to apply payload envelope to FSM: "
                                     : "failed to apply payload envelope: ") +
           error.text;
}

RpcError rpc_error(const payload::CommitRefusal& refusal) {
    return {refusal.code, refusal.message, {}};
}

}  // namespace

CommitHandler::CommitHandler(control::Committer& committer, RpcObserver& observer, CommitRules rules,
                             Refused refused)
    : committer_{committer}, observer_{observer}, rules_{rules}, refused_{std::move(refused)} {}

asio::awaitable<Answer> CommitHandler::commit(payload::Envelope envelope, CommitVia via, std::string caller) {
    if (rules_.refuse_bad_hash) {
        const auto checked = payload::judge_block_hash(envelope);
        if (!checked) {
            refused_(PayloadFault::wrong_hash,
                     "block " + std::to_string(envelope.number.value()) + ": " + checked.error().text);
            co_return invalid_argument(0, checked.error().text);
        }
    }
    const auto started = now();
    CommitRecord record{via, envelope.number, envelope.hash, {}, envelope.ssz.size(), {}};
    observer_.commit_begins(record.number, record.hash);
    const Pending<Result<void, control::CommitError>> pending{co_await asio::this_coro::executor};
    auto done = [pending](Result<void, control::CommitError> result) { pending.give(std::move(result)); };
    committer_.commit(std::move(envelope), std::move(caller), std::move(done));

    const auto result = co_await pending.wait();
    std::string error;
    if (!result) {
        error = "failed to apply payload envelope: request timed out";
    } else if (!*result) {
        error = message_of(result->error());
    }
    record.took = now() - started;
    record.error = error;
    observer_.commit_answered(record);
    if (!error.empty()) co_return application_error(std::move(error));
    co_return std::string{"null"};
}

// Errors have Go's order: decoding errors of the first argument, then too many arguments, then an invalid
// payload.
asio::awaitable<Answer> CommitHandler::commit_json(Params params, std::string caller) {
    const auto elements = positional(params, 1);
    if (!elements) co_return elements.error();
    const bool given = !elements->empty() && elements->front().kind != json::Kind::null;
    if (elements->size() > 1) {
        const auto unreadable = given ? payload::decoding_refusal(elements->front().raw) : std::nullopt;
        co_return unreadable ? rpc_error(*unreadable) : too_many_arguments(1);
    }
    if (!given) co_return rpc_error(payload::missing_payload_refusal());
    const auto started = now();
    auto envelope = payload::envelope_from_json(elements->front().raw, rules_.strictness);
    if (!envelope) co_return rpc_error(envelope.error());
    observer_.payload_transcoded(now() - started);
    co_return co_await commit(std::move(*envelope), CommitVia::json, std::move(caller));
}

asio::awaitable<Answer> CommitHandler::commit_ssz(Bytes ssz, std::string caller) {
    auto envelope = payload::envelope_from_ssz(std::move(ssz));
    if (!envelope) {
        refused_(PayloadFault::unknown_layout, "a binary commit: " + envelope.error().precise);
        co_return application_error("invalid ssz payload: " + envelope.error().text);
    }
    observer_.payload_transcoded(Duration{});
    co_return co_await commit(std::move(*envelope), CommitVia::binary, std::move(caller));
}

}  // namespace conductor::rpc
