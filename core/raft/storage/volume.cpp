#include "core/raft/storage/volume.hpp"

#include <algorithm>
#include <bit>
#include <filesystem>

namespace conductor::storage {
namespace {

constexpr std::uint64_t smallest_segment = 256U << 10U;

std::uint64_t capacity_of(FileSystem& files, const std::string& directory) {
    std::filesystem::path existing = directory;
    auto free = files.free_bytes(directory);
    while (!free && existing.has_relative_path()) {
        existing = existing.parent_path();
        free = files.free_bytes(existing.empty() ? "." : existing.string());
    }
    if (!free) return 0;

    auto capacity = *free;
    const auto segments = directory + "/segments/";
    if (const auto names = files.list(directory + "/segments"))
        for (const auto& name : *names)
            if (const auto file = files.open(segments + name, OpenMode::read))
                if (const auto size = (*file)->size()) capacity += *size;
    return capacity;
}

}  // namespace

std::uint64_t log_limit(std::uint64_t capacity, std::uint64_t file_bytes) {
    return capacity - std::min(capacity, capacity / 8 + 4 * file_bytes);
}

VolumeFit fit_to_volume(FileSystem& files, const StoreOptions& options) {
    VolumeFit fit{options, capacity_of(files, options.directory)};
    if (fit.capacity == 0) return fit;
    auto& segment = fit.options.segment_bytes;
    segment = std::min(segment, std::max(smallest_segment, std::bit_floor(fit.capacity / 16)));
    // The log exceeds the retained size by a quarter before the next snapshot is taken.
    const auto entries = options.retain_bytes + options.retain_bytes / 4;
    fit.wanted = entries + 4 * segment;
    fit.too_small = entries > log_limit(fit.capacity, segment);
    if (fit.too_small) fit.options.retain_bytes = std::min(options.retain_bytes, fit.capacity / 8 * 3);
    return fit;
}

}  // namespace conductor::storage
