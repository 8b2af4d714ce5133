#include "plugins/driver-op-node/sync_status.hpp"

#include <algorithm>
#include <charconv>
#include <functional>

namespace admin {

namespace {

std::optional<L1Id> l1_id_at(const conductor::Json& json, const std::string& at) try {
    const L1Id id{json.natural(at + "/number"), json.hash(at + "/hash")};
    return id.hash == conductor::Hash{} ? std::nullopt : std::optional{id};
} catch (const conductor::Failure&) {
    return std::nullopt;
}

std::uint64_t timestamp_at(const conductor::Json& json, const std::string& at) try {
    return json.natural(at + "/timestamp");
} catch (const conductor::Failure&) {
    return 0;
}

/// Removes `bytes` bytes from the front of `hex`, or all that it has.
std::string_view take_bytes(std::string_view& hex, std::uint64_t bytes) {
    const auto front = hex.substr(0, 2 * std::min<std::uint64_t>(bytes, hex.size()));
    hex.remove_prefix(front.size());
    return front;
}

std::uint64_t take_number(std::string_view& hex, std::uint64_t bytes) {
    const auto digits = take_bytes(hex, bytes);
    std::uint64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    return number;
}

/// Removes one RLP item, and returns its content.
std::string_view take_item(std::string_view& hex) {
    const auto first = hex.substr(0, 2);
    const auto tag = take_number(hex, 1);
    if (tag < 0x80) return first;
    const auto length = tag % 0x40;
    return take_bytes(hex, length <= 55 ? length : take_number(hex, length - 55));
}

}  // namespace

bool SyncStatus::has_head() const {
    return hash_of(unsafe) != conductor::Hash{};
}

bool SyncStatus::has_safe_head() const {
    return hash_of(safe) != conductor::Hash{};
}

conductor::Hash hash_of(const conductor_block& block) {
    return std::to_array(block.hash);
}

conductor::Hash parent_of(const conductor_block& block) {
    return std::to_array(block.parent);
}

conductor_block read_block(const conductor::Json& json) {
    const auto hash = conductor::hash_from_hex(json.string("/hash"));
    const auto parent = hash ? conductor::hash_from_hex(json.string("/parentHash")) : std::nullopt;
    if (!hash || !parent)
        throw conductor::Failure(CONDUCTOR_REMOTE_ERROR, "the block's hash or parentHash is not a hash");
    conductor_block block{};
    std::ranges::copy(*hash, block.hash);
    std::ranges::copy(*parent, block.parent);
    block.number = json.natural("/number");
    block.timestamp_s = json.natural("/timestamp");
    return block;
}

SyncStatus read_sync_status(const conductor::Json& json) {
    SyncStatus status{read_block(json.at("/unsafe_l2")),
                      read_block(json.at("/safe_l2")),
                      l1_id_at(json, "/unsafe_l2/l1origin"),
                      {}};
    // With interop, `safe_l2` waits for the other chains, although derivation has already replaced blocks.
    if (json.kind("/local_safe_l2") == CONDUCTOR_JSON_OBJECT) {
        const auto local = read_block(json.at("/local_safe_l2"));
        if (local.number > status.safe.number && local.number <= status.unsafe.number) status.safe = local;
    }
    for (const std::string key : {"/head_l1", "/current_l1", "/safe_l1", "/finalized_l1"}) {
        const auto id = l1_id_at(json, key);
        if (id && json.kind(key + "/parentHash") == CONDUCTOR_JSON_STRING)
            status.l1.push_back({*id, json.hash(key + "/parentHash"), timestamp_at(json, key)});
    }
    status.derives =
        json.kind("/current_l1") != CONDUCTOR_JSON_OBJECT || l1_id_at(json, "/current_l1").has_value();
    std::ranges::stable_sort(status.l1, std::greater{}, [](const L1Block& block) { return block.id.number; });
    return status;
}

// The call data is the only long field of a deposit: the eighth, or Mantle's ninth. In every format since
// Bedrock, the origin's number ends at its byte 36, and the hash begins at byte 100. Since Ecotone the
// timestamp stands before the number. Bedrock has zeros there, and the timestamp ends at byte 68.
std::optional<L1Block> read_origin(std::string_view hex) {
    if (take_bytes(hex, 2) != "0x7e") return std::nullopt;
    auto fields = take_item(hex);
    constexpr std::size_t digits_up_to_hash = 264;
    std::string_view data;
    while (!fields.empty() && data.size() < digits_up_to_hash) data = take_item(fields);
    take_bytes(data, 20);
    const auto packed_time = take_number(data, 8);
    const auto number = take_number(data, 8);
    take_bytes(data, 24);
    const auto bedrock_time = take_number(data, 8);
    take_bytes(data, 32);
    const auto hash = conductor::hash_from_hex("0x" + std::string{take_bytes(data, 32)});
    if (!hash || *hash == conductor::Hash{}) return std::nullopt;
    return L1Block{{number, *hash}, {}, packed_time != 0 ? packed_time : bedrock_time};
}

}  // namespace admin
