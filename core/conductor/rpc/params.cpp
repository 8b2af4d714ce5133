#include "core/conductor/rpc/params.hpp"

#include <cmath>
#include <cstdlib>

#include "core/lib/base/text.hpp"

namespace conductor::rpc {

namespace {

std::string mismatch(std::string_view found, std::string_view type) {
    std::string out{"json: cannot unmarshal "};
    return out.append(found).append(" into Go value of type ").append(type);
}

RpcError invalid_params(std::string message) {
    return {code::invalid_params, std::move(message), {}};
}

}  // namespace

ParamError decode_param(const json::RawValue& value, bool& into) {
    if (value.kind == json::Kind::null) return std::nullopt;
    if (value.kind != json::Kind::boolean) return mismatch(json::kind_name(value.kind), "bool");
    into = value.raw == "true";
    return std::nullopt;
}

ParamError decode_param(const json::RawValue& value, std::string& into) {
    if (value.kind == json::Kind::null) return std::nullopt;
    if (value.kind != json::Kind::string) return mismatch(json::kind_name(value.kind), "string");
    into = json::unescape(value.raw);
    return std::nullopt;
}

ParamError decode_param(const json::RawValue& value, std::uint64_t& into) {
    if (value.kind == json::Kind::null) return std::nullopt;
    if (value.kind != json::Kind::number) return mismatch(json::kind_name(value.kind), "uint64");
    const auto number = text::to_integer<std::uint64_t>(value.raw);
    if (!number) return mismatch("number " + std::string{value.raw}, "uint64");
    into = *number;
    return std::nullopt;
}

ParamError decode_param(const json::RawValue& value, json::RawValue& into) {
    into = value;
    return std::nullopt;
}

RpcError invalid_argument(std::size_t index, const std::string& reason) {
    return invalid_params("invalid argument " + std::to_string(index) + ": " + reason);
}

RpcError missing_argument(std::size_t index) {
    return invalid_params("missing value for required argument " + std::to_string(index));
}

RpcError too_many_arguments(std::size_t max_count) {
    return invalid_params("too many arguments, want at most " + std::to_string(max_count));
}

Result<std::vector<json::RawValue>, RpcError> positional(const Params& params, std::size_t max_count) {
    std::vector<json::RawValue> elements;
    if (!params || params->kind == json::Kind::null) return elements;
    // Go decodes the token first, which fails for a number outside the range of float64.
    if (params->kind == json::Kind::number &&
        std::isinf(std::strtod(std::string{params->raw}.c_str(), nullptr)))
        return invalid_params(mismatch("number " + std::string{params->raw}, "float64"));
    if (params->kind != json::Kind::array) return invalid_params("non-array args");
    for (json::ElementCursor cursor{*params}; const auto element = cursor.next();) {
        elements.push_back(*element);
        if (elements.size() > max_count) break;
    }
    return elements;
}

}  // namespace conductor::rpc
