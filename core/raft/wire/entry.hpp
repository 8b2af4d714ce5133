// Log entries and configurations in the encoding of hashicorp/raft (docs/formats/wire.md#entries). The store
// uses the same encoding on disk. Output equals Go's byte for byte; input may have any form that Go reads.
// Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::wire {

/// One entry, encoded once: the msgpack map in three pieces, so that a payload of megabytes is shared by the
/// disk and all followers and never copied. The concatenation is the encoding.
struct EncodedEntry {
    consensus::EntryFacts facts;
    Bytes head;          ///< map, AppendedAt, key and length of Data
    Bytes data;          ///< the body itself; empty where Data is nil
    Bytes tail;          ///< Extensions, Index, Term, Type
    Bytes extensions{};  ///< a part of `tail`
    [[nodiscard]] std::size_t size() const noexcept { return head.size() + data.size() + tail.size(); }
};

/// The size of EncodedEntry::tail is at most this, unless the entry has extensions.
inline constexpr std::size_t longest_plain_tail = 47;

/// Data is nil (c0) for types that carry none; a configuration entry without bytes is encoded here.
[[nodiscard]] EncodedEntry encode_entry(const consensus::Entry& entry);

/// Decodes exactly one entry. Fails on input that Go's decoder rejects, an unknown type, or an undecodable
/// configuration.
[[nodiscard]] Result<consensus::Entry, ErrorText> decode_entry(Bytes encoded);

[[nodiscard]] Bytes encode_configuration(const consensus::Configuration& configuration);
[[nodiscard]] Result<consensus::Configuration, ErrorText> decode_configuration(ByteSpan encoded);

/// Go's legacy binary time in UTC, which a leader puts into its entries.
[[nodiscard]] consensus::Stamp stamp_of(std::chrono::system_clock::time_point when);

}  // namespace conductor::wire
