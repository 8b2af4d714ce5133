// Decodes the input as a request body and as an envelope. The fast decoder must agree with the exact one and
// leave the body unchanged. Strict mode may only reject more. An accepted payload must survive a JSON round
// trip.
#include <string>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/json_scan.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

// The last `params` of the call, if it has exactly one element.
std::optional<json::RawValue> only_argument(std::string_view body) {
    const auto call = json::first_value(body);
    if (!call || call->kind != json::Kind::object) return std::nullopt;
    std::optional<json::RawValue> argument;
    json::MemberCursor members{*call};
    while (const auto member = members.next()) {
        if (!json::key_matches(member->key, "params")) continue;
        argument.reset();
        if (member->value.kind != json::Kind::array) continue;
        json::ElementCursor elements{member->value};
        argument = elements.next();
        if (elements.next()) argument.reset();
    }
    return argument;
}

std::optional<Envelope> check_exact(std::string_view text) {
    const auto strict = envelope_from_json(text);
    const auto loose = envelope_from_json(text, {.strict = false});
    if (!strict) {
        CONDUCTOR_CHECK(strict.error().code != 0);
        CONDUCTOR_CHECK(!strict.error().message.empty());
    }
    if (!loose) {
        CONDUCTOR_CHECK(!strict);
        return std::nullopt;
    }
    if (strict) CONDUCTOR_CHECK(strict->ssz == loose->ssz);
    const auto again = envelope_from_json(envelope_to_json(*loose));
    CONDUCTOR_CHECK(again);
    CONDUCTOR_CHECK(again->ssz == loose->ssz);
    CONDUCTOR_CHECK(envelope_to_json(*again) == envelope_to_json(*loose));
    (void)block_hash(*loose);
    if (!strict) return std::nullopt;
    return *strict;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static SszPool pool;
    const std::string text{data, data + size};
    (void)check_exact(text);

    JsonBuffer body{text};
    const auto fast = fast_commit_call(body, pool);
    CONDUCTOR_CHECK(body.text() == text);
    const auto argument = only_argument(text);
    const auto exact = argument ? check_exact(argument->raw) : std::nullopt;
    if (fast) {
        CONDUCTOR_CHECK(exact);
        CONDUCTOR_CHECK(exact->ssz == fast->envelope.ssz);
        CONDUCTOR_CHECK(exact->unknown_keys == fast->envelope.unknown_keys);
    }
    return 0;
}
