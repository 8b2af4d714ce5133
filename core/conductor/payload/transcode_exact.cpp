// The exact decoder from JSON to SSZ. It reports errors in op-conductor's order. An invalid scalar ends
// decoding at once. A container of the wrong type is reported only if no invalid scalar follows. The errors of
// the SSZ encoder come next, and the checks of `commit.strict` last.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/conductor/payload/draft.hpp"
#include "core/conductor/payload/scalar.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/payload/unknown_keys.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_scan.hpp"

namespace conductor::payload {
namespace {

constexpr std::size_t enclosing_depth = 2;  // the request object and the params array

constexpr Place payload_place{"", "executionPayload", "eth.ExecutionPayload"};

using WithdrawalBytes = std::array<std::uint8_t, layout::withdrawal_size>;

CommitRefusal refuse_argument(const std::string& why) {
    return {-32602, "invalid argument 0: " + why};
}
CommitRefusal refuse_encoding(std::string_view why) {
    return {-32000, "failed to marshal payload envelope: " + std::string{why}};
}

/// The decoded payload. The lists are kept apart, because their offsets depend on the version.
struct Payload {
    Draft draft;
    std::vector<std::uint8_t> bodies;
    std::vector<std::uint32_t> ends;  // of each transaction in `bodies`
    // As in Go, a repeated list is merged into the earlier one by position. Elements beyond the limit are only
    // checked and counted, and share the last slot.
    std::array<WithdrawalBytes, layout::max_withdrawals + 1> withdrawals{};
    std::size_t withdrawal_count{0};
    bool null_withdrawal{false};
    std::bitset<key::count> given;  // the key was present, even if null
};

class Decoder {
public:
    // Afterwards root() and payload() have the values that Go's decoder would produce.
    Result<void, ErrorText> decode(const json::RawValue& envelope) {
        if (envelope.kind == json::Kind::null) return {};
        if (envelope.kind != json::Kind::object) {
            return cannot_unmarshal(json::kind_name(envelope.kind), {"", "", "eth.ExecutionPayloadEnvelope"});
        }
        json::MemberCursor members{envelope};
        while (const auto member = members.next()) {
            auto done = envelope_member(*member);
            if (!done) return done;
        }
        if (deferred_error_) return *std::exchange(deferred_error_, std::nullopt);
        return {};
    }

    std::optional<Payload>& payload() { return payload_; }
    std::optional<std::array<std::uint8_t, 32>>& root() { return root_; }
    UnknownKeys& unknown() { return unknown_; }

private:
    Result<void, ErrorText> envelope_member(const json::Member& member) {
        if (json::key_matches(member.key, root_key.name)) {
            root_.reset();
            if (member.value.kind == json::Kind::null) return {};
            return read_fixed(member.value, {"", root_key.name, root_key.type}, root_.emplace());
        }
        if (!json::key_matches(member.key, payload_place.key)) {
            unknown_.add_to_envelope(member);
            return {};
        }

        if (member.value.kind == json::Kind::null) {
            payload_.reset();
            unknown_.forget_payload();
        } else if (member.value.kind != json::Kind::object) {
            defer_error(cannot_unmarshal(json::kind_name(member.value.kind), payload_place));
        } else {  // a second object merges into the first
            if (!payload_) payload_.emplace();
            return payload_object(member.value, *payload_);
        }
        return {};
    }

    Result<void, ErrorText> payload_object(const json::RawValue& object, Payload& payload) {
        json::MemberCursor members{object};
        while (const auto member = members.next()) {
            const auto found = std::ranges::find_if(payload_keys, [&](const Key& candidate) {
                return json::key_matches(member->key, candidate.name);
            });
            if (found == payload_keys.end()) {
                unknown_.add_to_payload(*member);
                continue;
            }
            auto done = field(static_cast<std::size_t>(found - payload_keys.begin()), member->value, payload);
            if (!done) return done;
        }
        return {};
    }

