#include "core/conductor/rpc/jsonrpc_frame.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "core/lib/base/json_write.hpp"

namespace conductor::rpc {

namespace {

// As in Go, a value of the wrong type leaves the field unchanged.
void take_member(Message& message, const json::Member& member) {
    const auto& value = member.value;
    if (json::key_matches(member.key, "jsonrpc")) {
        if (value.kind == json::Kind::string) message.version_ok = json::unescape(value.raw) == "2.0";
    } else if (json::key_matches(member.key, "id")) {
        message.id = value.raw;
    } else if (json::key_matches(member.key, "method")) {
        if (value.kind == json::Kind::string) message.method = json::unescape(value.raw);
    } else if (json::key_matches(member.key, "params")) {
        message.params = value;
    } else if (json::key_matches(member.key, "result")) {
        message.has_outcome = true;
    } else if (json::key_matches(member.key, "error")) {
        message.has_outcome = message.has_outcome || value.kind != json::Kind::null;
    }
}

// The id is echoed as it was written, except for the characters that Go's encoder always escapes.
std::string response_start(std::string_view id) {
    std::string out = R"({"jsonrpc":"2.0","id":)" + std::string{id};
    if (!id.starts_with('"')) return out;
    for (const auto* special : {"<", ">", "&", "\u2028", "\u2029"})
        boost::algorithm::replace_all(out, special, json::quote(special).substr(1, 6));
    return out;
}

}  // namespace

Message read_message(const json::RawValue& value) {
    Message message;
    if (value.kind != json::Kind::object) return message;
    json::MemberCursor members{value};
    while (const auto member = members.next()) take_member(message, *member);
    return message;
}

std::string result_text(std::string_view id, std::string_view result) {
    auto out = response_start(id);
    out.reserve(out.size() + result.size() +
                32);  // also for newline and chunk end: a result can be a whole block
    out.append(R"(,"result":)").append(result).append("}");
    return out;
}

std::string with_warning(std::string_view result, std::string_view warning) {
    return std::string{result} + R"(,"warning":)" + json::quote(warning);
}

std::string error_text(std::string_view id, const RpcError& error) {
    auto object = json::Object{}.add("code", error.code).add("message", error.message);
    if (!error.data.empty()) object.raw("data", error.data);
    return response_start(id) + R"(,"error":)" + object.text() + "}";
}

}  // namespace conductor::rpc
