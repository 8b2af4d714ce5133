#include "plugins/driver-op-node/envelope.hpp"

#include <algorithm>

#include "plugins/driver-op-node/transaction_encoding.hpp"

namespace {

struct Member {
    const char* in_payload;
    const char* in_block;
};
// The envelope's order, as op-node writes it.
constexpr Member before_transactions[] = {{"parentHash", "parentHash"}, {"feeRecipient", "miner"},
                                          {"stateRoot", "stateRoot"},   {"receiptsRoot", "receiptsRoot"},
                                          {"logsBloom", "logsBloom"},   {"prevRandao", "mixHash"},
                                          {"blockNumber", "number"},    {"gasLimit", "gasLimit"},
                                          {"gasUsed", "gasUsed"},       {"timestamp", "timestamp"},
                                          {"extraData", "extraData"},   {"baseFeePerGas", "baseFeePerGas"},
                                          {"blockHash", "hash"}};
constexpr Member after_transactions[] = {{"blobGasUsed", "blobGasUsed"}, {"excessBlobGas", "excessBlobGas"}};

// The other keys of a block are written separately, or follow from the payload.
constexpr std::string_view other_keys[] = {"difficulty",      "nonce",        "parentBeaconBlockRoot",
                                           "requestsHash",    "sha3Uncles",   "size",
                                           "totalDifficulty", "transactions", "transactionsRoot",
                                           "uncles",          "withdrawals",  "withdrawalsRoot"};

bool is_known(std::string_view key) {
    const auto has_key = [key](const Member& member) {
        return key == member.in_block || key == member.in_payload;
    };
    return std::ranges::any_of(before_transactions, has_key) ||
           std::ranges::any_of(after_transactions, has_key) || std::ranges::count(other_keys, key) > 0;
}

class Writer {
public:
    explicit Writer(const conductor::Json& block) : block_{block} {}

    void member(const Member& member) {
        raw(member.in_payload, block_.at(std::string{"/"} + member.in_block).raw());
    }
    void raw(std::string_view name, std::string_view value) {
        if (out_.back() != '{') out_ += ',';
        out_.append("\"").append(name).append("\":").append(value);
    }
    /// Absent, or null, in blocks of older forks.
    [[nodiscard]] bool has(const char* name) const {
        const auto kind = block_.kind(std::string{"/"} + name);
        return kind != CONDUCTOR_JSON_MISSING && kind != CONDUCTOR_JSON_NULL;
    }
    [[nodiscard]] std::string& text() { return out_; }

private:
    const conductor::Json& block_;
    std::string out_{"{"};
};

}  // namespace

std::string envelope_of(const conductor::Json& block, const std::vector<std::string>& transactions) {
    Writer payload{block};
    for (const auto& member : before_transactions) payload.member(member);

    std::size_t size = 2;
    for (const auto& transaction : transactions) size += transaction.size() + 3;
    std::string list;
    list.reserve(size);
    list += '[';
    for (const auto& transaction : transactions) {
        if (list.size() > 1) list += ',';
        list.append("\"").append(transaction).append("\"");
    }
    list += ']';
    payload.raw("transactions", list);
    payload.raw("withdrawals", payload.has("withdrawals") ? block.at("/withdrawals").raw() : "[]");
    for (const auto& member : after_transactions) payload.member(member);
    // Headers have this root since Shanghai, payloads only since Isthmus, which also added requestsHash.
    if (payload.has("requestsHash")) payload.raw("withdrawalsRoot", block.at("/withdrawalsRoot").raw());
    // A field of a later hard fork tells the host that it cannot compute this block's hash.
    const auto members = admin::children(block.raw(), '{', "the block");
    for (std::size_t i = 0; i + 1 < members.size(); i += 2)
        if (const auto key = members[i].substr(1, members[i].size() - 2);
            !is_known(key) && members[i + 1] != "null")
            payload.raw(key, members[i + 1]);

    return R"({"parentBeaconBlockRoot":)" + block.at("/parentBeaconBlockRoot").raw() +
           R"(,"executionPayload":)" + payload.text() + "}}";
}