    Result<void, ErrorText> field(std::size_t index, const json::RawValue& value, Payload& payload) {
        const Key& which = payload_keys[index];
        const Place place{"executionPayload.", which.name, which.type};
        payload.given.set(index);
        if (which.form == Form::extra_data) return extra_data(value, place, payload.draft);
        if (which.form == Form::transactions || which.form == Form::withdrawals) {
            if (value.kind == json::Kind::array || value.kind == json::Kind::null)
                return which.form == Form::transactions ? transactions(value, place, payload)
                                                        : withdrawals(value, payload);
            defer_error(cannot_unmarshal(json::kind_name(value.kind), place));
            return {};
        }
        const bool nullable = index > key::withdrawals;
        payload.draft.present.set(index, !(nullable && value.kind == json::Kind::null));
        if (!payload.draft.present[index]) return {};
        const auto out = payload.draft.at(which);
        return which.form == Form::data ? read_fixed(value, place, out) : read_quantity(value, place, out);
    }

    // As in op-conductor, the length of the raw token is checked before its type.
    static Result<void, ErrorText> extra_data(const json::RawValue& value, const Place& place, Draft& draft) {
        constexpr std::size_t longest_token = 2 * layout::max_extra_data + 4;
        if (value.raw.size() > longest_token) {
            return ErrorText{"input too long, expected at most 32 hex-encoded, 0x-prefixed, bytes: " +
                             hex(byte_view(value.raw))};
        }
        std::vector<std::uint8_t> bytes;
        auto done = read_data(value, place, bytes);
        if (!done) return done;
        std::ranges::copy(bytes, draft.extra.begin());
        draft.extra_size = bytes.size();
        return {};
    }

    static Result<void, ErrorText> transactions(const json::RawValue& value, const Place& place,
                                                Payload& payload) {
        payload.bodies.clear();
        payload.ends.clear();
        if (value.kind == json::Kind::null) return {};

        payload.bodies.reserve(value.raw.size() / 2);
        json::ElementCursor elements{value};
        while (const auto element = elements.next()) {
            auto done = read_data(*element, {place.parent, place.key, "hexutil.Bytes"}, payload.bodies);
            if (!done) return done;
            payload.ends.push_back(static_cast<std::uint32_t>(payload.bodies.size()));
        }
        return {};
    }

    static Result<void, ErrorText> withdrawals(const json::RawValue& value, Payload& payload) {
        payload.draft.present.set(key::withdrawals, value.kind == json::Kind::array);
        if (std::exchange(payload.withdrawal_count, 0) == 0) payload.withdrawals = {};
        payload.null_withdrawal = false;
        if (value.kind == json::Kind::null) return {};
        json::ElementCursor elements{value};
        while (const auto element = elements.next()) {
            auto& slot = payload.withdrawals[std::min(payload.withdrawal_count++, layout::max_withdrawals)];
            if (element->kind == json::Kind::null) {
                slot = {};
                payload.null_withdrawal = true;
            } else if (auto done = withdrawal(*element, slot); !done) {
                return done;
            }
        }
        return {};
    }

    // Of repeated keys the last one applies. If it is null, the field keeps its value from an earlier list.
    static Result<void, ErrorText> withdrawal(const json::RawValue& object, WithdrawalBytes& bytes) {
        if (object.kind != json::Kind::object)
            return cannot_unmarshal(json::kind_name(object.kind),
                                    {"executionPayload.", "withdrawals", "types.Withdrawal"});
        const auto earlier = bytes;
        json::MemberCursor members{object};
        while (const auto member = members.next()) {
            for (const auto& which : withdrawal_keys) {
                if (!json::key_matches(member->key, which.name)) continue;
                const auto out = std::span{bytes}.subspan(which.offset, which.size);
                std::copy_n(&earlier[which.offset], which.size, out.begin());
                if (member->value.kind == json::Kind::null) continue;
                const Place place{"executionPayload.withdrawals.", which.name, which.type};
                const auto reader = which.form == Form::data ? read_fixed : read_quantity;
                if (auto done = reader(member->value, place, out); !done) return done;
            }
        }
        return {};
    }

    void defer_error(ErrorText error) {
        if (!deferred_error_) deferred_error_ = std::move(error);
    }

