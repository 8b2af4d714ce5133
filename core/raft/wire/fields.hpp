// Helpers shared by the encoders and decoders. Private to this folder. Pure.
#pragma once

#include "core/lib/base/bytes.hpp"
#include "core/raft/consensus/types.hpp"
#include "core/raft/wire/msgpack.hpp"

namespace conductor::wire {

/// nil where data() is null, otherwise a raw string, an empty one too.
void write_bytes(msgpack::Writer& writer, const Bytes& bytes);
/// A legacy voter list: in entries of types 2 and 3 and in snapshots of version 0.
[[nodiscard]] Result<consensus::Configuration, ErrorText> decode_peers(const Bytes& encoded);
/// Reads one entry inside a message. Errors are recorded in the reader.
[[nodiscard]] consensus::Entry read_entry(msgpack::Reader& reader);

/// Calls `visit(key, member)` for each field of a message, in the sorted order in which Go writes them. A
/// member name has the same key in all ten messages.
template <class Message, class Visit>
void for_each_field(Message& m, Visit visit) {
    visit("Addr", m.header.address);
    if constexpr (requires { m.candidate; }) visit("Candidate", m.candidate);
    if constexpr (requires { m.configuration; }) visit("Configuration", m.configuration);
    if constexpr (requires { m.configuration_index; }) visit("ConfigurationIndex", m.configuration_index);
    if constexpr (requires { m.entries; }) visit("Entries", m.entries);
    if constexpr (requires { m.granted; }) visit("Granted", m.granted);
    visit("ID", m.header.id);
    if constexpr (requires { m.last_log; }) visit("LastLog", m.last_log);
    if constexpr (requires { m.last_index; }) visit("LastLogIndex", m.last_index);
    if constexpr (requires { m.last_term; }) visit("LastLogTerm", m.last_term);
    if constexpr (requires { m.leader; }) visit("Leader", m.leader);
    if constexpr (requires { m.commit; }) visit("LeaderCommitIndex", m.commit);
    if constexpr (requires { m.transfer; }) visit("LeadershipTransfer", m.transfer);
    if constexpr (requires { m.no_retry_backoff; }) visit("NoRetryBackoff", m.no_retry_backoff);
    if constexpr (requires { m.peers; }) visit("Peers", m.peers);
    if constexpr (requires { m.prev_index; }) visit("PrevLogEntry", m.prev_index);
    if constexpr (requires { m.prev_term; }) visit("PrevLogTerm", m.prev_term);
    visit("ProtocolVersion", m.header.version);
    if constexpr (requires { m.size; }) visit("Size", m.size);
    if constexpr (requires { m.snapshot_version; }) visit("SnapshotVersion", m.snapshot_version);
    if constexpr (requires { m.success; }) visit("Success", m.success);
    if constexpr (requires { m.term; }) visit("Term", m.term);
}

}  // namespace conductor::wire
