#include "tests/fuzz/bounds.hpp"

#include <malloc.h>
#include <time.h>

#include <cstdio>
#include <cstdlib>
#include <new>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define CONDUCTOR_FUZZ_ASAN
#endif
#endif
#if defined(__SANITIZE_ADDRESS__)
#define CONDUCTOR_FUZZ_ASAN
#endif

namespace {

// libFuzzer has threads of its own.
thread_local std::size_t live_bytes = 0;
thread_local std::size_t peak_bytes = 0;

void count_allocation(std::size_t bytes) {
    live_bytes += bytes;
    if (live_bytes > peak_bytes) peak_bytes = live_bytes;
}
// Memory that was allocated before the input may be freed during it.
void count_release(std::size_t bytes) {
    live_bytes -= bytes < live_bytes ? bytes : live_bytes;
}

}  // namespace

#ifdef CONDUCTOR_FUZZ_ASAN

// AddressSanitizer supplies new and delete, and libFuzzer links to those, so count with its hooks.
extern "C" {
int __sanitizer_install_malloc_and_free_hooks(void (*malloc_hook)(const volatile void*, std::size_t),
                                              void (*free_hook)(const volatile void*));
std::size_t __sanitizer_get_allocated_size(const volatile void* memory);
}

namespace {
constexpr int time_factor = 10;
const int hooks = __sanitizer_install_malloc_and_free_hooks(
    [](const volatile void*, std::size_t bytes) { count_allocation(bytes); },
    [](const volatile void* memory) { count_release(__sanitizer_get_allocated_size(memory)); });
}  // namespace

#else

namespace {

constexpr int time_factor = 1;

void* counted_malloc(std::size_t bytes) {
    void* memory = std::malloc(bytes == 0 ? 1 : bytes);
    if (memory == nullptr) std::abort();
    count_allocation(malloc_usable_size(memory));
    return memory;
}

void counted_free(void* memory) noexcept {
    if (memory == nullptr) return;
    count_release(malloc_usable_size(memory));
    std::free(memory);
}

}  // namespace

void* operator new(std::size_t bytes) {
    return counted_malloc(bytes);
}
void* operator new[](std::size_t bytes) {
    return counted_malloc(bytes);
}
void operator delete(void* memory) noexcept {
    counted_free(memory);
}
void operator delete[](void* memory) noexcept {
    counted_free(memory);
}
void operator delete(void* memory, std::size_t) noexcept {
    counted_free(memory);
}
void operator delete[](void* memory, std::size_t) noexcept {
    counted_free(memory);
}

#endif

namespace conductor::fuzz {

namespace {

// CPU time of this thread, so that the load of the machine does not matter.
std::chrono::nanoseconds processor_time() {
    timespec spent{};
    require(::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &spent) == 0, "no clock");
    return std::chrono::seconds{spent.tv_sec} + std::chrono::nanoseconds{spent.tv_nsec};
}

}  // namespace

Bounds::Bounds(std::size_t input_bytes) : input_bytes_{input_bytes}, began_{processor_time()} {
#ifdef CONDUCTOR_FUZZ_ASAN
    require(hooks != 0, "the sanitizer takes no hooks");
#endif
    live_bytes = 0;
    peak_bytes = 0;
}

Bounds::~Bounds() {
    constexpr std::size_t mebibyte = 1 << 20;
    require(peak_bytes < 4 * input_bytes_ + mebibyte, "memory: more than 4 times the input and 1 MiB");
    const auto mebibytes = static_cast<int>(input_bytes_ / mebibyte) + 1;
    const auto elapsed = processor_time() - began_;
    require(elapsed < std::chrono::milliseconds{50} * mebibytes * time_factor, "time: more than 50 ms a MiB");
}

void require(bool holds, const char* message) {
    if (holds) return;
    std::fprintf(stderr, "property broken: %s\n", message);
    std::abort();
}

}  // namespace conductor::fuzz
