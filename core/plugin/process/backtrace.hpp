// The backtrace of a crash, as arguments for addr2line: `FILE 0x12 0x34; FILE 0x56`, innermost frame first.
// For a signal handler: it allocates nothing, and keeps one backtrace for the whole process.
#pragma once

#include <cstdint>
#include <string_view>

namespace conductor::plugin {

/// Call at the start, because the first backtrace loads a library.
void prepare_backtrace();

/// Collects the frames from the faulting instruction outwards. It may fault itself if the stack is damaged.
void collect_backtrace(std::uintptr_t faulting_instruction) noexcept;

/// The frames that were collected, also if collect_backtrace() has not returned. `loading` names a library
/// that the loader knows only by a descriptor so far.
[[nodiscard]] std::string_view backtrace_text(std::string_view loading) noexcept;

}  // namespace conductor::plugin
