// The characters that a foreign text must not bring to a terminal, a page or a chat. Pure; any thread.
#pragma once

#include <cstdint>

namespace conductor {

/// C0, DEL and C1 command a terminal. The marks of direction and the separators of lines reorder what follows,
/// so a command would read differently from how it runs.
[[nodiscard]] constexpr bool controls_display(std::uint32_t rune) noexcept {
    return rune < 0x20 || (rune >= 0x7f && rune < 0xa0) || rune == 0x061c || rune == 0x200e || rune == 0x200f ||
           (rune >= 0x2028 && rune <= 0x202e) || (rune >= 0x2066 && rune <= 0x2069);
}

}  // namespace conductor
