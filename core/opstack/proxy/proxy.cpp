#include "core/opstack/proxy/proxy.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::rpc {

namespace asio = boost::asio;

namespace {

using ValidationError = std::optional<RpcError>;

// The error of go-ethereum's hexutil for a quantity, or null if it is valid. The checks have Go's order.
const char* quantity_error(std::string_view text, bool big = false) {
    if (text.empty()) return big ? nullptr : "empty hex string";
    if (!text.starts_with("0x") && !text.starts_with("0X")) return "hex string without 0x prefix";
    const auto digits = text.substr(2);
    if (digits.empty()) return "hex string \"0x\"";
    if (digits.size() > 1 && digits.front() == '0') return "hex number with leading zero digits";
    if (big && digits.size() > 64) return "hex number > 256 bits";
    for (std::size_t i = 0; i < digits.size(); ++i) {
        if (text::hex_digit(digits[i]) < 0) return "invalid hex string";
        if (!big && i >= 16) return "hex number > 64 bits";
    }
    return nullptr;
}

// These types only select a validation. The original text is forwarded.
struct BlockReference {};
struct BigNumber {};

ParamError decode_param(const json::RawValue& value, BlockReference&) {
    auto text = value.raw;  // go-ethereum strips quotes, if any, and parses the rest
    if (value.kind == json::Kind::string) text = text.substr(1, text.size() - 2);
    constexpr std::array<std::string_view, 5> tags{"earliest", "latest", "pending", "finalized", "safe"};
    if (std::ranges::find(tags, text) != tags.end()) return std::nullopt;
    if (const auto* error = quantity_error(text)) return error;
    const auto digits = text.substr(2);
    if (digits.size() == 16 && digits.front() >= '8') return "block number larger than int64";
    return std::nullopt;
}

ParamError decode_param(const json::RawValue& value, BigNumber&) {
    const bool is_string = value.kind == json::Kind::string;
    const auto* error =
        is_string ? quantity_error(value.raw.substr(1, value.raw.size() - 2), true) : "non-string";
    if (error == nullptr) return std::nullopt;
    return "json: cannot unmarshal " + std::string{error} + " into Go value of type *hexutil.Big";
}

template <class... Args>
ValidationError check(const Params& params) {
    const auto arguments = decode_params<Args...>(params);
    if (!arguments) return arguments.error();
    return std::nullopt;
}

// op-conductor takes a string and decodes the number itself, so the error code is −32000.
ValidationError check_output_at_block(const Params& params) {
    const auto arguments = decode_params<std::string>(params);
    if (!arguments) return arguments.error();
    if (const auto* error = quantity_error(std::get<0>(*arguments)))
        return application_error("failed to decode block number: " + std::string{error});
    return std::nullopt;
}

enum class ServedBy : std::uint8_t { leader, any_member };

constexpr Access batcher_reads = Access::read(auth::Role::batcher);
constexpr Access batcher_writes = Access::write(auth::Role::batcher);

struct Route {
    Backend backend{Backend::execution};
    ServedBy served_by{ServedBy::leader};
    Access access{batcher_writes};
    ValidationError (*validate)(const Params&){nullptr};
};

const std::map<std::string_view, Route> go_routes{
    {"eth_getBlockByNumber",
     {Backend::execution, ServedBy::leader, batcher_reads, check<BlockReference, bool>}},
    {"miner_setMaxDASize",
     {Backend::execution, ServedBy::any_member, batcher_writes, check<BigNumber, BigNumber>}},
    {"optimism_syncStatus", {Backend::consensus, ServedBy::leader, batcher_reads, check<>}},
    {"optimism_outputAtBlock", {Backend::consensus, ServedBy::leader, batcher_reads, check_output_at_block}},
    {"optimism_rollupConfig", {Backend::consensus, ServedBy::leader, batcher_reads, check<>}},
    {"admin_sequencerActive", {Backend::consensus, ServedBy::leader, batcher_reads, check<>}},
};

std::optional<Route> route_of(std::string_view method) {
    if (const auto found = go_routes.find(method); found != go_routes.end()) return found->second;
    const auto is_in = [method](std::string_view prefix) {
        return method.starts_with(prefix) && method != prefix;
    };
    if (is_in("optimism_") || is_in("opp2p_")) return Route{Backend::consensus};
    if (is_in("eth_") || is_in("net_") || is_in("web3_") || is_in("txpool_")) return Route{Backend::execution};
    return std::nullopt;
}

std::string not_proxiable(const std::string& method) {
    return "proxy.methods: " + go_quote(method) + " cannot be proxied";
}

asio::awaitable<Answer> forward(ProxyDependencies deps, Route route, std::string method, Params params) {
    if (route.validate != nullptr)
        if (auto error = route.validate(params)) co_return *error;
    const auto not_served = [&] { return route.served_by == ServedBy::leader && !deps.serves(); };
    const auto refusal = application_error("refusing to proxy request to non-leader sequencer");
    if (not_served()) co_return refusal;

    const bool given = params && params->kind != json::Kind::null;
    auto request = deps.upstream.ask(route.backend, std::move(method),
                                     given ? std::string{params->raw} : std::string{"[]"});
    auto answer = co_await std::move(request);
    if (not_served()) co_return refusal;
    co_return answer;
}

}  // namespace

std::vector<std::string> proxy_method_errors(const std::vector<std::string>& methods) {
    std::vector<std::string> out;
    for (const auto& method : std::set<std::string>{methods.begin(), methods.end()})
        if (!route_of(method)) out.push_back(not_proxiable(method));
    return out;
}

Result<void, ErrorText> add_proxied_methods(MethodTable& table, const std::vector<std::string>& methods,
                                            const ProxyDependencies& deps) {
    const std::set<std::string> distinct{methods.begin(), methods.end()};
    for (const auto& method : distinct) {
        const auto route = route_of(method);
        if (!route) return ErrorText{not_proxiable(method)};
        table.add_raw(method, route->access, [deps, route = *route, method](const Params& params) {
            return forward(deps, route, method, params);
        });
    }
    return {};
}

}  // namespace conductor::rpc
