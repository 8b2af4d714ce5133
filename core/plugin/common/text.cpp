#include "core/plugin/common/text.hpp"

#include <algorithm>
#include <functional>
#include <vector>

#include "core/lib/base/utf8.hpp"
#include "core/plugin/common/secrets.hpp"

namespace conductor::plugin {

conductor_sink BoundedText::sink() noexcept {
    return {this, &BoundedText::append};
}

std::int32_t BoundedText::append(void* self, conductor_text piece) noexcept {
    auto& buffer = *static_cast<BoundedText*>(self);
    const auto text = as_view(piece);
    if (buffer.cut_) return 0;
    const auto fitting = text::cut(text, buffer.bound_ - buffer.text_.size());
    buffer.cut_ = fitting.size() < text.size();
    try {
        buffer.text_.append(fitting);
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
    return text::printable(text);
}

bool is_slug(std::string_view text) noexcept {
    return !text.empty() && text.size() <= reason_bound && std::ranges::all_of(text, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
    });
}

}  // namespace conductor::plugin
