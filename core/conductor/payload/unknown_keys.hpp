// The members of a JSON envelope that json_keys.hpp lacks, such as the fields of a later hard fork. They are
// kept as text, `{"executionPayload":{MEMBERS},"envelope":{MEMBERS}}`, and go into the Extensions of the
// block's Raft entry (docs/adr/0006-carry-unknown-keys-in-extensions.md). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/payload/envelope.hpp"
#include "core/lib/base/json_scan.hpp"

namespace conductor::payload {

/// As Envelope::unknown_keys: the block has further fields, but its source has not told them.
inline constexpr std::string_view untold_keys = "{}";

/// Collects the members for either decoder.
class UnknownKeys {
public:
    void add_to_payload(const json::Member& member);
    void add_to_envelope(const json::Member& member);
    void forget_payload() { payload_.clear(); }
    /// Sets `unknown_keys`. If only the envelope has such keys, this computes the block's hash.
    void attach_to(Envelope& envelope) &&;

private:
    std::string payload_;
    std::string envelope_;
};

/// Members with commas between them, as the node wrote them. They point into Envelope::unknown_keys.
struct UnknownMembers {
    std::string_view of_payload;
    std::string_view of_envelope;
};
/// Both are empty if the text has another form. Any bytes are allowed.
[[nodiscard]] UnknownMembers unknown_members(const Envelope& envelope);

/// For people: the first few keys whose value is not null.
[[nodiscard]] std::vector<std::string> unknown_names(const Envelope& envelope);

}  // namespace conductor::payload
