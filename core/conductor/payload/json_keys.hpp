// The JSON keys of a payload envelope, with their types and SSZ offsets. Both JSON decoders and the JSON output
// read these tables. Any other key goes to unknown_keys.hpp. To add one, follow
// docs/formats/payloads.md#adding-a-field. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "core/conductor/payload/layout.hpp"

namespace conductor::payload {

enum class Form : std::uint8_t { data, quantity, extra_data, transactions, withdrawals };

/// A key of the payload object, or parentBeaconBlockRoot.
struct Key {
    std::string_view name;
    Form form{Form::data};
    std::size_t offset{0};  ///< in the envelope
    std::size_t size{0};    ///< in bytes
    std::string_view type;  ///< the Go type, for error messages
};

namespace key {
/// Positions in `payload_keys`.
enum Index : std::size_t {
    parent_hash,
    fee_recipient,
    state_root,
    receipts_root,
    logs_bloom,
    prev_randao,
    block_number,
    gas_limit,
    gas_used,
    timestamp,
    extra_data,
    base_fee_per_gas,
    block_hash,
    transactions,
    withdrawals,
    blob_gas_used,
    excess_blob_gas,
    withdrawals_root,
    count
};
}  // namespace key

constexpr Key root_key{"parentBeaconBlockRoot", Form::data, 0, layout::root_size, "common.Hash"};

/// In the order of Go's output and of the SSZ form.
constexpr std::array<Key, key::count> payload_keys{{
    {"parentHash", Form::data, layout::parent_hash, 32, "common.Hash"},
    {"feeRecipient", Form::data, layout::fee_recipient, 20, "common.Address"},
    {"stateRoot", Form::data, layout::state_root, 32, "*eth.Bytes32"},
    {"receiptsRoot", Form::data, layout::receipts_root, 32, "*eth.Bytes32"},
    {"logsBloom", Form::data, layout::logs_bloom, 256, "*eth.Bytes256"},
    {"prevRandao", Form::data, layout::prev_randao, 32, "*eth.Bytes32"},
    {"blockNumber", Form::quantity, layout::block_number, 8, "hexutil.Uint64"},
    {"gasLimit", Form::quantity, layout::gas_limit, 8, "hexutil.Uint64"},
    {"gasUsed", Form::quantity, layout::gas_used, 8, "hexutil.Uint64"},
    {"timestamp", Form::quantity, layout::timestamp, 8, "hexutil.Uint64"},
    {"extraData", Form::extra_data, 0, 0, "hexutil.Bytes"},
    {"baseFeePerGas", Form::quantity, layout::base_fee_per_gas, 32, "*uint256.Int"},
    {"blockHash", Form::data, layout::block_hash, 32, "common.Hash"},
    {"transactions", Form::transactions, 0, 0, "[]hexutil.Bytes"},
    {"withdrawals", Form::withdrawals, 0, 0, "types.Withdrawals"},
    {"blobGasUsed", Form::quantity, layout::blob_gas_used, 8, "hexutil.Uint64"},
    {"excessBlobGas", Form::quantity, layout::excess_blob_gas, 8, "hexutil.Uint64"},
    {"withdrawalsRoot", Form::data, layout::withdrawals_root, 32, "common.Hash"},
}};

/// The offsets count from the start of the withdrawal.
constexpr std::array<Key, 4> withdrawal_keys{{
    {"index", Form::quantity, 0, 8, "hexutil.Uint64"},
    {"validatorIndex", Form::quantity, 8, 8, "hexutil.Uint64"},
    {"address", Form::data, 16, 20, "common.Address"},
    {"amount", Form::quantity, 36, 8, "hexutil.Uint64"},
}};

}  // namespace conductor::payload
