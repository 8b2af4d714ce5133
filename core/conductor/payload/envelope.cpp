#include "core/conductor/payload/envelope.hpp"

#include <algorithm>
#include <optional>

#include "core/conductor/payload/layout.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::payload {
namespace {

using layout::u32_at;
using layout::u64_at;
using std::to_string;

// Returns the first error in the transaction list, in the order of op-conductor's checks; empty if it is valid.
std::string transactions_error(ByteSpan region) {
    if (region.empty()) return {};
    const auto scope = region.size();
    if (scope < 4) return "not enough scope to read first tx offset: " + to_string(scope);
    const auto first = u32_at(region.data());
    const auto bad_first = "invalid first tx offset: " + to_string(first);
    if (first % 4 != 0) return bad_first + ", not a multiple of offset size";
    if (first > scope) return bad_first + ", out of scope " + to_string(scope);
    if (first == 0) return bad_first + ", no transactions in scope " + to_string(scope);
    const std::size_t count = first / 4;
    if (count > layout::max_transactions) {
        return "too many transactions: " + to_string(count) + " > " + to_string(layout::max_transactions);
    }

    std::size_t current = first;
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t next = i + 1 < count ? u32_at(region.data() + 4 * (i + 1)) : scope;
        if (next < current || next > scope) {
            return "tx " + to_string(i) + " has bad next offset: " + to_string(next) + ", current is " +
                   to_string(current) + ", scope is " + to_string(scope);
        }
        current = next;
    }
    return {};
}

// Returns the first error in decoding `ssz` as `version`, in the order of op-conductor's checks; empty if it is
// valid.
std::string first_error(ByteSpan ssz, Version version, std::size_t withdrawals_sent) {
    const auto number = static_cast<std::size_t>(version);
    const std::size_t fixed = layout::fixed_part[number];
    const std::size_t scope = ssz.size() - layout::root_size;
    if (scope < fixed) {
        return "scope too small to decode execution payload: " + to_string(scope) +
               ", version is: " + to_string(number - 1);
    }
    const std::size_t extra = u32_at(ssz.data() + layout::extra_data_offset);
    const std::size_t transactions = u32_at(ssz.data() + layout::transactions_offset);
    const std::size_t withdrawals = u32_at(ssz.data() + layout::withdrawals_offset);
    if (extra != fixed) return "unexpected extra data offset: " + to_string(extra) + " <> " + to_string(fixed);
    if (transactions < extra) return "transactions offset is smaller than extra data offset, aborting";
    if (withdrawals < transactions) return "withdrawals offset is smaller than transaction offset, aborting";
    if (withdrawals > scope) return "withdrawals offset is too large: " + to_string(withdrawals);
    if (transactions > extra + layout::max_extra_data || transactions > scope) {
        return "extra-data is too large: " + to_string(transactions - extra);
    }

    const auto payload = ssz.subspan(layout::root_size);
    const auto bad_transactions = transactions_error(payload.subspan(transactions, withdrawals - transactions));
    if (!bad_transactions.empty()) return "failed to unmarshal transactions list: " + bad_transactions;

    const std::size_t rest = scope - withdrawals;
    if (rest % layout::withdrawal_size != 0) {
        return "failed to unmarshal withdrawals list: invalid withdrawals data";
    }
    if (rest / layout::withdrawal_size > layout::max_withdrawals) {
        return "failed to unmarshal withdrawals list: too many withdrawals: " +
               to_string(std::max(rest / layout::withdrawal_size, withdrawals_sent)) + " > " +
               to_string(layout::max_withdrawals);
    }
    return {};
}

BlockHash hash_at(ByteSpan ssz, std::size_t offset) {
    BlockHash hash;
    std::ranges::copy(ssz.subspan(offset, hash.bytes.size()), hash.bytes.begin());
    return hash;
}

}  // namespace

