#include "core/opstack/bindings/node_calls.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>
#include <sstream>
#include <utility>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"

namespace conductor::opstack {

namespace asio = boost::asio;
using plugin::CallError;
using plugin::DriverUse;
using plugin::SequencerDriver;

namespace {

/// Shared with the driver's callback, which may come after the caller has given up.
template <class T>
struct AwaitedCall {
    AwaitedCall(const asio::any_io_executor& executor, Duration limit) : timer{executor, limit} {}
    void give(Result<T, CallError> value) {
        result.emplace(std::move(value));
        timer.cancel();
    }
    asio::steady_timer timer;
    std::optional<Result<T, CallError>> result;
};

ChainPart part_of(const Result<std::string, http::RpcFailure>& reply, ChainFacts (*read)(std::string_view)) {
    if (reply) return {read(*reply), {}, false};
    return {{}, reply.error().message, reply.error().kind != http::RpcFailure::Kind::remote};
}

// The server at `node.rpc` has another API than op-node, or that option is not set.
bool is_other_api(const http::RpcFailure& failure) {
    using enum http::RpcFailure::Kind;
    if (failure.kind == status) return failure.code < 500 || failure.code == 501;
    return failure.kind == no_answer || (failure.kind == remote && failure.code == rpc::code::method_not_found);
}

// op-node reports zeros while it resets.
std::optional<control::Head> unsafe_head_in(const std::string& status) {
    const auto block = json::View::parse(status)["unsafe_l2"];
    const auto number = block["number"].u64();
    const auto bytes = from_hex(block["hash"].string().value_or(""));
    control::Head head;
    if (!number || !bytes || bytes->size() != head.hash.bytes.size()) return std::nullopt;
    head.number = BlockNumber{*number};
    std::ranges::copy(*bytes, head.hash.bytes.begin());
    return head.hash == BlockHash{} ? std::nullopt : std::optional{head};
}

}  // namespace

NodeCalls::NodeCalls(asio::any_io_executor core, plugin::DriverTurns& driver, const config::Settings& settings)
    : core_{std::move(core)},
      driver_{driver},
      witness_{settings.witness},
      consensus_{consensus_node(settings)},
      execution_{execution_node(settings)} {}

// The timer also covers the wait for the driver, which another call may occupy for longer than `limit`.
template <class T>
NodeCalls::Asked<T> NodeCalls::ask(DriverUse use, Duration limit, Begin<T> begin) {
    if (witness_)
        co_return CallError{plugin::CallOutcome::finished, CONDUCTOR_REFUSED, "a witness has no node"};
    const auto awaited = std::make_shared<AwaitedCall<T>>(core_, limit);
    plugin::DriverTurn turn;
    turn.use = use;
    turn.limit = limit;
    turn.begin = [awaited, begin = std::move(begin)](SequencerDriver& driver, Duration left,
                                                     const plugin::DriverTurn::Ended& ended) {
        begin(driver, left, [awaited, ended](Result<T, CallError> result) {
            if (ended(result.has_value())) awaited->give(std::move(result));
        });
    };
    if (!driver_.take_turn(std::move(turn)))
        co_return CallError{plugin::CallOutcome::busy, CONDUCTOR_TIMED_OUT,
                            "too many calls wait for the driver"};
    if (!awaited->result) (void)co_await awaited->timer.async_wait(asio::as_tuple(asio::use_awaitable));
    const auto cancellation = co_await asio::this_coro::cancellation_state;
    if (cancellation.cancelled() != asio::cancellation_type::none)
        throw boost::system::system_error{asio::error::operation_aborted};
    if (awaited->result) co_return std::move(*awaited->result);
    co_return CallError{plugin::CallOutcome::late, CONDUCTOR_TIMED_OUT, "context deadline exceeded"};
}

NodeCalls::Asked<plugin::Block> NodeCalls::head(Duration limit) {
    return ask<plugin::Block>(DriverUse::head, limit, &SequencerDriver::unsafe_head);
}

NodeCalls::Asked<std::optional<plugin::Block>> NodeCalls::block_at(BlockNumber number) {
    using Found = std::optional<plugin::Block>;
    const auto begin = [number](SequencerDriver& driver, Duration left, SequencerDriver::Done<Found> done) {
        driver.block_at(number, left, [done = std::move(done)](const Result<plugin::Block, CallError>& block) {
            if (block) return done(Found{*block});
            if (block.error().status == CONDUCTOR_NOT_FOUND) return done(Found{});
            done(block.error());
        });
    };
    return ask<Found>(DriverUse::state, call_limit, begin);
}

NodeCalls::Asked<plugin::Reorganisation> NodeCalls::reorganisation(plugin::Block newest, Duration limit) {
    const auto begin = [newest](SequencerDriver& driver, Duration left,
                                SequencerDriver::Done<plugin::Reorganisation> done) {
        driver.reorganisation(newest, left, std::move(done));
    };
    return ask<plugin::Reorganisation>(DriverUse::report, limit, begin);
}

asio::awaitable<std::optional<control::Head>> NodeCalls::own_head(Duration limit) {
    auto asking = ask<std::string>(DriverUse::report, limit, &SequencerDriver::node_status);
    const auto status = co_await std::move(asking);
    if (status) co_return unsafe_head_in(*status);
    if (status.error().status != CONDUCTOR_UNSUPPORTED) co_return std::nullopt;
    const auto direct = co_await call(consensus_, "optimism_syncStatus", "[]", limit);
    if (!direct) co_return std::nullopt;
    co_return unsafe_head_in(*direct);
}

NodeCalls::Asked<bool> NodeCalls::active() {
    return ask<bool>(DriverUse::state, call_limit, &SequencerDriver::active);
}

NodeCalls::Asked<control::NodeTraits> NodeCalls::traits(Duration limit) {
    return ask<control::NodeTraits>(DriverUse::traits, limit, &SequencerDriver::node_traits);
}

NodeCalls::Asked<control::Done> NodeCalls::start_sequencer(std::optional<BlockHash> head) {
    const auto begin = [head](SequencerDriver& driver, Duration left,
                              SequencerDriver::Done<control::Done> done) {
        driver.start(head, left, std::move(done));
    };
    return ask<control::Done>(DriverUse::command, call_limit, begin);
}

NodeCalls::Asked<control::Done> NodeCalls::stop_sequencer() {
    return ask<control::Done>(DriverUse::stop, call_limit, &SequencerDriver::stop);
}

NodeCalls::Asked<control::Done> NodeCalls::override_conductor() {
    return ask<control::Done>(DriverUse::command, call_limit, &SequencerDriver::override_conductor);
}

asio::awaitable<bool> NodeCalls::may_override() {
    auto asking = ask<bool>(DriverUse::state, call_limit, &SequencerDriver::has_override_conductor);
    const auto offered = co_await std::move(asking);
    if (!offered || *offered) co_return true;
    const auto direct = co_await call(consensus_, "admin_sequencerActive", "[]", call_limit);
    co_return direct || !is_other_api(direct.error());
}

NodeCalls::Asked<std::string> NodeCalls::status() {
    return ask<std::string>(DriverUse::report, call_limit, &SequencerDriver::node_status);
}

asio::awaitable<ChainReport> NodeCalls::chain(Duration limit) {
    auto asking = ask<std::string>(DriverUse::report, limit, &SequencerDriver::chain_facts);
    const auto lines = co_await std::move(asking);
    if (lines) co_return chain_in_lines(*lines);
    const auto error = lines.error();
    if (error.status == CONDUCTOR_UNSUPPORTED) co_return co_await chain_of_op_node(limit / 3);
    ChainReport report;
    report.node.error = error.text;
    report.node.unreachable = error.status == CONDUCTOR_UNREACHABLE || error.status == CONDUCTOR_TIMED_OUT ||
                              error.status == CONDUCTOR_CANCELLED;
    co_return report;
}

void NodeCalls::read_chain(Duration limit, std::function<void(ChainReport)> done) {
    tasks_.spawn(core_, pass_chain(limit, std::move(done)));
}

asio::awaitable<void> NodeCalls::pass_chain(Duration limit, std::function<void(ChainReport)> done) {
    auto report = co_await chain(limit);
    done(std::move(report));
}

// `limit` applies to each of the three calls.
asio::awaitable<ChainReport> NodeCalls::chain_of_op_node(Duration limit) {
    ChainReport report;
    const auto config = co_await call(consensus_, "optimism_rollupConfig", "[]", limit);
    report.node = part_of(config, &facts_in_rollup_config);
    if (!config && is_other_api(config.error())) {
        report.node.error = "the driver lacks the function chain_facts";
        report.node.unreachable = false;
        report.not_offered = true;
        co_return report;
    }
    const auto chain_id = co_await call(execution_, "eth_chainId", "[]", limit);
    auto execution = part_of(chain_id, &facts_in_chain_id);
    if (config && chain_id) {
        std::ostringstream params;
        params << "[\"0x" << std::hex << json::View::parse(*config)["genesis"]["l2"]["number"].u64().value_or(0)
               << "\",false]";
        const auto block = co_await call(execution_, "eth_getBlockByNumber", params.str(), limit);
        if (block) report.execution_genesis = json::View::parse(*block)["hash"].string();
    }
    report.execution = std::move(execution);
    co_return report;
}

asio::awaitable<rpc::Answer> NodeCalls::ask_op_node(std::string method, std::string params) {
    auto reply = co_await call(consensus_, std::move(method), std::move(params), call_limit);
    if (reply) co_return std::move(*reply);
    const auto failure = reply.error();
    auto error =
        rpc::application_error(failure.message + " (asked node.rpc, because the driver cannot do this)");
    error.call_lost = failure.kind != http::RpcFailure::Kind::remote;
    if (failure.kind == http::RpcFailure::Kind::remote && std::in_range<int>(failure.code)) {
        error.code = static_cast<int>(failure.code);
        error.data = failure.data;
    }
    co_return error;
}

asio::awaitable<NodeCalls::Reply> NodeCalls::call(const Target& target, std::string method, std::string params,
                                                  Duration limit) {
    if (!target) {
        http::RpcFailure failure;
        failure.kind = http::RpcFailure::Kind::no_answer;
        failure.message = target.error().text;
        co_return failure;
    }
    http::RpcCall request{*target, std::move(method), std::move(params)};
    request.limit = limit;
    request.repeat = http::Repeat::once;
    co_return co_await rpc_.call(std::move(request));
}

}  // namespace conductor::opstack
