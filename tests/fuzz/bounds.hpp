// Limits the cost of one fuzz input: memory as allocated by operator new, and CPU time of this thread. The
// target must do no work between inputs.
#pragma once

#include <chrono>
#include <cstdint>

namespace conductor::fuzz {

/// The destructor aborts if the peak memory reached 4 times the input size plus 1 MiB, or if the input took
/// more than 50 ms per MiB (at least 50 ms; ten times as much with sanitizers).
class Bounds {
public:
    explicit Bounds(std::size_t input_bytes);
    ~Bounds();
    Bounds(const Bounds&) = delete;
    Bounds& operator=(const Bounds&) = delete;

private:
    std::size_t input_bytes_;
    std::chrono::nanoseconds began_;
};

/// Aborts with `message` unless `holds`.
void require(bool holds, const char* message);

}  // namespace conductor::fuzz
