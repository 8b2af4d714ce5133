#include "core/plugin/common/secrets.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "core/lib/auth/base64.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::plugin {
namespace {

constexpr std::string_view secret_mask = "***";
constexpr std::size_t shortest_secret_prefix = 4;
constexpr std::size_t shortest_base64 = 8;  // a shorter one would match ordinary words

std::string hex_digits(std::uint32_t value, int count) {
    std::string out;
    for (int shift = 4 * (count - 1); shift >= 0; shift -= 4) out += "0123456789abcdef"[(value >> shift) & 15U];
    return out;
}

/// The escapes of one character, in lower case. Clients differ in which characters they escape.
std::vector<std::string> escapes_of(std::string_view character) {
    std::vector<std::string> out{"", "", ""};
    for (const auto byte : character) {
        const auto digits = hex_digits(static_cast<unsigned char>(byte), 2);
        out[0] += "%" + digits;
        out[1] += "%25" + digits;  // a URL within a URL
        out[2] += "\\x" + digits;
    }
    const std::uint32_t code = first_rune(character).value;
    const auto unit = [](std::uint32_t value) { return "\\u" + hex_digits(value, 4); };
    const auto beyond = code - 0x10000;
    out.push_back(code < 0x10000 ? unit(code)
                                 : unit(0xd800 + (beyond >> 10U)) + unit(0xdc00 + (beyond & 1023U)));
    constexpr std::string_view escaped = "\"\\/'\n\r\t", letters = "\"\\/'nrt";
    if (const auto at = escaped.find(character.front()); at != escaped.npos) out.push_back({'\\', letters[at]});
    if (character == " ") out.emplace_back("+");
    if (character == "+") out.emplace_back(" ");  // a server has decoded the query, and quotes it
    return out;
}

/// The length of the secret's longest spelling at the beginning of `text`, or 0.
std::size_t spelled_length(std::string_view text, std::string_view secret) {
    std::set<std::size_t> ends{0};  // a secret with % or \ can be read in several ways
    for (std::size_t matched = 0; matched < secret.size() && !ends.empty();) {
        const auto character = secret.substr(matched, first_rune(secret.substr(matched)).size);
        std::set<std::size_t> next;
        for (const auto end : ends) {
            const auto rest = text.substr(end);
            const bool may_be_cut = matched >= shortest_secret_prefix;
            if (may_be_cut && character.starts_with(rest)) return text.size();
            if (rest.starts_with(character)) next.insert(end + character.size());
            if (rest.find_first_of("%\\+ ") != 0) continue;
            for (const auto& escape : escapes_of(character)) {
                const auto written = text::lower(rest.substr(0, escape.size()));
                if (written == escape)
                    next.insert(end + escape.size());
                else if (may_be_cut && escape.starts_with(written))
                    return text.size();
            }
        }
        ends = std::move(next);
        matched += character.size();
    }
    return ends.empty() ? 0 : *ends.rbegin();
}

void mask_spellings(std::string& text, std::string_view secret) {
    // The core thread looks for many secrets in each text, so most places must be ruled out cheaply.
    const auto escapes = escapes_of(secret.substr(0, first_rune(secret).size));
    const auto may_begin = [&](std::string_view rest) {
        return rest.front() == secret.front() ||
               std::ranges::any_of(escapes, [rest](const std::string& escape) {
                   return text::lower(rest.substr(0, escape.size())) == escape;
               });
    };
    std::string first{secret.front()};
    for (const auto& escape : escapes) first += escape.front();
    for (auto at = text.find_first_of(first); at != text.npos; at = text.find_first_of(first, at)) {
        const auto rest = std::string_view{text}.substr(at);
        const auto length = may_begin(rest) ? spelled_length(rest, secret) : 0;
        if (length != 0) text.replace(at, length, secret_mask);
        at += length != 0 ? secret_mask.size() : 1;
    }
}

}  // namespace

void mask_secret(std::string& text, std::string_view secret) {
    if (secret.empty()) return;
    mask_spellings(text, secret);
    // Base64 encodes groups of three bytes, and the secret may begin at any place of a group. The digits that
    // it shares with its neighbours are unknown.
    for (std::size_t before = 0; before < 3; ++before) {
        const auto first = (8 * before + 5) / 6, end = 8 * (before + secret.size()) / 6;
        if (end < first + shortest_base64) continue;
        mask_spellings(text,
                       auth::to_base64(std::string(before, ' ').append(secret)).substr(first, end - first));
    }
}

std::string with_masked_urls(std::string_view text) {
    constexpr std::string_view separator = "://";
    constexpr std::string_view ends = " \"<>\xe2";  // the last byte begins a typographic quotation mark
    std::string out;
    for (auto at = text.find(separator); at != text.npos; at = text.find(separator)) {
        out += text.substr(0, at);
        auto url = text.substr(at, text.find_first_of(ends, at) - at);
        const std::string_view punctuation = url.find('[') == url.npos ? ".,:;!'`)]\\" : ".,:;!'`)\\";
        url = url.substr(0, url.find_last_not_of(punctuation) + 1);
        out += masked_urls(url);
        text.remove_prefix(at + url.size());
    }
    return out.append(text);
}

}  // namespace conductor::plugin
