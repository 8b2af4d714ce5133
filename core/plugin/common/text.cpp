#include "core/plugin/common/text.hpp"

#include <algorithm>
#include <functional>
#include <vector>

#include "core/lib/base/control_characters.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/plugin/common/secrets.hpp"

namespace conductor::plugin {
namespace {

constexpr std::string_view replacement = "\xef\xbf\xbd";

bool is_continuation_byte(std::string_view text, std::size_t at) {
    return at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0U) == 0x80U;
}

}  // namespace

conductor_sink BoundedText::sink() noexcept {
    return {this, &BoundedText::append};
}

std::int32_t BoundedText::append(void* self, conductor_text piece) noexcept {
    auto& buffer = *static_cast<BoundedText*>(self);
    const auto text = as_view(piece);
    if (buffer.cut_) return 0;
    auto count = std::min(text.size(), buffer.bound_ - buffer.text_.size());
    if (count < text.size()) {
        buffer.cut_ = true;
        while (count > 0 && is_continuation_byte(text, count)) --count;
    }
    try {
        buffer.text_.append(text.substr(0, count));
    } catch (...) {
        buffer.cut_ = true;
    }
    return buffer.cut_ ? 0 : 1;
}

std::string sanitize_text(std::string_view text, std::span<const std::string> secrets) {
    std::string masked;
    if (!secrets.empty()) {
        // Mask before replacing characters, which could alter a secret. Mask the longest first, because one
        // secret may be a prefix of another.
        std::vector<std::string_view> longest_first{secrets.begin(), secrets.end()};
        std::ranges::sort(longest_first, std::ranges::greater{},
                          [](std::string_view secret) { return secret.size(); });
        masked = text;
        for (const auto secret : longest_first) mask_secret(masked, secret);
        text = masked;
    }
    std::string out;
    out.reserve(text.size());
    for (std::size_t at = 0; at < text.size();) {
        const auto rune = first_rune(text.substr(at));
        if (!rune.valid) {
            out += replacement;
        } else if (controls_display(rune.value)) {
            out += ' ';
        } else {
            out += text.substr(at, rune.size);
        }
        at += rune.size;
    }
    return out;
}

bool is_slug(std::string_view text) noexcept {
    return !text.empty() && text.size() <= reason_bound && std::ranges::all_of(text, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
    });
}

}  // namespace conductor::plugin
