// Decodes positional parameters with the rules and error texts of go-ethereum (docs/design/rpc.md#parameters).
// `null` is the zero value of a type. A std::optional, like a pointer in Go, may be omitted. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/conductor/rpc/jsonrpc_frame.hpp"

namespace conductor::rpc {

/// The `params` member of a request, if it has one.
using Params = std::optional<json::RawValue>;

/// The text after `invalid argument N: `; empty on success.
using ParamError = std::optional<std::string>;

/// One overload for each type of parameter.
ParamError decode_param(const json::RawValue& value, bool& into);
ParamError decode_param(const json::RawValue& value, std::string& into);
ParamError decode_param(const json::RawValue& value, std::uint64_t& into);
ParamError decode_param(const json::RawValue& value, json::RawValue& into);
template <class T>
ParamError decode_param(const json::RawValue& value, std::optional<T>& into) {
    if (value.kind == json::Kind::null) return std::nullopt;
    return decode_param(value, into.emplace());
}

template <class T>
constexpr bool may_be_missing = false;
template <class T>
constexpr bool may_be_missing<std::optional<T>> = true;

[[nodiscard]] RpcError invalid_argument(std::size_t index, const std::string& reason);
[[nodiscard]] RpcError missing_argument(std::size_t index);
[[nodiscard]] RpcError too_many_arguments(std::size_t max_count);

/// The first `max_count` + 1 elements of the array, so that the caller can detect too many. Absent or null
/// `params` have no elements. Fails with −32602 `non-array args`.
[[nodiscard]] Result<std::vector<json::RawValue>, RpcError> positional(const Params& params,
                                                                       std::size_t max_count);

template <class T>
std::optional<RpcError> decode_argument(const std::vector<json::RawValue>& elements, std::size_t index,
                                        T& into) {
    if (index >= elements.size())
        return may_be_missing<T> ? std::nullopt : std::optional{missing_argument(index)};
    if (const auto error = decode_param(elements[index], into)) return invalid_argument(index, *error);
    return std::nullopt;
}

/// Returns the arguments, or the first error.
template <class... Args>
[[nodiscard]] Result<std::tuple<Args...>, RpcError> decode_params(const Params& params) {
    const auto elements = positional(params, sizeof...(Args));
    if (!elements) return elements.error();
    std::tuple<Args...> arguments{};
    std::optional<RpcError> error;
    [[maybe_unused]] std::size_t index = 0;
    std::apply([&](auto&... into) { (void)((error = decode_argument(*elements, index++, into)) || ...); },
               arguments);
    if (error) return *error;
    if (elements->size() > sizeof...(Args)) return too_many_arguments(sizeof...(Args));
    return arguments;
}

}  // namespace conductor::rpc
