// A pool of buffers for request bodies, with one memory budget for all of them. Buffers are reused, because
// page faults cost more than transcoding a payload. Any thread.
#pragma once

#include <cstddef>
#include <memory>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/json_buffer.hpp"

namespace conductor::http {

struct BodyPoolLimits {
    std::size_t total_bytes{std::size_t{1} << 30U};  ///< of all bodies being read or answered
    std::size_t kept_buffers{8};                     ///< unused buffers in the pool
    std::size_t kept_bytes{std::size_t{32} << 20U};  ///< a larger buffer is freed rather than kept
};

class BodyPool;

/// The buffer of one request body. The destructor returns it to the pool.
class Body {
public:
    Body(Body&&) noexcept;
    Body& operator=(Body&&) = delete;
    ~Body();

    [[nodiscard]] JsonBuffer& buffer() noexcept { return *buffer_; }
    /// Makes room for `bytes` in total. Returns false and changes nothing if that would exceed the budget.
    [[nodiscard]] bool reserve(std::size_t bytes);
    /// Moves the contents into a Bytes, which may outlive the request. A buffer that is less than half full is
    /// copied instead. The body is empty afterwards.
    [[nodiscard]] Bytes into_bytes();

private:
    friend class BodyPool;
    struct Shared;
    Body(std::shared_ptr<Shared> shared, std::unique_ptr<JsonBuffer> buffer) noexcept;

    std::shared_ptr<Shared> shared_;
    std::unique_ptr<JsonBuffer> buffer_;
};

class BodyPool {
public:
    explicit BodyPool(BodyPoolLimits limits);
    [[nodiscard]] Body take();
    /// The total capacity of the bodies in use.
    [[nodiscard]] std::size_t bytes_in_use() const;

private:
    std::shared_ptr<Body::Shared> shared_;  // bodies and Bytes made of them may outlive the pool
};

}  // namespace conductor::http
