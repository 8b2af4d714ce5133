#include "core/raft/storage/identity_file.hpp"

#include <algorithm>
#include <cerrno>
#include <vector>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"
#include "core/raft/storage/crc32c.hpp"

namespace conductor::storage {

namespace {

constexpr std::string_view identity_heading{"conductord-identity 1\n"};
constexpr std::uint64_t max_identity_bytes = 1 << 20;

// A member's id may contain any byte.
std::string escaped_id(const ServerId& id) {
    return text::percent_encode(id.text(), [](unsigned char c) { return c > ' ' && c != '%'; });
}

ServerId unescaped_id(std::string_view written) {
    return ServerId{text::percent_decode_leniently(written)};
}

std::string checksum_line(std::string_view lines) {
    return "crc32c " + std::to_string(crc32c(byte_view(lines))) + "\n";
}

std::optional<consensus::Identity> parse_identity(std::string_view content) {
    const auto last_line = content.rfind("\ncrc32c ");
    if (last_line == std::string_view::npos || !content.starts_with(identity_heading)) return std::nullopt;
    const auto lines = content.substr(0, last_line + 1);
    if (content.substr(lines.size()) != checksum_line(lines)) return std::nullopt;

    consensus::Identity identity;
    for (const auto line : text::split(lines, '\n')) {
        const auto key = line.substr(0, line.find(' ') + 1);
        const auto value = line.substr(key.size());
        if (key == "member ") identity.member = unescaped_id(value);
        if (key == "former ") identity.former.push_back(unescaped_id(value));
        if (key != "cluster ") continue;
        const auto cluster = consensus::read_cluster_id(value);
        if (!cluster) return std::nullopt;
        identity.cluster = *cluster;
    }
    return identity;
}

}  // namespace

Result<std::optional<consensus::Identity>, StoreError> read_identity(FileSystem& files,
                                                                     const std::string& directory,
                                                                     const ServerId& member) {
    const auto path = directory + "/identity";
    const auto file = files.open(path, OpenMode::read);
    if (!file && file.error().code == ENOENT) return std::optional<consensus::Identity>{};
    if (!file) return store_error(file.error());
    const auto size = (*file)->size();
    if (!size) return store_error(size.error());
    std::vector<std::uint8_t> bytes(std::min(*size, max_identity_bytes));
    const auto got = read_all(**file, 0, bytes);
    if (!got) return store_error(got.error());

    auto identity = parse_identity(as_text(ByteSpan{bytes}.first(*got)));
    if (!identity)
        return StoreError{StoreErrc::foreign, path,
                          path + ": damaged, or written by a later version. If the directory is that of " +
                              member.text() +
                              ", delete this file: the other members then supply the cluster's id"};
    if (const auto why = consensus::wrong_member(*identity, member))
        return StoreError{StoreErrc::foreign, directory, directory + ": " + *why};
    return identity;
}

Result<void, StoreError> write_identity(FileSystem& files, const std::string& directory,
                                        const consensus::Identity& identity) {
    auto content = text::concat(identity_heading, "member ", escaped_id(identity.member), "\n");
    if (!identity.cluster.empty()) content += "cluster " + consensus::to_text(identity.cluster) + "\n";
    for (const auto& id : identity.former) content += "former " + escaped_id(id) + "\n";
    content += checksum_line(content);

    const auto path = directory + "/identity";
    const auto file = files.open(path + ".new", OpenMode::create_new);
    if (!file) return store_error(file.error());
    auto done = write_all(**file, 0, byte_view(content));
    if (done) done = (*file)->sync();
    if (done) done = files.rename(path + ".new", path);
    if (done) done = files.sync_directory(directory);
    if (!done) return store_error(done.error());
    return {};
}

}  // namespace conductor::storage
