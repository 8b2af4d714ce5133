// The input is a list of corruptions (flip, truncate, replace) of a data directory that is built once. The
// store must open or report an error, behave the same the second time, and return only data that was written.
#include <algorithm>
#include <map>

#include "core/lib/base/check.hpp"
#include "core/raft/storage/log_store.hpp"
#include "tests/support/crash_files.hpp"

using namespace conductor;
using namespace conductor::storage;

namespace {

constexpr std::size_t instruction_bytes = 8;  // file, kind, offset (3 bytes), unused, value, length
constexpr std::size_t max_corruptions = 64;
constexpr std::uint64_t entries = 12;

StoreOptions options() {
    StoreOptions out;
    out.directory = "/store";
    out.segment_bytes = 32U << 10U;
    out.background_spares = false;
    return out;
}

Bytes data_of(std::uint64_t index) {
    return Bytes::adopt(std::vector<std::uint8_t>(2000 + 700 * index, static_cast<std::uint8_t>(index)));
}

const conductor::test::DiskImage& intact_image() {
    static const auto image = [] {
        conductor::test::CrashFiles files;
        auto store = LogStore::open(files, options());
        CONDUCTOR_CHECK(store.has_value());
        for (std::uint64_t index = 1; index <= entries; ++index) {
            consensus::Entry entry;
            entry.position = {Term{1 + index / 5}, LogIndex{index}};
            entry.data = data_of(index);
            StoreWrite write;
            if (index % 5 == 0)
                write.hard_state = consensus::HardState{entry.position.term, entry.position.term, "a"};
            write.entries.push_back(wire::encode_entry(entry));
            CONDUCTOR_CHECK((*store)->write({&write, 1}).has_value());
        }
        store->reset();
        return files.disk();
    }();
    return image;
}

void corrupt(conductor::test::DiskImage& image, const std::uint8_t* instruction) {
    const auto names = image.paths("/store/");
    auto* bytes = image.find(names[instruction[0] % names.size()]);
    if (bytes == nullptr || bytes->empty()) return;
    const auto offset =
        (std::size_t{instruction[2]} | std::size_t{instruction[3]} << 8U | std::size_t{instruction[4]} << 16U) %
        bytes->size();
    switch (instruction[1] % 3) {
        case 0:
            (*bytes)[offset] = static_cast<std::uint8_t>((*bytes)[offset] ^ instruction[6]);
            break;
        case 1:
            bytes->resize(offset);
            break;
        default:
            std::fill_n(bytes->begin() + static_cast<std::ptrdiff_t>(offset),
                        std::min<std::size_t>(instruction[7] * 16U, bytes->size() - offset), instruction[6]);
    }
}

struct RecoveredState {
    bool opened{false};
    consensus::HardState hard_state;
    std::map<LogIndex, Term> log;
    friend bool operator==(const RecoveredState&, const RecoveredState&) = default;
};

RecoveredState open_and_read(conductor::test::CrashFiles& files) {
    RecoveredState state;
    auto store = LogStore::open(files, options());
    if (!store) {
        CONDUCTOR_CHECK(!store.error().text.empty());
        return state;
    }
    state.opened = true;
    state.hard_state = (*store)->recovered().hard_state;
    for (const auto& info : (*store)->recovered().entries) {
        state.log[info.position.index] = info.position.term;
        const auto entry = (*store)->read(info.position.index);
        if (!entry) continue;
        CONDUCTOR_CHECK(info.position.index.value() <= entries);
        CONDUCTOR_CHECK(entry->data == data_of(info.position.index.value()));
    }
    return state;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    auto image = intact_image();
    for (std::size_t i = 0; i < std::min(size / instruction_bytes, max_corruptions); ++i)
        corrupt(image, data + i * instruction_bytes);

    conductor::test::CrashFiles files{image};
    const auto first = open_and_read(files);
    const auto second = open_and_read(files);
    if (first.opened) CONDUCTOR_CHECK(first == second);
    return 0;
}
