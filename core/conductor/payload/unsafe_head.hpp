// The replicated state: at most one payload, the newest unsafe block. All members, including op-conductor, must
// reach the same state, so the rule is op-conductor's: a payload becomes the head if there is none or if its
// number is greater. Hashes are not compared. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/conductor/payload/envelope.hpp"
#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::payload {

/// The effect of an entry on the head.
enum class Effect : std::uint8_t {
    moved,      ///< it is the head now
    not_newer,  ///< accepted and ignored, as Go does: its number is not above the head's
    reset,      ///< a reset entry became the head, regardless of its number
    refused,    ///< the entry does not decode; the head is unchanged
};

struct ApplyResult {
    Effect effect{Effect::refused};
    std::string error;  ///< op-conductor's text, for the client; empty unless refused
    [[nodiscard]] bool accepted() const noexcept { return effect != Effect::refused; }
};

/// Precedes the SSZ in a reset entry. op-conductor does not understand it.
constexpr std::string_view reset_prefix = "conductord reset";
static_assert(reset_prefix.size() == 16);

[[nodiscard]] bool is_reset_entry(ByteSpan data) noexcept;
[[nodiscard]] Bytes reset_entry(const Envelope& envelope);

/// Decodes the payload of a command, which may be a reset entry.
[[nodiscard]] Result<Envelope, SszError> payload_of_entry(Bytes data);

class UnsafeHead {
public:
    /// Applies a committed command. Any bytes are allowed.
    [[nodiscard]] ApplyResult apply(Bytes data);
    /// Replaces the head by a snapshot; no bytes mean no head. After an error the head is unchanged.
    [[nodiscard]] Result<void, SszError> restore(Bytes snapshot);

    [[nodiscard]] const std::optional<Envelope>& head() const noexcept { return head_; }
    /// The head's bytes exactly as accepted; empty if there is no head.
    [[nodiscard]] Bytes snapshot() const { return head_ ? head_->ssz : Bytes{}; }

private:
    std::optional<Envelope> head_;
};

}  // namespace conductor::payload
