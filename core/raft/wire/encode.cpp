// Encodes the messages of message.hpp. Tests compare the bytes with recordings of hashicorp/raft.
#include <utility>

#include "core/raft/wire/fields.hpp"
#include "core/raft/wire/message.hpp"

namespace conductor::wire {

using msgpack::Writer;

namespace {

// Copying less than this is cheaper than one more piece in a gathered write.
constexpr std::size_t worth_sharing = 4096;

// Copies small pieces into one buffer and keeps large ones by reference.
class Gathering {
public:
    [[nodiscard]] Writer& writer() noexcept { return writer_; }
    void add(const Bytes& bytes) {
        if (bytes.size() < worth_sharing) return writer_.verbatim(bytes.span());
        flush();
        pieces_.push_back(bytes);
    }
    [[nodiscard]] Pieces take() {
        flush();
        return std::move(pieces_);
    }

private:
    void flush() {
        if (writer_.size() != 0) pieces_.push_back(writer_.take());
    }
    Writer writer_;
    Pieces pieces_;
};

/// The entries of an append. No value is written as nil, as in a heartbeat.
using Entries = std::optional<std::span<const EncodedEntry>>;

struct ValueWriter {
    Gathering& out;
    Entries entries;  ///< written instead of the message's own

    void operator()(const Bytes& value) const { write_bytes(out.writer(), value); }
    void operator()(bool value) const { out.writer().boolean(value); }
    void operator()(std::int64_t value) const { out.writer().signed_number(value); }
    void operator()(Term value) const { out.writer().unsigned_number(value.value()); }
    void operator()(LogIndex value) const { out.writer().unsigned_number(value.value()); }
    void operator()(const std::vector<consensus::Entry>&) const {
        if (!entries) return out.writer().nil();
        out.writer().array(entries->size());
        for (const auto& entry : *entries) {
            out.add(entry.head);
            out.add(entry.data);
            out.add(entry.tail);
        }
    }
};

template <class Body>
void write_body(Gathering& out, const Body& body, Entries entries = {}) {
    std::size_t count = 0;
    for_each_field(body, [&](std::string_view, const auto&) { ++count; });
    out.writer().map(count);
    for_each_field(body, [&](std::string_view key, const auto& value) {
        out.writer().raw(key);
        ValueWriter{out, entries}(value);
    });
}

void write_body(Gathering& out, const std::monostate&) {
    out.writer().nil();
}

template <class Body>
Pieces encode_request(Rpc rpc, const Body& body, Entries entries = {}) {
    Gathering out;
    out.writer().unsigned_number(static_cast<std::uint8_t>(rpc));  // a fixint is its own byte
    write_body(out, body, entries);
    return out.take();
}

}  // namespace

std::size_t size_of(const Pieces& pieces) {
    std::size_t size = 0;
    for (const auto& piece : pieces) size += piece.size();
    return size;
}

Pieces encode(const AppendEntries& fields, std::span<const EncodedEntry> entries) {
    return encode_request(Rpc::append_entries, fields, entries);
}

Pieces encode(const Request& request) {
    const auto* append = std::get_if<AppendEntries>(&request);
    if (append == nullptr || append->entries_are_nil)
        return std::visit([&](const auto& body) { return encode_request(rpc_of(request), body); }, request);
    std::vector<EncodedEntry> entries;
    entries.reserve(append->entries.size());
    for (const auto& entry : append->entries) entries.push_back(encode_entry(entry));
    return encode(*append, entries);
}

Bytes encode(const Reply& reply) {
    Gathering out;
    out.writer().raw(reply.error);
    std::visit([&](const auto& body) { write_body(out, body); }, reply.body);
    return out.writer().take();
}

}  // namespace conductor::wire