    std::optional<std::array<std::uint8_t, 32>> root_;
    std::optional<Payload> payload_;
    UnknownKeys unknown_;
    std::optional<ErrorText> deferred_error_;
};

// The errors of op-conductor's SSZ encoder. Where that encoder crashes, strict mode names the cause instead.
std::optional<CommitRefusal> encoder_refusal(const Payload& payload, Strictness strictness) {
    const auto& present = payload.draft.present;
    const auto version = payload.draft.version();
    const auto crash = strictness.strict ? refuse_argument("missing required field withdrawals")
                                         : CommitRefusal{-32603, "method handler crashed"};
    if (version >= 2 && !present[key::withdrawals]) return crash;
    if (version == 4 && !(present[key::blob_gas_used] && present[key::excess_blob_gas])) {
        return refuse_encoding("cannot encode ecotone payload without dencun header attributes");
    }
    if (version >= 2 && payload.null_withdrawal) return crash;
    return std::nullopt;
}

// Rejects payloads that op-conductor would silently change. No conforming node sends them.
std::optional<CommitRefusal> strict_refusal(const Payload& payload) {
    for (std::size_t i = 0; i < key::withdrawals_root; ++i) {
        const bool missing = i < key::withdrawals ? !payload.given[i] : !payload.draft.present[i];
        if (missing) return refuse_argument("missing required field " + std::string{payload_keys[i].name});
    }
    if (payload.draft.present[key::withdrawals_root] && payload.draft.withdrawals_root_is_empty_trie()) {
        return refuse_argument("withdrawalsRoot is the root of an empty trie");
    }
    return std::nullopt;
}

Bytes encode(Payload& payload) {
    auto& draft = payload.draft;
    draft.set_offsets(payload.ends.size(), payload.bodies.size());
    const auto fixed = draft.fixed_size();
    const auto withdrawals = std::min(payload.withdrawal_count, payload.withdrawals.size());

    std::vector<std::uint8_t> ssz;
    ssz.reserve(fixed + draft.extra_size + 4 * payload.ends.size() + payload.bodies.size() +
                withdrawals * layout::withdrawal_size);
    const auto append = [&ssz](ByteSpan bytes) { ssz.insert(ssz.end(), bytes.begin(), bytes.end()); };
    append(ByteSpan{draft.fixed}.first(fixed));
    append(ByteSpan{draft.extra}.first(draft.extra_size));
    auto offset = static_cast<std::uint32_t>(4 * payload.ends.size());
    const auto table = offset;
    for (const auto end : payload.ends) {
        std::array<std::uint8_t, 4> bytes{};
        layout::put_u32(bytes.data(), offset);
        append(bytes);
        offset = table + end;
    }
    append(payload.bodies);
    for (std::size_t i = 0; i < withdrawals; ++i) append(payload.withdrawals[i]);
    return Bytes::adopt(std::move(ssz));
}

std::optional<CommitRefusal> read(Decoder& decoder, std::string_view param) {
    const auto value = json::first_value(param, json::max_depth - enclosing_depth);
    if (!value) return CommitRefusal{-32700, "parse error"};
    auto decoded = decoder.decode(*value);
    if (!decoded) return refuse_argument(decoded.error().text);
    return std::nullopt;
}

}  // namespace

std::optional<CommitRefusal> decoding_refusal(std::string_view param) {
    Decoder decoder;
    return read(decoder, param);
}

CommitRefusal missing_payload_refusal() {
    return refuse_argument("missing executionPayload");
}

Result<Envelope, CommitRefusal> envelope_from_json(std::string_view param, Strictness strictness) {
    Decoder decoder;
    if (auto refusal = read(decoder, param)) return *std::move(refusal);
    auto& payload = decoder.payload();
    if (!payload) return missing_payload_refusal();
    if (!decoder.root()) return refuse_encoding("execution payload envelope is missing data");
    std::ranges::copy(*decoder.root(), payload->draft.fixed.begin());

    if (auto refusal = encoder_refusal(*payload, strictness)) return *std::move(refusal);
    if (strictness.strict) {
        if (auto refusal = strict_refusal(*payload)) return *std::move(refusal);
    }

    // op-conductor replicates such a payload and fails when applying it. Here it is rejected first.
    // encode() stops after the first withdrawal that is too many.
    auto envelope = envelope_from_ssz(encode(*payload), payload->withdrawal_count);
    if (!envelope) return refuse_argument(envelope.error().text);
    std::move(decoder.unknown()).attach_to(*envelope);
    return *std::move(envelope);
}

}  // namespace conductor::payload
