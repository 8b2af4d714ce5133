#include "plugins/driver-op-node/transaction_source.hpp"

#include "plugins/driver-op-node/admin_driver.hpp"
#include "plugins/driver-op-node/partial_call.hpp"
#include "plugins/driver-op-node/transaction_encoding.hpp"

namespace admin {
namespace {

using conductor::Failure;
using conductor::Host;
using conductor::Json;

constexpr const char* raw_method = "eth_getRawTransactionByBlockHashAndIndex";
constexpr const char* block_method = "eth_getBlockByNumber";

// Requested by block hash, so that a reorganisation cannot mix the transactions of two blocks.
std::vector<std::string> from_raw(const Host& host, const conductor_call& call, const std::string& endpoint,
                                  const Json& block) {
    const auto hash = block.string("/hash");
    std::vector<std::string> params(block.length("/transactions"));
    for (std::size_t i = 0; i < params.size(); ++i) params[i] = "[\"" + hash + "\",\"" + quantity(i) + "\"]";
    std::vector<std::string> raw;
    raw.reserve(params.size());
    // Thousands of single requests, or an endpoint that hangs, must leave time for the next attempt.
    for (const auto& answer : host.call_each(PartialCall{host, call, 3}, endpoint, raw_method, params)) {
        if (!answer.ok()) fail(answer, raw_method);
        auto bytes = answer.kind() == CONDUCTOR_JSON_NULL ? "" : answer.string();
        if (bytes.size() < 4)
            throw Failure(CONDUCTOR_REMOTE_ERROR, "transaction " + std::to_string(raw.size()) + " is empty");
        raw.push_back(std::move(bytes));
    }
    return raw;
}

std::vector<std::string> from_body(const Host& host, const conductor_call& call, const std::string& endpoint,
                                   const Json& block) {
    const auto full =
        host.call(call, endpoint, block_method, "[\"" + quantity(block.natural("/number")) + "\",true]");
    if (!full.ok()) fail(full, block_method);
    const auto hash = block.string("/hash");
    if (full.raw() == "null" || full.string("/hash") != hash)
        throw Failure(CONDUCTOR_REMOTE_ERROR, "block " + hash + " is not canonical there");
    return encode_transactions(full.raw());
}

}  // namespace

std::vector<std::string> fetch_transactions(const Host& host, const conductor_call& call,
                                            const std::vector<std::string>& endpoints, const Json& block) {
    conductor_status status = CONDUCTOR_REMOTE_ERROR;
    std::string errors;
    for (const auto& [method, fetch] :
         {std::pair{raw_method, &from_raw}, std::pair{block_method, &from_body}}) {
        for (const auto& endpoint : endpoints) {
            try {
                return fetch(host, call, endpoint, block);
            } catch (const Failure& failure) {
                status = failure.status;
                errors.append(errors.empty() ? "" : "; ").append(failure_at(method, endpoint, failure).what());
            }
            if (call.cancelled(&call) == 1) throw Failure(CONDUCTOR_CANCELLED, errors);
        }
    }
    throw Failure(status, errors);
}

}  // namespace admin
