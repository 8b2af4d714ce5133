#include "tests/simnode/conductor_client.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {
constexpr Duration retry_pause = 50ms;
constexpr int attempts = 2;
constexpr std::string_view no_endpoint{"no conductor RPC endpoint available: not configured"};

asio::awaitable<Result<JsonText, ErrorText>> post_bytes(Endpoint to, std::string bytes, Duration limit) {
    auto posting = http_post(std::move(to), std::move(bytes), limit, BodyKind::bytes);
    const auto reply = co_await std::move(posting);
    if (!reply) co_return reply.error();
    if (reply->status != 200) co_return ErrorText{std::to_string(reply->status) + ": " + reply->body};
    co_return JsonText{};
}

// The new fields make the fixed part longer. No conductor reads further than that length, so the rest stays.
std::string binary_form(const Envelope& block) {
    std::string ssz{as_text(block.ssz.span())};
    if (!block.unknown_keys.empty()) ssz[payload::layout::extra_data_offset] += 12;
    return ssz;
}
}  // namespace

// Both attempts share one timeout: `attempt_once` gets the remaining time.
template <class Try>
asio::awaitable<Result<JsonText, ErrorText>> ConductorClient::within_budget(Try attempt_once) const {
    const auto until = now() + budget_;
    asio::steady_timer timer{co_await asio::this_coro::executor};
    ErrorText last;
    for (int attempt = 0; attempt < attempts; ++attempt) {
        if (attempt > 0) {
            timer.expires_after(retry_pause);
            co_await timer.async_wait(asio::use_awaitable);
        }
        const auto left = until - now();
        if (left <= 0ms) break;
        auto trying = attempt_once(left);
        auto result = co_await std::move(trying);
        if (result) co_return std::move(*result);
        last = result.error();
    }
    co_return ErrorText{"operation failed permanently after " + std::to_string(attempts) +
                        " attempts: " + last.text};
}

asio::awaitable<Result<JsonText, ErrorText>> ConductorClient::call(std::string method, std::string params) {
    if (!endpoint_) co_return ErrorText{std::string{no_endpoint}};
    const auto endpoint = *endpoint_;
    const auto attempt_once = [&](Duration left) {
        return rpc_post(endpoint, RpcCall{++calls_, method, params}, left);
    };
    auto calling = within_budget(attempt_once);
    co_return co_await std::move(calling);
}

asio::awaitable<Result<JsonText, ErrorText>> ConductorClient::post_ssz(std::string ssz) {
    if (!endpoint_) co_return ErrorText{std::string{no_endpoint}};
    auto endpoint = *endpoint_;
    endpoint.target = "/commit-unsafe-payload";
    const auto attempt_once = [&](Duration left) { return post_bytes(endpoint, ssz, left); };
    auto posting = within_budget(attempt_once);
    co_return co_await std::move(posting);
}

asio::awaitable<Result<bool, ErrorText>> ConductorClient::leader() {
    if (bypassed()) co_return true;
    auto calling = call("conductor_leader", {});
    const auto result = co_await std::move(calling);
    if (!result) co_return result.error();
    co_return result->text == "true";
}

asio::awaitable<Result<JsonText, ErrorText>> ConductorClient::override_conductor() {
    return call("conductor_overrideLeader", {});
}

asio::awaitable<Result<void, ErrorText>> ConductorClient::commit(Envelope block) {
    if (bypassed()) co_return Result<void, ErrorText>{};
    auto committing = binary_
                          ? post_ssz(binary_form(block))
                          : call("conductor_commitUnsafePayload", "[" + payload::envelope_to_json(block) + "]");
    const auto result = co_await std::move(committing);
    if (!result) co_return ErrorText{"failed to commit unsafe payload to conductor: " + result.error().text};
    co_return Result<void, ErrorText>{};
}

}  // namespace conductor::simnode
