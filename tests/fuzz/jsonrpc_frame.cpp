// Responses must be valid JSON for every id and method name, and no parameters may crash the decoders.
#include <string>

#include "core/conductor/rpc/jsonrpc_frame.hpp"
#include "core/conductor/rpc/params.hpp"
#include "core/lib/base/check.hpp"

using namespace conductor;
using namespace conductor::rpc;

namespace {

void check_message(const json::RawValue& value) {
    const auto message = read_message(value);
    const auto id = message.has_valid_id() ? *message.id : std::string_view{"null"};
    const RpcError error{code::method_not_found, "the method " + message.method, {}};
    for (const auto& text : {result_text(id, "null"), error_text(id, error)}) {
        const auto again = json::first_value(text);
        CONDUCTOR_CHECK(again);
        CONDUCTOR_CHECK(again->raw == text);
        CONDUCTOR_CHECK(text.find('<') == std::string::npos);
    }
    (void)decode_params<std::string, std::optional<std::uint64_t>, std::optional<bool>>(message.params);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string body{data, data + size};
    const auto frame = json::first_value(body);
    if (!frame) return 0;
    if (frame->kind != json::Kind::array) {
        check_message(*frame);
        return 0;
    }
    json::ElementCursor elements{*frame};
    for (int left = 1000; left > 0; --left) {
        const auto element = elements.next();
        if (!element) break;
        check_message(*element);
    }
    return 0;
}
