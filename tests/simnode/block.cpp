#include "tests/simnode/block.hpp"

#include <algorithm>
#include <vector>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/draft.hpp"
#include "core/conductor/payload/keccak.hpp"
#include "core/conductor/payload/rlp.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"
#include "tests/simnode/json.hpp"

namespace conductor::simnode {

namespace key = payload::key;
namespace layout = payload::layout;
namespace rlp = payload::rlp;
using payload::Digest;
using payload::Draft;
using rlp::ByteVector;

namespace {

constexpr std::uint64_t chain_id = 901;
constexpr std::uint64_t gas_limit = 200'000'000;
constexpr std::uint64_t base_fee = 1'000'000'000;
constexpr std::size_t padding_piece = 100'000;  ///< bytes of data in one transaction
// The call data of the L1 attributes deposit, and the places of the origin in it.
constexpr std::size_t attributes_size = 164, origin_number_at = 28, origin_hash_at = 100;
// As in Jovian: version 1, denominator 250, elasticity 6, no minimum base fee.
constexpr std::array<std::uint8_t, 17> extra_data{1, 0, 0, 0, 250, 0, 0, 0, 6, 0, 0, 0, 0, 0, 0, 0, 0};

Digest digest(std::string_view purpose, ByteSpan of, std::uint64_t a = 0, std::uint64_t b = 0) {
    std::array<std::uint8_t, 16> numbers{};
    layout::put_u64(numbers.data(), a);
    layout::put_u64(numbers.data() + 8, b);
    return payload::Keccak256{}.update(byte_view(purpose)).update(of).update(numbers).finish();
}

ByteVector typed(std::uint8_t type, const ByteVector& items) {
    ByteVector out{type};
    rlp::append(out, rlp::list(items));
    return out;
}

ByteVector address(std::uint8_t first, std::uint8_t last) {
    ByteVector out(20, 0);
    out.front() = first;
    out.back() = last;
    return out;
}

// The L1 attributes deposit that opens every block of an OP chain.
ByteVector deposit(const Digest& entropy, std::uint64_t number, const BlockHash& origin) {
    ByteVector data(attributes_size, 0);
    std::copy_n(entropy.begin(), 8, data.begin());
    layout::put_u64(data.data() + origin_number_at, number);
    std::ranges::reverse(std::span{data}.subspan(origin_number_at, 8));
    std::ranges::copy(origin.bytes, data.begin() + origin_hash_at);
    ByteVector items;
    rlp::append_string(items, digest("source", entropy));
    rlp::append_string(items, address(0xde, 0x01));  // from: the depositor
    rlp::append_string(items, address(0x42, 0x15));  // to: L1Block
    rlp::append_integer(items, 0);                   // mint
    rlp::append_integer(items, 0);                   // value
    rlp::append_integer(items, 1'000'000);           // gas
    rlp::append_integer(items, 0);                   // no system transaction
    rlp::append_string(items, data);
    return typed(0x7e, items);
}

// Incompressible data, so that a block has the requested size on the wire.
ByteVector padding(const Digest& entropy, std::uint64_t nonce, std::size_t bytes) {
    ByteVector data(bytes);
    auto state = layout::u64_at(entropy.data()) ^ ((nonce + 1) * 0x9e3779b97f4a7c15ULL);
    for (auto& byte : data) {
        state ^= state << 13U;
        state ^= state >> 7U;
        state ^= state << 17U;
        byte = static_cast<std::uint8_t>(state >> 56U);
    }
    ByteVector items;
    rlp::append_integer(items, chain_id);
    rlp::append_integer(items, nonce);
    rlp::append_integer(items, 0);             // priority fee
    rlp::append_integer(items, 2 * base_fee);  // highest fee
    rlp::append_integer(items, 10'000'000);    // gas
    rlp::append_string(items, address(0x77, 0x77));
    rlp::append_integer(items, 0);  // value
    rlp::append_string(items, data);
    rlp::append(items, rlp::list({}));  // access list
    rlp::append_integer(items, 1);
    rlp::append_string(items, digest("r", entropy, nonce));
    rlp::append_string(items, digest("s", entropy, nonce));
    return typed(0x02, items);
}

// The bloom filter stands for everything that a fork changes in the result of a block.
ByteVector bloom_of(const std::string& rules) {
    ByteVector bloom(256, 0);
    if (!rules.empty()) std::ranges::copy(digest("rules", byte_view(rules)), bloom.begin());
    return bloom;
}

class Builder {
public:
    void data(key::Index which, ByteSpan bytes) {
        std::ranges::copy(bytes, draft_.at(payload::payload_keys[which]).begin());
        draft_.present[which] = true;
    }
    void number(key::Index which, std::uint64_t value) {
        layout::put_u64(draft_.at(payload::payload_keys[which]).data(), value);
        draft_.present[which] = true;
    }

