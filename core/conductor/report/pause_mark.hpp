// How a drain's reason tells 0.14 that the member was paused before. That release has no holds: its `undrain
// --all-networks` resumes each drained member whose reason lacks the mark. Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/lib/base/text.hpp"
#include "core/lib/base/utf8.hpp"

namespace conductor::report {

inline constexpr std::size_t longest_pause_reason = 200;
/// 0.14 does not keep the reason of the earlier pause.
inline constexpr const char* lost_pause_reason = "paused before a drain";

struct PauseMark {
    bool present{false};
    std::string without{};  ///< the reason without the mark
    std::string with{};     ///< the reason with the mark
};

[[nodiscard]] inline PauseMark pause_mark_of(std::string_view reason) {
    constexpr std::string_view mark{" (paused before)"};
    const bool present = reason.ends_with(mark);
    if (present) reason.remove_suffix(mark.size());
    return {present, std::string{reason},
            text::concat(text::cut(reason, longest_pause_reason - mark.size()), mark)};
}

}  // namespace conductor::report
