#include "core/conductor/payload/scalar.hpp"

#include <algorithm>

#include "core/conductor/payload/hex_kernel.hpp"

namespace conductor::payload {
namespace {

using std::to_string;

// The digits after `0x`. The empty string needs no prefix, because some Go types accept it as zero.
Result<std::string_view, ErrorText> digits_of(const json::RawValue& value, const Place& place) {
    if (value.kind != json::Kind::string) return cannot_unmarshal("non-string", place);
    const auto text = value.raw.substr(1, value.raw.size() - 2);
    if (text.empty()) return text;
    if (text.size() < 2 || text[0] != '0' || (text[1] != 'x' && text[1] != 'X')) {
        return cannot_unmarshal("hex string without 0x prefix", place);
    }
    return text.substr(2);
}

Result<void, ErrorText> decode(std::string_view digits, const Place& place, std::uint8_t* out) {
    if (!decode_hex(digits.data(), digits.size(), out)) return cannot_unmarshal("invalid hex string", place);
    return {};
}

}  // namespace

ErrorText cannot_unmarshal(std::string_view found, const Place& place) {
    std::string target = "value";
    if (!place.key.empty()) {
        target =
            place.parent.empty() ? "struct field ExecutionPayloadEnvelope." : "struct field ExecutionPayload.";
        target.append(place.parent).append(place.key);
    }
    return {"json: cannot unmarshal " + std::string{found} + " into Go " + target + " of type " +
            std::string{place.type}};
}

Result<void, ErrorText> read_fixed(const json::RawValue& value, const Place& place,
                                   std::span<std::uint8_t> out) {
    const auto digits = digits_of(value, place);
    if (!digits) return digits.error();
    if (digits->size() % 2 != 0) return cannot_unmarshal("hex string of odd length", place);
    if (digits->size() != 2 * out.size()) {
        return ErrorText{"hex string has length " + to_string(digits->size()) + ", want " +
                         to_string(2 * out.size()) + " for " + std::string{place.type}};
    }
    return decode(*digits, place, out.data());
}

Result<void, ErrorText> read_data(const json::RawValue& value, const Place& place,
                                  std::vector<std::uint8_t>& out) {
    const auto digits = digits_of(value, place);
    if (!digits) return digits.error();
    if (digits->size() % 2 != 0) return cannot_unmarshal("hex string of odd length", place);
    const auto before = out.size();
    out.resize(before + digits->size() / 2);
    return decode(*digits, place, out.data() + before);
}

Result<void, ErrorText> read_quantity(const json::RawValue& value, const Place& place,
                                      std::span<std::uint8_t> out) {
    const auto digits = digits_of(value, place);
    if (!digits) return digits.error();
    std::ranges::fill(out, std::uint8_t{0});
    if (value.raw == "\"\"") return {};

    auto text = *digits;
    if (text.empty()) return cannot_unmarshal("hex string \"0x\"", place);
    if (text.size() > 1 && text[0] == '0')
        return cannot_unmarshal("hex number with leading zero digits", place);
    if (text.size() > 2 * out.size()) {
        return cannot_unmarshal("hex number > " + to_string(8 * out.size()) + " bits", place);
    }
    for (auto& byte : out) {
        if (text.empty()) break;
        const auto take = std::min<std::size_t>(2, text.size());
        const char pair[2]{take == 2 ? text[text.size() - 2] : '0', text.back()};
        if (!decode_hex(pair, 2, &byte)) return cannot_unmarshal("invalid hex string", place);
        text.remove_suffix(take);
    }
    return {};
}

}  // namespace conductor::payload