    // Decodes twice: first to compute the block hash, then with that hash in place.
    Envelope build(const std::vector<ByteVector>& transactions) {
        std::ranges::copy(extra_data, draft_.extra.begin());
        draft_.extra_size = extra_data.size();
        draft_.root_present = true;
        std::size_t total = 0;
        for (const auto& transaction : transactions) total += transaction.size();
        draft_.set_offsets(transactions.size(), total);
        auto ssz = assemble(transactions, total);

        const auto unsigned_yet = payload::envelope_from_ssz(Bytes::copy_of(ByteSpan{ssz}));
        CONDUCTOR_CHECK(unsigned_yet.has_value());
        const auto hash = payload::block_hash(*unsigned_yet);
        CONDUCTOR_CHECK(hash.has_value());
        std::ranges::copy(hash->bytes, ssz.begin() + layout::block_hash);
        auto envelope = payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
        CONDUCTOR_CHECK(envelope.has_value());
        return std::move(*envelope);
    }

private:
    ByteVector assemble(const std::vector<ByteVector>& transactions, std::size_t total) const {
        ByteVector ssz;
        ssz.reserve(draft_.fixed_size() + extra_data.size() + 4 * transactions.size() + total);
        rlp::append(ssz, ByteSpan{draft_.fixed}.first(draft_.fixed_size()));
        rlp::append(ssz, extra_data);
        auto offset = static_cast<std::uint32_t>(4 * transactions.size());
        for (const auto& transaction : transactions) {
            std::array<std::uint8_t, 4> place{};
            layout::put_u32(place.data(), offset);
            rlp::append(ssz, place);
            offset += static_cast<std::uint32_t>(transaction.size());
        }
        for (const auto& transaction : transactions) rlp::append(ssz, transaction);
        return ssz;
    }

    Draft draft_;
};

/// The fields are read from the JSON, as a node would get them.
BlockHash hash_after_fork(const Envelope& block, const BlockHash& before) {
    const auto text = payload::envelope_to_json(block);
    const auto fields = json::View::parse(text)["executionPayload"];
    return {payload::Keccak256{}
                .update(before.bytes)
                .update(byte_view(fields["blockAccessList"].raw()))
                .update(byte_view(fields["slotNumber"].raw()))
                .finish()};
}

Envelope after_fork(Envelope block, HardFork fork) {
    if (fork == HardFork::none) return block;
    if (fork == HardFork::fields) {
        auto text = payload::envelope_to_json(block);
        text.insert(text.size() - 2, R"(,"blockAccessList":")" +
                                         hex_with_prefix(digest("access", block.hash.bytes)) +
                                         R"(","slotNumber":")" + quantity(block.number.value()) + '"');
        block = *payload::envelope_from_json(text);
    }
    block.hash = hash_after_fork(block, block.hash);
    ByteVector ssz{block.ssz.span().begin(), block.ssz.span().end()};
    std::ranges::copy(block.hash.bytes, ssz.begin() + layout::block_hash);
    block.ssz = Bytes::adopt(std::move(ssz));
    return block;
}

Envelope make(const BlockHash& parent, std::uint64_t number, const BlockRequest& request) {
    const auto entropy = digest("block", parent.bytes, request.seed, request.salt);
    Builder builder;
    builder.data(key::parent_hash, parent.bytes);
    builder.data(key::fee_recipient, address(0x42, 0x11));
    builder.data(key::state_root, digest("state", entropy, number));
    builder.data(key::receipts_root, digest("receipts", entropy, number));
    builder.data(key::logs_bloom, bloom_of(request.rules));
    builder.data(key::prev_randao, digest("randao", entropy, number));
    builder.number(key::block_number, number);
    builder.number(key::gas_limit, gas_limit);
    builder.number(key::gas_used, number == 0 || request.invalid ? 0 : 46'000 + request.padding);
    builder.number(key::timestamp, request.timestamp_s);
    builder.number(key::base_fee_per_gas, base_fee);
    builder.number(key::blob_gas_used, 0);
    builder.number(key::excess_blob_gas, 0);
    builder.data(key::withdrawals_root, digest("withdrawals", {}, request.seed));

    std::vector<ByteVector> transactions;
    if (number > 0) {
        transactions.push_back(deposit(entropy, number, l1_hash(request.seed, number, request.l1_branch)));
        for (std::size_t done = 0; done < request.padding; done += padding_piece)
            transactions.push_back(
                padding(entropy, done / padding_piece, std::min(padding_piece, request.padding - done)));
    }
    return after_fork(builder.build(transactions), request.hard_fork);
}

}  // namespace

Envelope make_genesis(std::uint64_t seed, std::uint64_t timestamp_s) {
    BlockRequest request;
    request.seed = seed;
    request.timestamp_s = timestamp_s;
    return make({}, 0, request);
}

Envelope make_block(const Envelope& parent, const BlockRequest& request) {
    return make(parent.hash, parent.number.value() + 1, request);
}

Result<void, ErrorText> check_hash(const Envelope& block) {
    const auto checked = payload::check_block_hash(block);
    if (checked) return {};
    const auto before = payload::block_hash(block);
    if (before && hash_after_fork(block, *before) == block.hash) return {};
    return checked;
}

bool follows_rules(const Envelope& block, const std::string& rules) {
    const auto bloom = bloom_of(rules);
    return std::ranges::equal(block.ssz.span().subspan(layout::logs_bloom, bloom.size()), bloom);
}

bool is_valid(const Envelope& block) {
    const auto fields = payload::fields_of(block);
    return fields.gas_used != 0 || fields.transactions.size() == 0;
}

BlockHash origin_of(const Envelope& block, std::uint64_t seed) {
    auto origin = l1_hash(seed, block.number.value());
    const auto fields = payload::fields_of(block);
    if (fields.transactions.size() > 0 && fields.transactions[0].size() > attributes_size)
        std::ranges::copy(fields.transactions[0].last(attributes_size).subspan(origin_hash_at, 32),
                          origin.bytes.begin());
    return origin;
}

BlockHash l1_hash(std::uint64_t seed, std::uint64_t l1_number, std::uint64_t branch) {
    return {digest("l1", {}, seed ^ branch, l1_number)};
}

}  // namespace conductor::simnode
