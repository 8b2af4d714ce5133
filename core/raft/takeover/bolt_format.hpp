// The layout of a BoltDB file (docs/formats/takeover.md#boltdb). Its numbers have the byte order of the
// machine, which is little-endian wherever op-conductor runs. Pure.
#pragma once

#include <boost/endian/buffers.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/lib/base/bytes.hpp"

namespace conductor::takeover::bolt {

static_assert(boost::endian::order::native == boost::endian::order::little);

// NOLINTNEXTLINE(performance-enum-size): the format sets the size
enum class PageKind : std::uint16_t { branch = 0x01, leaf = 0x02, meta = 0x04, freelist = 0x10 };

struct PageHeader {
    std::uint64_t id{0};
    PageKind kind{PageKind::leaf};
    std::uint16_t count{0};     ///< of the elements that follow
    std::uint32_t overflow{0};  ///< further pages that belong to this one
};

struct BranchElement {
    std::uint32_t key_at{0};  ///< counted from this element
    std::uint32_t key_bytes{0};
    std::uint64_t child{0};
};

struct LeafElement {
    std::uint32_t is_bucket{0};
    std::uint32_t key_at{0};  ///< counted from this element; the value follows the key
    std::uint32_t key_bytes{0};
    std::uint32_t value_bytes{0};
};

struct BucketHeader {
    std::uint64_t root{0};  ///< 0: the bucket's only leaf follows this header
    std::uint64_t sequence{0};
};

struct Meta {
    std::uint32_t magic{0xED0CDAED};
    std::uint32_t version{2};
    std::uint32_t page_bytes{0};
    std::uint32_t flags{0};
    BucketHeader buckets{};
    std::uint64_t freelist{0};
    std::uint64_t pages{0};
    std::uint64_t transaction{0};
    std::uint64_t checksum{0};
};

inline constexpr std::size_t element_bytes = 16;
static_assert(sizeof(BranchElement) == element_bytes && sizeof(LeafElement) == element_bytes);
static_assert(sizeof(PageHeader) == 16 && sizeof(Meta) == 64);

template <class T>
[[nodiscard]] ByteSpan bytes_of(const T& value) {
    return {reinterpret_cast<const std::uint8_t*>(&value), sizeof value};
}

/// FNV-1a of all other fields.
[[nodiscard]] inline std::uint64_t checksum_of(const Meta& meta) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const auto byte : bytes_of(meta).first(offsetof(Meta, checksum))) hash = (hash ^ byte) * 0x100000001b3;
    return hash;
}

/// hashicorp's libraries store each number in this form.
[[nodiscard]] inline std::string big_endian(std::uint64_t number) {
    return std::string{as_text(bytes_of(boost::endian::big_uint64_buf_t{number}))};
}

}  // namespace conductor::takeover::bolt
