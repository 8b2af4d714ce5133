#include "core/plugin/process/backtrace.hpp"

#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>

namespace conductor::plugin {
namespace {

std::array<void*, 32> trace_frames{};
std::uintptr_t trace_begin = 0;
std::array<char, PATH_MAX> trace_executable{};
std::array<char, 900> trace_text{};
std::size_t objects_at_start = 0;

// A preloaded library may have the name of a descriptor too, but it is no plugin.
bool was_loaded_at_start(const link_map* object) {
    std::size_t earlier = 0;
    while ((object = object->l_prev) != nullptr) ++earlier;
    return earlier < objects_at_start;
}

}  // namespace

void prepare_backtrace() {
    void* frame = nullptr;
    ::backtrace(&frame, 1);
    objects_at_start = 0;
    const auto count = [](dl_phdr_info*, std::size_t, void*) {
        ++objects_at_start;
        return 0;
    };
    ::dl_iterate_phdr(count, nullptr);
    [[maybe_unused]] const auto size =
        ::readlink("/proc/self/exe", trace_executable.data(), trace_executable.size() - 1);
}

void collect_backtrace(std::uintptr_t faulting_instruction) noexcept {
    trace_begin = faulting_instruction;
    ::backtrace(trace_frames.data(), trace_frames.size());
}

std::string_view backtrace_text(std::string_view loading) noexcept {
    std::size_t size = 0;
    const link_map* previous = nullptr;
    const auto append = [&size](std::string_view piece) {
        size += piece.copy(trace_text.data() + size, trace_text.size() - size);
    };
    const auto add_frame = [&](std::uintptr_t address) {
        Dl_info symbol{};
        void* found = nullptr;
        // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel gives the instruction as a number
        if (::dladdr1(reinterpret_cast<void*>(address), &symbol, &found, RTLD_DL_LINKMAP) == 0) return;
        const auto* object = static_cast<const link_map*>(found);
        std::string_view file{*object->l_name == '\0' ? trace_executable.data() : object->l_name};
        if (file.starts_with("/proc/") && !was_loaded_at_start(object)) file = loading;
        std::array<char, 16> digits{};
        if (size + file.size() + 2 * digits.size() > trace_text.size()) return;
        if (object != previous) {
            append(previous == nullptr ? "" : "; ");
            append(file);
        }
        previous = object;
        append(" 0x");
        append({digits.data(), std::to_chars(digits.begin(), digits.end(), address - object->l_addr, 16).ptr});
    };
    add_frame(trace_begin);
    // The earlier frames are those of the signal handler. A return address may already be in the next line.
    bool outside = false;
    for (const auto* frame : trace_frames) {
        const auto address = reinterpret_cast<std::uintptr_t>(frame);
        if (outside && address != 0) add_frame(address - 1);
        outside = outside || address == trace_begin;
    }
    return {trace_text.data(), size};
}

}  // namespace conductor::plugin
