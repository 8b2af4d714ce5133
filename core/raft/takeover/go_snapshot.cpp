#include "core/raft/takeover/go_snapshot.hpp"

#include <boost/crc.hpp>
#include <cerrno>
#include <map>

#include "core/lib/auth/base64.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/raft/takeover/bolt_format.hpp"
#include "core/raft/takeover/bolt_reader.hpp"
#include "core/raft/takeover/ownership.hpp"

namespace conductor::takeover {
namespace {

constexpr std::uint64_t largest_description = 16U << 10U;  // the store's record has room for such a membership
constexpr std::uint64_t largest_payload = 1U << 30U;

std::string crc_of(const Bytes& payload) {
    boost::crc_optimal<64, 0x42F0E1EBA9EA3693, UINT64_MAX, UINT64_MAX, true, true> crc;  // CRC-64/XZ
    crc.process_bytes(payload.data(), payload.size());
    return auth::to_base64(bolt::big_endian(crc.checksum()));
}

Bytes read_whole(FileSystem& files, const std::string& path, std::uint64_t limit) {
    auto opened = files.open(path, OpenMode::read);
    if (!opened && opened.error().code == ENOENT) damaged(path, "the file is missing");
    const auto file = must(std::move(opened));
    const auto bytes = must(file->size());
    if (bytes > limit) damaged(path, "the file is too large");
    return read_range(*file, {0, bytes});
}

/// Reads `TERM-INDEX-MILLISECONDS`. An unfinished snapshot's name ends in `.tmp`.
std::optional<consensus::Position> position_in_name(std::string_view name) {
    const auto first = name.find('-'), last = name.rfind('-');
    if (first == last || !text::to_integer<std::uint64_t>(name.substr(last + 1))) return std::nullopt;
    const auto term = text::to_integer<std::uint64_t>(name.substr(0, first));
    const auto index = text::to_integer<std::int64_t>(name.substr(first + 1, last - first - 1));
    if (!term || index.value_or(0) <= 0) return std::nullopt;
    return consensus::Position{Term{*term}, LogIndex{static_cast<std::uint64_t>(*index)}};
}

consensus::Configuration read_servers(const json::View& servers, const std::string& path) {
    consensus::Configuration out;
    for (const auto& server : servers.elements()) {
        const auto id = server["ID"].string().value_or(""), address = server["Address"].string().value_or("");
        const auto suffrage = server["Suffrage"].u64().value_or(UINT64_MAX);
        if (id.empty() || address.empty() ||
            suffrage > static_cast<std::uint64_t>(consensus::Suffrage::staging))
            damaged(path, "a member is incomplete");
        out.servers.push_back({ServerId{id}, address, static_cast<consensus::Suffrage>(suffrage)});
    }
    if (out.servers.empty()) damaged(path, "it lists no member");
    return out;
}

}  // namespace

std::optional<Snapshot> read_go_snapshot(FileSystem& files, const std::string& directory) {
    const auto all = path_in(directory, snapshots_folder);
    std::map<consensus::Position, std::string> folders;
    for (const auto& name : names_in(files, all))
        if (const auto position = position_in_name(name)) folders[*position] = path_in(all, name);
    if (folders.empty()) return std::nullopt;
    const auto& [last, folder] = *folders.rbegin();

    const auto path = folder + "/meta.json";
    const auto description = read_whole(files, path, largest_description);
    const auto meta = json::View::parse(as_text(description.span()));
    const LogIndex configured{meta["ConfigurationIndex"].u64().value_or(UINT64_MAX)};
    if (meta["Version"].u64() != 1U || meta["Term"].u64() != last.term.value() ||
        meta["Index"].u64() != last.index.value() || configured > last.index)
        damaged(path, "it does not describe this snapshot");
    auto payload = read_whole(files, folder + "/state.bin", largest_payload);
    if (meta["Size"].u64() != payload.size() || meta["CRC"].string() != crc_of(payload))
        damaged(folder + "/state.bin", "its checksum is wrong");
    return Snapshot{{last, read_servers(meta["Configuration"]["Servers"], path), configured, last.index.next()},
                    std::move(payload)};
}

void write_go_snapshot(FileSystem& files, const std::string& directory, const Snapshot& snapshot) {
    const auto& mark = snapshot.mark;
    const auto id =
        std::to_string(mark.last.term.value()) + "-" + std::to_string(mark.last.index.value()) + "-0";
    json::Array servers;
    for (const auto& server : mark.configuration.servers)
        servers.add(json::Object{}
                        .add("Suffrage", static_cast<int>(server.suffrage))
                        .add("ID", server.id.text())
                        .add("Address", server.address));
    json::Object meta;
    meta.add("Version", 1)
        .add("ID", id)
        .add("Index", mark.last.index.value())
        .add("Term", mark.last.term.value());
    meta.add("Configuration", json::Object{}.add("Servers", servers))
        .add("ConfigurationIndex", mark.configuration_index.value());
    meta.add("Size", snapshot.payload.size()).add("CRC", crc_of(snapshot.payload));

    const auto all = path_in(directory, snapshots_folder), folder = path_in(all, id);
    must(files.make_directory(folder));
    write_flushed(files, folder + "/state.bin", snapshot.payload.span());
    write_flushed(files, folder + "/meta.json", byte_view(meta.text()));
    must(files.sync_directory(folder));
    must(files.sync_directory(all));
}

}  // namespace conductor::takeover
