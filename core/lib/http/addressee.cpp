#include "core/lib/http/addressee.hpp"

#include <algorithm>

#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace {

constexpr std::string_view addressee_key{"conductor-id="};

}  // namespace

std::string with_addressee(std::string target, std::string_view id) {
    target += target.find('?') == std::string::npos ? '?' : '&';
    target += addressee_key;
    return target + text::percent_encode(id, [](unsigned char c) {
               return text::is_letter(static_cast<char>(c)) || text::is_digit(static_cast<char>(c)) || c == '-';
           });
}

bool is_for_another(std::string_view query, std::string_view own_id) {
    if (query.empty()) return false;
    return std::ranges::any_of(text::split(query, '&'), [&](std::string_view part) {
        return part.starts_with(addressee_key) &&
               text::percent_decode(part.substr(addressee_key.size())) != own_id;
    });
}

}  // namespace conductor::http
