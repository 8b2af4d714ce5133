// Decodes positional parameters with the rules and error texts of go-ethereum (docs/design/rpc.md#parameters).
// `null` is the zero value of a type. A std::optional, like a pointer in Go, may be omitted. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/rpc/jsonrpc_frame.hpp"

namespace conductor::rpc {

/// The `params` member of a request, if it has one.
using Params = std::optional<json::RawValue>;

namespace params_detail {

/// The text after `invalid argument N: `; empty on success.
using Refusal = std::optional<std::string>;

Refusal decode(const json::RawValue& value, bool& into);
Refusal decode(const json::RawValue& value, std::string& into);
Refusal decode(const json::RawValue& value, std::uint64_t& into);
Refusal decode(const json::RawValue& value, json::RawValue& into);
template <class T>
Refusal decode(const json::RawValue& value, std::optional<T>& into) {
    if (value.kind == json::Kind::null) return std::nullopt;
    return decode(value, into.emplace());
}

template <class T>
constexpr bool may_be_missing = false;
template <class T>
constexpr bool may_be_missing<std::optional<T>> = true;

RpcError invalid_params(std::string message);
RpcError invalid_argument(std::size_t index, const std::string& why);
RpcError missing_argument(std::size_t index);
RpcError too_many(std::size_t most);

/// Takes the next element, if there is one, into argument `index`.
template <class T>
std::optional<RpcError> take(std::optional<json::ElementCursor>& elements, std::size_t index, T& into) {
    const auto element = elements ? elements->next() : std::nullopt;
    if (!element) {
        if constexpr (may_be_missing<T>) return std::nullopt;
        return missing_argument(index);
    }
    if (auto refusal = decode(*element, into)) return invalid_argument(index, *refusal);
    return std::nullopt;
}

}  // namespace params_detail

/// A cursor over the array, or no cursor if `params` is absent or null. Fails with −32602 `non-array args`.
[[nodiscard]] Result<std::optional<json::ElementCursor>, RpcError> positional(const Params& params);

template <class... Args>
[[nodiscard]] Result<std::tuple<Args...>, RpcError> decode_params(const Params& params) {
    auto elements = positional(params);
    if (!elements) return elements.error();
    std::tuple<Args...> arguments{};
    std::optional<RpcError> refused;
    [[maybe_unused]] std::size_t index = 0;
    std::apply([&](auto&... into) { (void)((refused = params_detail::take(*elements, index++, into)) || ...); },
               arguments);
    if (refused) return *refused;
    if (*elements && (*elements)->next()) return params_detail::too_many(sizeof...(Args));
    return arguments;
}

}  // namespace conductor::rpc
