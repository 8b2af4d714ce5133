// An execution payload envelope: its SSZ bytes exactly as accepted, and the few fields that the conductor uses
// (docs/formats/payloads.md). Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::payload {

enum class Version : std::uint8_t { v3 = 3, v4 = 4 };  ///< Ecotone … Holocene; Isthmus and later

/// A valid V3 or V4 envelope. Create it only with envelope_from_ssz() or the functions of transcode.hpp.
struct Envelope {
    Bytes ssz;
    Version version{Version::v3};
    BlockNumber number;
    BlockHash hash;  ///< as claimed; block_hash() computes the true one
    BlockHash parent;
    std::uint64_t timestamp_s{0};  ///< unix seconds
    Bytes unknown_keys{};          ///< what its JSON had beside the fields of `ssz` (unknown_keys.hpp)
};

struct SszError {
    std::string text;     ///< op-conductor's text, for clients
    std::string precise;  ///< the actual cause, for the log
};

/// Validates all offsets and reads the fields. The bytes are shared, not copied. If the caller has cut off
/// surplus withdrawals, the error names their original number `withdrawals_sent`.
[[nodiscard]] Result<Envelope, SszError> envelope_from_ssz(Bytes ssz, std::size_t withdrawals_sent = 0);

/// The transactions of an envelope as opaque bytes. A transaction may be empty.
class Transactions {
public:
    Transactions() noexcept = default;
    explicit Transactions(ByteSpan region) noexcept;
    [[nodiscard]] std::size_t size() const noexcept { return count_; }
    [[nodiscard]] ByteSpan operator[](std::size_t index) const noexcept;

private:
    ByteSpan region_;
    std::size_t count_{0};
};

/// One withdrawal; OP chains have none.
struct Withdrawal {
    std::uint64_t index{0};
    std::uint64_t validator_index{0};
    ByteSpan address;
    std::uint64_t amount_gwei{0};
};

/// All fields of an envelope. The spans point into its bytes.
struct Fields {
    ByteSpan parent_beacon_block_root, parent_hash, fee_recipient, state_root, receipts_root, logs_bloom,
        prev_randao;
    std::uint64_t block_number{0}, gas_limit{0}, gas_used{0}, timestamp_s{0};
    ByteSpan extra_data;
    ByteSpan base_fee_per_gas_le;  ///< 32 bytes, least significant first
    ByteSpan block_hash;
    Transactions transactions;
    ByteSpan withdrawals;  ///< 44 bytes each; see withdrawal_at
    std::uint64_t blob_gas_used{0}, excess_blob_gas{0};
    ByteSpan withdrawals_root;  ///< empty in V3
};
[[nodiscard]] Fields fields_of(const Envelope& envelope) noexcept;
[[nodiscard]] Withdrawal withdrawal_at(const Fields& fields, std::size_t index) noexcept;

}  // namespace conductor::payload
