// Converts SSZ to the JSON that op-conductor prints. Needed only to post payloads to a lagging sequencer.
#include <array>

#include "core/conductor/payload/draft.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/payload/unknown_keys.hpp"

namespace conductor::payload {
namespace {

constexpr auto pairs = [] {
    std::array<std::array<char, 2>, 256> table{};
    constexpr std::string_view digits = "0123456789abcdef";
    for (std::size_t i = 0; i < 256; ++i) table[i] = {digits[i >> 4U], digits[i & 15U]};
    return table;
}();

/// Starts an array element or, with a name, an object member.
void begin_value(std::string& out, std::string_view name = {}) {
    if (out.back() != '{' && out.back() != '[') out += ',';
    if (!name.empty()) out.append("\"").append(name).append("\":");
}

void put_data(std::string& out, ByteSpan bytes) {
    out += "\"0x";
    for (const auto byte : bytes) out.append(pairs[byte].data(), 2);
    out += '"';
}

void put_scalar(std::string& out, const Key& which, ByteSpan object) {
    const auto bytes = object.subspan(which.offset, which.size);
    if (which.form == Form::data) return put_data(out, bytes);
    std::string digits;
    for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte) digits.append(pairs[*byte].data(), 2);
    out += "\"0x" + digits.substr(std::min(digits.find_first_not_of('0'), digits.size() - 1)) + '"';
}

void put_transactions(std::string& out, const Transactions& transactions) {
    out += '[';
    for (std::size_t i = 0; i < transactions.size(); ++i) {
        begin_value(out);
        put_data(out, transactions[i]);
    }
    out += ']';
}

void put_withdrawals(std::string& out, ByteSpan withdrawals) {
    out += '[';
    for (; !withdrawals.empty(); withdrawals = withdrawals.subspan(layout::withdrawal_size)) {
        begin_value(out);
        out += '{';
        for (const auto& which : withdrawal_keys) {
            begin_value(out, which.name);
            put_scalar(out, which, withdrawals);
        }
        out += '}';
    }
    out += ']';
}

}  // namespace

std::string envelope_to_json(const Envelope& envelope) {
    const auto ssz = envelope.ssz.span();
    const auto fields = fields_of(envelope);
    std::string out = R"({"parentBeaconBlockRoot":)";
    out.reserve(2 * ssz.size() + fields.withdrawals.size() + envelope.unknown_keys.size() + 1024);
    put_data(out, fields.parent_beacon_block_root);
    out += R"(,"executionPayload":{)";
    for (const auto& which : payload_keys) {
        if (which.offset == layout::withdrawals_root && envelope.version != Version::v4) continue;
        begin_value(out, which.name);
        switch (which.form) {
            case Form::data:
            case Form::quantity:
                put_scalar(out, which, ssz);
                break;
            case Form::extra_data:
                put_data(out, fields.extra_data);
                break;
            case Form::transactions:
                put_transactions(out, fields.transactions);
                break;
            case Form::withdrawals:
                put_withdrawals(out, fields.withdrawals);
                break;
        }
    }
    const auto unknown = unknown_members(envelope);
    for (const auto members : {unknown.of_payload, unknown.of_envelope})
        out.append(members.empty() ? "" : ",").append(members).append("}");
    return out;
}

}  // namespace conductor::payload
