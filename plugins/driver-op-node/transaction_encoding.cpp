#include "plugins/driver-op-node/transaction_encoding.hpp"

#include <algorithm>
#include <charconv>
#include <conductor/cpp/host.hpp>

// All binary data in this file stays in hex digits, because both input and output are hex.
namespace admin {
namespace {

[[noreturn]] void malformed(std::string_view name) {
    throw conductor::Failure(CONDUCTOR_REMOTE_ERROR, std::string{name} + " is missing or malformed");
}

}  // namespace

// The host's selector scans the whole text for each element, which is too slow for a block with thousands of
// transactions.
std::vector<std::string_view> children(std::string_view json, char bracket, std::string_view name) {
    if (!json.starts_with(bracket)) malformed(name);
    constexpr std::string_view blanks = " \t\r\n";
    std::vector<std::string_view> out;
    std::size_t depth = 0;
    for (std::size_t begin = 1, at = 1; at < json.size(); ++at) {
        const char c = json[at];
        if (c == '"') {
            for (++at; at < json.size() && json[at] != '"'; ++at)
                if (json[at] == '\\') ++at;
        } else if (depth == 0 && (c == ',' || c == ':' || c == ']' || c == '}')) {
            begin = json.find_first_not_of(blanks, begin);
            if (begin < at)
                out.push_back(json.substr(begin, json.find_last_not_of(blanks, at - 1) + 1 - begin));
            begin = at + 1;
        } else if (c == '[' || c == '{') {
            ++depth;
        } else if (c == ']' || c == '}') {
            --depth;
        }
    }
    return out;
}

namespace {

/// The digits of the JSON string "0x…".
std::string_view digits_of(std::string_view json, std::string_view name) {
    if (!json.starts_with("\"0x")) malformed(name);
    const auto digits = json.substr(3, json.size() - 4);
    const auto is_hex = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
    };
    if (!std::ranges::all_of(digits, is_hex)) malformed(name);
    return digits;
}

/// A number in whole bytes without leading zero bytes. Zero has no bytes.
std::string minimal(std::string_view digits) {
    digits.remove_prefix(std::min(digits.find_first_not_of('0'), digits.size()));
    return std::string(digits.size() % 2, '0').append(digits);
}

std::string minimal(std::size_t number) {
    char digits[16];
    return minimal({digits, std::to_chars(digits, digits + sizeof digits, number, 16).ptr});
}

std::string with_rlp_header(std::size_t base, std::string_view content) {
    constexpr std::size_t longest_short_form = 55;
    const auto size = content.size() / 2;
    if (size <= longest_short_form) return minimal(base + size).append(content);
    const auto length = minimal(size);
    return minimal(base + longest_short_form + length.size() / 2).append(length).append(content);
}

std::string rlp_string(std::string_view digits) {
    if (digits.size() == 2 && digits[0] < '8') return std::string{digits};
    return with_rlp_header(0x80, digits);
}

std::string rlp_list(std::string_view items) {
    return with_rlp_header(0xc0, items);
}

std::string rlp_data(std::string_view json, std::string_view name) {
    const auto digits = digits_of(json, name);
    if (digits.size() % 2 != 0) malformed(name);
    return rlp_string(digits);
}

/// A JSON object. number(), data(), list() and signature() return RLP.
class Fields {
public:
    Fields(std::string_view json, std::string_view name) : items_{children(json, '{', name)} {}

    /// The JSON text of a field; `null` if it is absent.
    [[nodiscard]] std::string_view json(std::string_view key) const {
        for (std::size_t i = 0; i + 1 < items_.size(); i += 2)
            if (items_[i].substr(1, items_[i].size() - 2) == key) return items_[i + 1];
        return "null";
    }
    [[nodiscard]] bool has(std::string_view key) const { return json(key) != "null"; }
    [[nodiscard]] std::string_view digits(std::string_view key) const { return digits_of(json(key), key); }
    [[nodiscard]] std::string number(std::string_view key) const { return rlp_string(minimal(digits(key))); }
    [[nodiscard]] std::string data(std::string_view key) const { return rlp_data(json(key), key); }
    [[nodiscard]] std::string optional_data(std::string_view key) const {
        return has(key) ? data(key) : rlp_string("");
    }

