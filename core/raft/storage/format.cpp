#include "core/raft/storage/format.hpp"

#include <cstring>

#include "core/lib/base/check.hpp"
#include "core/raft/storage/crc32c.hpp"
#include "core/raft/storage/little_endian.hpp"

namespace conductor::storage {

void put_preamble(ByteSpace at, const FileMagic& magic) {
    CONDUCTOR_CHECK(at.size() >= preamble_bytes);
    std::memcpy(at.data(), magic.data(), magic.size());
    put(at.data() + 8, format_version);
    put(at.data() + 12, crc32c(at.first(12)));
}

Preamble check_preamble(ByteSpan bytes, const FileMagic& magic) {
    if (bytes.size() < preamble_bytes) return Preamble::bad;
    if (std::memcmp(bytes.data(), magic.data(), magic.size()) != 0) return Preamble::bad;
    if (get<std::uint32_t>(bytes.data() + 12) != crc32c(bytes.first(12))) return Preamble::bad;
    const auto version = get<std::uint32_t>(bytes.data() + 8);
    if (version > format_version) return Preamble::newer;
    return version == format_version ? Preamble::current : Preamble::bad;
}

}  // namespace conductor::storage
