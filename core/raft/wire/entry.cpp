#include "core/raft/wire/entry.hpp"

#include <algorithm>
#include <chrono>

#include "core/lib/base/check.hpp"
#include "core/raft/wire/fields.hpp"
#include "core/raft/wire/msgpack.hpp"

namespace conductor::wire {

using consensus::Configuration;
using consensus::Entry;
using consensus::EntryType;
using consensus::Server;
using consensus::Stamp;
using consensus::Suffrage;

namespace {

// Go's declaration order, for structs that are encoded as arrays.
constexpr std::array<std::string_view, 6> entry_fields{"Index", "Term",       "Type",
                                                       "Data",  "Extensions", "AppendedAt"};
constexpr std::array<std::string_view, 3> server_fields{"Suffrage", "ID", "Address"};
constexpr std::array<std::string_view, 1> configuration_fields{"Servers"};

// Whether Go can decode the object as a time. It reads the legacy form only from a fixstr, and the standard
// timestamp from any string or from extension −1. The value is never used.
bool is_time(const msgpack::Head& head, ByteSpan object) {
    const auto standard = head.value == 4 || head.value == 8 || head.value == 12;
    if (head.kind == msgpack::Kind::nil) return true;
    if (head.kind == msgpack::Kind::ext) {
        const std::size_t shortest_head =
            head.value == 12 ? 3 : 2;  // Go reads only fixext 4, fixext 8 and ext 8 of 12 bytes
        return head.ext_type == -1 && standard && head.size == shortest_head;
    }
    if (head.kind != msgpack::Kind::raw) return false;
    if (standard) return true;
    const auto fixstr = head.size == 1;
    const auto version = head.value == 15 ? 1 : 2;
    return fixstr && (head.value == 15 || head.value == 16) && object[1] == version;
}

Stamp read_stamp(msgpack::Reader& reader) {
    Stamp stamp;
    const auto head = reader.peek();
    const auto object = reader.object();
    if (!reader.ok()) return stamp;
    if (!is_time(*head, object.span()) || object.size() > stamp.bytes.size()) {
        reader.fail("AppendedAt is not a valid time");
        return stamp;
    }
    stamp.bytes.fill(0);
    std::copy(object.span().begin(), object.span().end(), stamp.bytes.begin());
    stamp.size = static_cast<std::uint8_t>(object.size());
    return stamp;
}

Server read_server(msgpack::Reader& reader) {
    Server server;
    reader.fields(server_fields, [&](std::string_view key) {
        if (key == "Address") return server.address = reader.text(), true;
        if (key == "ID") return server.id = ServerId{reader.text()}, true;
        if (key != "Suffrage") return false;
        const auto value = reader.signed_number();
        if (value < 0 || value > 2) reader.fail("unknown suffrage " + std::to_string(value));
        server.suffrage = static_cast<Suffrage>(value & 3);
        return true;
    });
    return server;
}

// The legacy format lists only the addresses of the voters, which also serve as ids.
Server read_legacy_server(msgpack::Reader& reader) {
    const auto address = reader.text();
    return {ServerId{address}, address, Suffrage::voter};
}

Result<Configuration, ErrorText> configuration_in(const Entry& entry) {
    return entry.type == EntryType::configuration ? decode_configuration(entry.data.span())
                                                  : decode_peers(entry.data);
}

}  // namespace

Result<Configuration, ErrorText> decode_peers(const Bytes& encoded) {
    msgpack::Reader reader{encoded};
    Configuration configuration{reader.list(read_legacy_server)};
    if (!reader.ok()) return ErrorText{"peers: " + reader.failure().text};
    return configuration;
}

void write_bytes(msgpack::Writer& writer, const Bytes& bytes) {
    if (bytes.data() == nullptr) return writer.nil();
    writer.raw(bytes.span());
}

EncodedEntry encode_entry(const Entry& entry) {
    EncodedEntry encoded;
    encoded.facts = {entry.position, entry.type, entry.bytes(), entry.configuration};
    encoded.data = entry.data;
    if (changes_configuration(entry.type) && entry.data.empty()) {
        CONDUCTOR_CHECK(entry.type == EntryType::configuration);
        CONDUCTOR_CHECK(entry.configuration != nullptr);
        encoded.data = encode_configuration(*entry.configuration);
        encoded.facts.bytes = encoded.data.size();
    }

    msgpack::Writer head;
    head.map(6);
    head.raw("AppendedAt");
    head.verbatim(entry.appended_at.span());
    head.raw("Data");
    if (encoded.data.data() == nullptr) {
        head.nil();
    } else {
        head.raw_header(encoded.data.size());
    }
    encoded.head = head.take();

    msgpack::Writer tail;
    tail.raw("Extensions");
    write_bytes(tail, entry.extensions);
    const auto extensions_at = tail.size() - entry.extensions.size();
    tail.raw("Index");
    tail.unsigned_number(entry.position.index.value());
    tail.raw("Term");
    tail.unsigned_number(entry.position.term.value());
    tail.raw("Type");
    tail.unsigned_number(static_cast<std::uint8_t>(entry.type));
    encoded.tail = tail.take();
    if (!entry.extensions.empty())
        encoded.extensions = encoded.tail.slice(extensions_at, entry.extensions.size());
    return encoded;
}

Entry read_entry(msgpack::Reader& reader) {
    Entry entry;
    if (const auto head = reader.peek(); head && head->kind == msgpack::Kind::nil) {
        reader.fail("nil in place of an entry");
        return entry;
    }
    std::uint64_t type = 0;
    reader.fields(entry_fields, [&](std::string_view key) {
        if (key == "AppendedAt") return entry.appended_at = read_stamp(reader), true;
        if (key == "Data") return entry.data = reader.bytes(), true;
        if (key == "Extensions") return entry.extensions = reader.bytes(), true;
        if (key == "Index") return entry.position.index = LogIndex{reader.unsigned_number()}, true;
        if (key == "Term") return entry.position.term = Term{reader.unsigned_number()}, true;
        if (key == "Type") return type = reader.unsigned_number(), true;
        return false;
    });
    if (!reader.ok()) return entry;
    if (type > static_cast<std::uint8_t>(EntryType::configuration)) {
        reader.fail("unknown type " + std::to_string(type) + " of entry " +
                    std::to_string(entry.position.index.value()));
        return entry;
    }
    entry.type = static_cast<EntryType>(type);
    if (!changes_configuration(entry.type)) return entry;
    auto configuration = configuration_in(entry);
    if (!configuration) {
        reader.fail("entry " + std::to_string(entry.position.index.value()) + ": " +
                    configuration.error().text);
        return entry;
    }
    reader.charge(sizeof(Configuration) + configuration->servers.size() * sizeof(Server));
    entry.configuration = std::make_shared<const Configuration>(std::move(*configuration));
    return entry;
}

Result<Entry, ErrorText> decode_entry(Bytes encoded) {
    msgpack::Reader reader{std::move(encoded)};
    auto entry = read_entry(reader);
    if (reader.ok() && !reader.at_end()) reader.fail("bytes behind the entry");
    if (!reader.ok()) return reader.failure();
    return entry;
}

Bytes encode_configuration(const Configuration& configuration) {
    msgpack::Writer writer;
    writer.map(1);
    writer.raw("Servers");
    if (configuration.servers.empty()) {
        writer.nil();
    } else {
        writer.array(configuration.servers.size());
    }
    for (const auto& server : configuration.servers) {
        writer.map(3);
        writer.raw("Address");
        writer.raw(server.address);
        writer.raw("ID");
        writer.raw(server.id.text());
        writer.raw("Suffrage");
        writer.signed_number(static_cast<std::uint8_t>(server.suffrage));
    }
    return writer.take();
}

Result<Configuration, ErrorText> decode_configuration(ByteSpan encoded) {
    msgpack::Reader reader{Bytes{nullptr, encoded}};
    Configuration configuration;
    reader.fields(configuration_fields, [&](std::string_view key) {
        if (key != "Servers") return false;
        configuration.servers = reader.list(read_server);
        return true;
    });
    if (!reader.ok()) return ErrorText{"configuration: " + reader.failure().text};
    return configuration;
}

Stamp stamp_of(std::chrono::system_clock::time_point when) {
    using namespace std::chrono;
    constexpr std::int64_t year_one_to_1970 = 62'135'596'800;
    const auto whole = floor<seconds>(when);
    const auto since_year_one = static_cast<std::uint64_t>(whole.time_since_epoch().count() + year_one_to_1970);
    const auto nanos = static_cast<std::uint64_t>(duration_cast<nanoseconds>(when - whole).count());

    Stamp stamp;
    for (std::size_t i = 0; i < 8; ++i)
        stamp.bytes[2 + i] = static_cast<std::uint8_t>(since_year_one >> (56 - 8 * i));
    for (std::size_t i = 0; i < 4; ++i) stamp.bytes[10 + i] = static_cast<std::uint8_t>(nanos >> (24 - 8 * i));
    return stamp;
}

}  // namespace conductor::wire
