// Reads arbitrary bytes as one file in a directory of op-conductor. A takeover must either refuse and leave
// that file as it was, or give a store that opens. A text that begins with a brace is the description of a
// snapshot.
#include <cstring>

#include "core/lib/base/check.hpp"
#include "core/raft/takeover/bolt_writer.hpp"
#include "core/raft/takeover/go_store.hpp"
#include "core/raft/takeover/ownership.hpp"
#include "tests/support/crash_files.hpp"

using namespace conductor;
using namespace conductor::takeover;

namespace {

void try_takeover(const std::string& path, const std::vector<std::uint8_t>& content) {
    test::CrashFiles files;
    must(files.make_directory(path.substr(0, path.rfind('/'))));
    for (const auto* name : {"/data/a/raft-log.db", "/data/a/raft-stable.db"}) {
        const auto file = must(files.open(name, OpenMode::create));
        BoltWriter writer{*file};
        writer.put(go_name::term, {Bytes::copy_of(bolt::big_endian(9))});
        writer.end_bucket(go_name::votes);
        writer.end_bucket(go_name::entries);
        writer.finish();
    }
    write_flushed(files, path.substr(0, path.rfind('/')) + "/state.bin", {});
    write_flushed(files, path, content);

    const storage::StoreOptions options{
        .directory = "/data/a", .segment_bytes = 16384, .background_spares = false, .makes_spares = false};
    const auto taken = take_over(files, options, ServerId{"a"}, [](auto, auto) { return true; });
    if (taken && *taken)
        CONDUCTOR_CHECK(storage::LogStore::open(files, options).has_value());
    else
        CONDUCTOR_CHECK(*files.disk().find(path) == content);
}

// No mutation would find the checksum.
void mend_first_meta_page(std::vector<std::uint8_t>& content) {
    bolt::Meta meta;
    if (content.size() < sizeof(bolt::PageHeader) + sizeof meta) return;
    std::memcpy(&meta, &content[sizeof(bolt::PageHeader)], sizeof meta);
    meta.checksum = checksum_of(meta);
    std::memcpy(&content[sizeof(bolt::PageHeader)], &meta, sizeof meta);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::vector<std::uint8_t> content(data, data + size);
    if (as_text(content).starts_with('{')) {
        try_takeover("/data/a/snapshots/2-7-1/meta.json", content);
        return 0;
    }
    mend_first_meta_page(content);
    const bool has_vote = as_text(content).find(go_name::term) != std::string_view::npos;
    try_takeover(has_vote ? "/data/a/raft-stable.db" : "/data/a/raft-log.db", content);
    return 0;
}
