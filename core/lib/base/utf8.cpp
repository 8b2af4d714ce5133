#include "core/lib/base/utf8.hpp"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstdint>

#include "core/lib/base/go_text.hpp"

namespace conductor::text {
namespace {

using Utf8 = boost::locale::utf::utf_traits<char>;

// C0, DEL and C1 command a terminal. The marks of direction and the separators of lines reorder what follows,
// so a command would read differently from how it runs.
constexpr bool controls_display(std::uint32_t rune) noexcept {
    return rune < 0x20 || (rune >= 0x7f && rune < 0xa0) || rune == 0x061c || rune == 0x200e || rune == 0x200f ||
           (rune >= 0x2028 && rune <= 0x202e) || (rune >= 0x2066 && rune <= 0x2069);
}

}  // namespace

std::string_view cut(std::string_view text, std::size_t bytes) noexcept {
    if (text.size() <= bytes) return text;
    for (int back = 1; back < Utf8::max_width && bytes > 0 && Utf8::is_trail(text[bytes]); ++back) --bytes;
    return text.substr(0, bytes);
}

std::size_t count_characters(std::string_view text) noexcept {
    return static_cast<std::size_t>(std::ranges::count_if(text, Utf8::is_lead));
}

std::string printable(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const auto rune = first_rune(text);
        if (!rune.valid) {
            out += "\xef\xbf\xbd";
        } else {
            out += controls_display(rune.value) ? " " : text.substr(0, rune.size);
        }
        text.remove_prefix(rune.size);
    }
    return out;
}

}  // namespace conductor::text
