#include "core/lib/http/addressee.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/lib/http/url_path.hpp"

namespace conductor::http {

namespace {

constexpr std::string_view addressee_key{"conductor-id="};

}  // namespace

std::string with_addressee(std::string target, std::string_view id) {
    target += target.find('?') == std::string::npos ? '?' : '&';
    target += addressee_key;
    for (const char c : id) {
        constexpr std::string_view digits{"0123456789ABCDEF"};
        const auto byte = static_cast<unsigned char>(c);
        if (text::is_letter(c) || text::is_digit(c) || c == '-') {
            target += c;
        } else {
            target += {'%', digits[byte / 16U], digits[byte % 16U]};
        }
    }
    return target;
}

bool is_for_another(std::string_view query, std::string_view own_id) {
    if (query.empty()) return false;
    return std::ranges::any_of(text::split(query, '&'), [&](std::string_view part) {
        return part.starts_with(addressee_key) && percent_decode(part.substr(addressee_key.size())) != own_id;
    });
}

}  // namespace conductor::http