    /// An absent list is empty.
    template <class Encode>
    [[nodiscard]] std::string list(std::string_view key, Encode encode_element) const {
        std::string items;
        if (has(key))
            for (const auto element : children(json(key), '[', key)) items += encode_element(element, key);
        return rlp_list(items);
    }
    /// Older clients write the parity only as `v`.
    [[nodiscard]] std::string signature() const {
        return number(has("yParity") ? "yParity" : "v") + number("r") + number("s");
    }

private:
    std::vector<std::string_view> items_;
};

std::string access_entry(std::string_view json, std::string_view name) {
    const Fields entry{json, name};
    return rlp_list(entry.data("address") + entry.list("storageKeys", rlp_data));
}

std::string authorization(std::string_view json, std::string_view name) {
    const Fields entry{json, name};
    return rlp_list(entry.number("chainId") + entry.data("address") + entry.number("nonce") +
                    entry.signature());
}

// `to` is null in a transaction that creates a contract.
std::string call_fields(const Fields& tx) {
    return tx.number("gas") + tx.optional_data("to") + tx.number("value") + tx.data("input");
}

// Here `v` includes the chain id (EIP-155), so `yParity` cannot replace it.
std::string legacy(const Fields& tx) {
    return rlp_list(tx.number("nonce") + tx.number("gasPrice") + call_fields(tx) + tx.number("v") +
                    tx.number("r") + tx.number("s"));
}

std::string with_access_list(const Fields& tx, const std::string& fees, const std::string& extension) {
    return rlp_list(tx.number("chainId") + tx.number("nonce") + fees + call_fields(tx) +
                    tx.list("accessList", access_entry) + extension + tx.signature());
}

std::string dynamic_fee(const Fields& tx, const std::string& extension) {
    return with_access_list(tx, tx.number("maxPriorityFeePerGas") + tx.number("maxFeePerGas"), extension);
}

// Clients may omit `mint` and `isSystemTx` if they are zero. The flag is accepted as a boolean or a quantity.
// Mantle has one more amount before the call data, and may have another after it.
std::string deposit(const Fields& tx) {
    const auto mint = tx.has("mint") ? tx.number("mint") : rlp_string("");
    const bool system = tx.json("isSystemTx") == "true" || tx.json("isSystemTx") == "\"0x1\"";
    const auto if_present = [&](std::string_view key) { return tx.has(key) ? tx.number(key) : ""; };
    const auto before = tx.has("ethTxValue") && !tx.has("ethValue") ? rlp_string("") : if_present("ethValue");
    return rlp_list(tx.data("sourceHash") + tx.data("from") + tx.optional_data("to") + mint +
                    tx.number("value") + tx.number("gas") + rlp_string(system ? "01" : "") + before +
                    tx.data("input") + if_present("ethTxValue"));
}

std::string encode(const Fields& tx) {
    auto type = tx.has("type") ? minimal(tx.digits("type")) : "";
    for (char& digit : type) digit |= 0x20;  // lower case
    if (type.empty()) return legacy(tx);
    if (type == "01") return type + with_access_list(tx, tx.number("gasPrice"), "");  // EIP-2930
    if (type == "02") return type + dynamic_fee(tx, "");                              // EIP-1559
    if (type == "03")                                                                 // EIP-4844
        return type + dynamic_fee(tx, tx.number("maxFeePerBlobGas") + tx.list("blobVersionedHashes", rlp_data));
    if (type == "04") return type + dynamic_fee(tx, tx.list("authorizationList", authorization));  // EIP-7702
    if (type == "7d") return type.append(tx.digits("input"));  // post-execution data, not wrapped in RLP
    if (type == "7e") return type + deposit(tx);
    throw conductor::Failure(CONDUCTOR_REMOTE_ERROR, "unknown type 0x" + type);
}

}  // namespace

std::vector<std::string> encode_transactions(std::string_view block) {
    const auto objects = children(Fields{block, "the block"}.json("transactions"), '[', "transactions");
    std::vector<std::string> out;
    out.reserve(objects.size());
    try {
        for (const auto object : objects) out.push_back("0x" + encode(Fields{object, "the body"}));
    } catch (const conductor::Failure& failure) {
        throw conductor::Failure(CONDUCTOR_REMOTE_ERROR,
                                 "transaction " + std::to_string(out.size()) + ": " + failure.what());
    }
    return out;
}

}  // namespace admin
