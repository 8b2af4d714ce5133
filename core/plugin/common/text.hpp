// Handles text from plugins: limits its size, makes it printable, and masks secrets. Pure.
#pragma once

#include <conductor/plugin.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace conductor::plugin {

/// Maximum sizes in bytes.
inline constexpr std::size_t error_bound = 1024;
inline constexpr std::size_t reason_bound = 64;
inline constexpr std::size_t detail_bound = 4096;
inline constexpr std::size_t profile_bound = std::size_t{256} * 1024;
inline constexpr std::size_t payload_bound = std::size_t{32} * 1024 * 1024;

[[nodiscard]] inline conductor_text as_slice(std::string_view text) noexcept {
    return {text.data(), text.size()};
}
[[nodiscard]] inline std::string_view as_view(conductor_text text) noexcept {
    return text.data == nullptr ? std::string_view{} : std::string_view{text.data, text.size};
}
/// False if the sink truncated the text.
inline bool write_to(const conductor_sink& sink, std::string_view text) {
    return sink.append == nullptr || sink.append(sink.self, as_slice(text)) == 1;
}

/// A sink that keeps at most `bound` bytes and truncates only between UTF-8 characters. It cannot be moved,
/// because the sink points to it.
class BoundedText {
public:
    explicit BoundedText(std::size_t bound) noexcept : bound_{bound} {}
    BoundedText(const BoundedText&) = delete;
    BoundedText& operator=(const BoundedText&) = delete;

    [[nodiscard]] conductor_sink sink() noexcept;
    [[nodiscard]] const std::string& text() const noexcept { return text_; }
    [[nodiscard]] std::string take() noexcept { return std::move(text_); }
    /// True if text was truncated. A truncated result must be discarded.
    [[nodiscard]] bool cut() const noexcept { return cut_; }

private:
    static std::int32_t append(void* self, conductor_text text) noexcept;

    std::size_t bound_;
    std::string text_;
    bool cut_{false};
};

/// Replaces invalid UTF-8 by U+FFFD, control characters by a space, and each secret as mask_secret() does.
[[nodiscard]] std::string sanitize_text(std::string_view text, std::span<const std::string> secrets = {});

/// Whether `text` is a slug: [a-z0-9._-], 1 to 64 bytes.
[[nodiscard]] bool is_slug(std::string_view text) noexcept;

}  // namespace conductor::plugin
