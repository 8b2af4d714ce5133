// Reads arbitrary bytes as each small file that a member keeps beside its log. What a reader accepts must
// survive being written and read again.
#include "core/conductor/member/leadership_history.hpp"
#include "core/conductor/member/saved_state.hpp"
#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/check.hpp"
#include "core/raft/storage/identity_file.hpp"
#include "tests/support/crash_files.hpp"

using namespace conductor;

namespace {

void as_identity(std::string_view text) {
    test::DiskImage image;
    image.directories.insert("/store");
    image.files[1].assign(text.begin(), text.end());
    image.names["/store/identity"] = 1;
    test::CrashFiles files{image};
    const ServerId self{"seq-1"};

    const auto found = storage::read_identity(files, "/store", self);
    CONDUCTOR_CHECK(files.disk() == image);
    if (!found) return;
    // A damaged file must not look like a new directory, which may join any cluster.
    const auto& identity = *found;
    CONDUCTOR_CHECK(identity && identity->member == self);
    CONDUCTOR_CHECK(storage::write_identity(files, "/store", *identity).has_value());
    const auto again = storage::read_identity(files, "/store", self);
    CONDUCTOR_CHECK(again && *again == identity);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string text{data, data + size};
    as_identity(text);

    const auto order = member::to_text(member::parse_record(text));
    CONDUCTOR_CHECK(member::to_text(member::parse_record(order)) == order);

    const auto seen = peer_status::read_seen_overrides(text);
    CONDUCTOR_CHECK(peer_status::read_seen_overrides(peer_status::seen_overrides_json(seen)).size() ==
                    seen.size());

    member::LeadershipHistory{[] { return report::Event{}; }}.restore(text);
    return 0;
}
