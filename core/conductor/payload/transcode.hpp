// Converts between the JSON of a commit call and the SSZ that is replicated (docs/formats/payloads.md). The
// fast decoder handles requests as op-node writes them, in one pass, and reports no errors. The exact decoder
// gives op-conductor's result for any input. If both accept an input, their output is identical. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/conductor/payload/envelope.hpp"
#include "core/conductor/payload/ssz_pool.hpp"
#include "core/lib/base/json_buffer.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::payload {

/// `commit.strict`. Off: missing keys are Go's zero values, and a withdrawalsRoot of the empty trie is dropped.
struct Strictness {
    bool strict{true};
};

/// A JSON-RPC error.
struct CommitRefusal {
    int code{0};
    std::string message;  ///< includes the prefix `invalid argument 0: ` if there is one
    friend bool operator==(const CommitRefusal&, const CommitRefusal&) = default;
};

/// The error for a missing or null argument. op-conductor's handler crashes in this case.
[[nodiscard]] CommitRefusal missing_payload_refusal();

/// The exact decoder. `param` is the JSON text of the call's argument. Errors have op-conductor's codes and
/// texts, except for the additional checks in docs/formats/payloads.md#checks-before-replication. Uses constant
/// stack, and less memory than twice the text, apart from the message for an overlong extraData.
[[nodiscard]] Result<Envelope, CommitRefusal> envelope_from_json(std::string_view param, Strictness = {});

/// Only the syntax and type errors of envelope_from_json().
[[nodiscard]] std::optional<CommitRefusal> decoding_refusal(std::string_view param);

struct CommitCall {
    std::string_view id;  ///< the raw token (a string with its quotes, or a number), inside the body
    Envelope envelope;
};

/// The fast decoder. Accepts a single `conductor_commitUnsafePayload` call with a regular envelope, with keys
/// in any order. Otherwise returns nothing and leaves the body unchanged for the exact decoder.
[[nodiscard]] std::optional<CommitCall> fast_commit_call(JsonBuffer& body, SszPool& pool);

/// The envelope as JSON, byte for byte as op-conductor prints it. Unknown keys follow the known ones.
[[nodiscard]] std::string envelope_to_json(const Envelope& envelope);

}  // namespace conductor::payload