// The extraData offset determines the version, so no input decodes as both V3 and V4. op-conductor tries V4
// first and always reports the error of V3. `precise` has the error of the version that the offset indicates.
Result<Envelope, SszError> envelope_from_ssz(Bytes ssz, std::size_t withdrawals_sent) {
    const auto bytes = ssz.span();
    if (bytes.size() < layout::root_size) {
        const auto text = "scope too small to decode execution payload: " + to_string(bytes.size());
        return SszError{text, text};
    }
    const bool tagged = bytes.size() >= layout::extra_data_offset + 4;
    const auto tag = tagged ? u32_at(bytes.data() + layout::extra_data_offset) : 0;
    const auto version = tag == layout::fixed_part[4] ? Version::v4 : Version::v3;
    auto error = first_error(bytes, version, withdrawals_sent);
    if (!error.empty()) {
        auto reported = version == Version::v3 ? error : first_error(bytes, Version::v3, withdrawals_sent);
        return SszError{std::move(reported), std::move(error)};
    }

    Envelope envelope;
    envelope.version = version;
    envelope.number = BlockNumber{u64_at(bytes.data() + layout::block_number)};
    envelope.hash = hash_at(bytes, layout::block_hash);
    envelope.parent = hash_at(bytes, layout::parent_hash);
    envelope.timestamp_s = u64_at(bytes.data() + layout::timestamp);
    envelope.ssz = std::move(ssz);
    return envelope;
}

Transactions::Transactions(ByteSpan region) noexcept
    : region_{region}, count_{region.empty() ? 0 : u32_at(region.data()) / 4} {}

ByteSpan Transactions::operator[](std::size_t index) const noexcept {
    CONDUCTOR_CHECK(index < count_);
    const std::size_t begin = u32_at(region_.data() + 4 * index);
    const std::size_t end = index + 1 < count_ ? u32_at(region_.data() + 4 * (index + 1)) : region_.size();
    return region_.subspan(begin, end - begin);
}

Fields fields_of(const Envelope& envelope) noexcept {
    const auto ssz = envelope.ssz.span();
    const auto* const at = ssz.data();
    const auto payload = ssz.subspan(layout::root_size);
    const std::size_t extra = u32_at(at + layout::extra_data_offset);
    const std::size_t transactions = u32_at(at + layout::transactions_offset);
    const std::size_t withdrawals = u32_at(at + layout::withdrawals_offset);

    Fields fields;
    fields.parent_beacon_block_root = ssz.first(layout::root_size);
    fields.parent_hash = ssz.subspan(layout::parent_hash, 32);
    fields.fee_recipient = ssz.subspan(layout::fee_recipient, 20);
    fields.state_root = ssz.subspan(layout::state_root, 32);
    fields.receipts_root = ssz.subspan(layout::receipts_root, 32);
    fields.logs_bloom = ssz.subspan(layout::logs_bloom, 256);
    fields.prev_randao = ssz.subspan(layout::prev_randao, 32);
    fields.block_number = u64_at(at + layout::block_number);
    fields.gas_limit = u64_at(at + layout::gas_limit);
    fields.gas_used = u64_at(at + layout::gas_used);
    fields.timestamp_s = u64_at(at + layout::timestamp);
    fields.extra_data = payload.subspan(extra, transactions - extra);
    fields.base_fee_per_gas_le = ssz.subspan(layout::base_fee_per_gas, 32);
    fields.block_hash = ssz.subspan(layout::block_hash, 32);
    fields.transactions = Transactions{payload.subspan(transactions, withdrawals - transactions)};
    fields.withdrawals = payload.subspan(withdrawals);
    fields.blob_gas_used = u64_at(at + layout::blob_gas_used);
    fields.excess_blob_gas = u64_at(at + layout::excess_blob_gas);
    if (envelope.version == Version::v4) fields.withdrawals_root = ssz.subspan(layout::withdrawals_root, 32);
    return fields;
}

Withdrawal withdrawal_at(const Fields& fields, std::size_t index) noexcept {
    const auto bytes = fields.withdrawals.subspan(index * layout::withdrawal_size, layout::withdrawal_size);
    return {u64_at(bytes.data()), u64_at(bytes.data() + 8), bytes.subspan(16, 20), u64_at(bytes.data() + 36)};
}

}  // namespace conductor::payload
