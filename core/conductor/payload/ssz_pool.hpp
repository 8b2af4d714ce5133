// Reuses buffers for encoded payloads, because the page faults of fresh memory cost more than the transcoding.
// Idle buffers beyond the limits are freed. Thread-safe; a buffer may be released on any thread, and may
// outlive the pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

namespace conductor::payload {

class SszPool {
public:
    struct Limits {
        std::size_t idle_buffers{4};
        std::size_t idle_bytes{64U << 20U};
    };

    /// Writable until it becomes the owner of a Bytes.
    struct Buffer {
        std::unique_ptr<std::uint8_t[]> bytes;
        std::size_t capacity{0};
    };

    SszPool();
    explicit SszPool(Limits limits);

    /// An uninitialised buffer of at least `bytes`. It returns to the pool when its last owner releases it.
    [[nodiscard]] std::shared_ptr<Buffer> take(std::size_t bytes);
    [[nodiscard]] std::size_t idle_buffers() const;
    [[nodiscard]] std::size_t idle_bytes() const;

private:
    struct FreeList;
    std::shared_ptr<FreeList> free_list_;
};

}  // namespace conductor::payload
