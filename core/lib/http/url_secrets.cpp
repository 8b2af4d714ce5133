#include "core/lib/http/url_secrets.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <vector>

#include "core/lib/auth/base64.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::http {
namespace {

constexpr std::size_t shortest_secret = 4;
constexpr std::size_t shortest_secret_part = 6;
constexpr std::size_t longest_word = 11;

bool is_lower_case(char c) {
    return c >= 'a' && c <= 'z';
}

bool is_ordinary_word(std::string_view part) {
    return part.size() <= longest_word && std::ranges::all_of(part, is_lower_case);
}

// `sequencer-1`: a path often names the member, and so do the errors of a conductor.
bool is_ordinary_name(std::string_view part) {
    return std::ranges::all_of(text::split(part, '-'), [](std::string_view word) {
        return is_ordinary_word(word) || (word.size() <= 2 && std::ranges::all_of(word, text::is_digit));
    });
}

class UrlSecrets {
public:
    explicit UrlSecrets(const Url& url) {
        // The addressee is ours, and is no secret.
        const auto target = std::string_view{url.target}.substr(0, url.target.find("conductor-id="));
        const auto mark = std::min(target.find('?'), target.size());
        for (const auto part : {target.substr(0, mark), text::trim(target.substr(mark), "?&")}) {
            add(part);
            add(text::percent_decode(part).value_or(""));
        }
        const auto token = std::string_view{url.authorization}.substr(url.authorization.find(' ') + 1);
        add(token);
        if (url.authorization.starts_with("Basic ")) {
            const auto credentials = auth::from_base64(token).value_or("");
            const auto colon = std::min(credentials.find(':'), credentials.size());
            add(credentials);
            add(credentials.substr(0, colon));
            if (colon < credentials.size()) add(credentials.substr(colon + 1));
        }
        std::ranges::sort(all_, std::ranges::greater{}, [](const std::string& s) { return s.size(); });
    }

    [[nodiscard]] const std::vector<std::string>& longest_first() const { return all_; }

private:
    void add(std::string_view secret) {
        if (secret.size() >= shortest_secret && !is_ordinary_word(secret)) all_.emplace_back(secret);
        add_parts(secret, [](char c) { return c == '/' || c == '&' || c == '='; });
        add_parts(secret, [](char c) { return !text::is_letter(c) && !text::is_digit(c); });
    }

    void add_parts(std::string_view secret, bool (*separates)(char)) {
        while (!secret.empty()) {
            const std::string_view part{secret.begin(), std::ranges::find_if(secret, separates)};
            if (part.size() >= shortest_secret_part && !is_ordinary_name(part)) all_.emplace_back(part);
            secret.remove_prefix(std::min(part.size() + 1, secret.size()));
        }
    }

    std::vector<std::string> all_;
};

std::string with_mask_for(std::string_view secret, std::string_view rest) {
    // A short secret such as `1234` can be a part of a block hash by chance, and callers read those.
    constexpr std::string_view hex = "0123456789abcdefABCDEF";
    constexpr std::size_t hash_length = 66;
    const bool like_hash =
        secret.size() <= longest_word && secret.find_first_not_of(hex) == std::string_view::npos;
    std::string out;
    for (auto at = rest.find(secret); at != std::string_view::npos; at = rest.find(secret)) {
        out.append(rest.substr(0, at));
        const auto before = std::string_view{out}.substr(out.size() - std::min(out.size(), hash_length));
        out.append(like_hash && before.substr(0, before.find_last_not_of(hex) + 1).ends_with("0x") ? secret
                                                                                                   : url_mask);
        rest.remove_prefix(at + secret.size());
    }
    // An error that ends with a quotation may have cut the secret.
    for (auto kept = std::min(secret.size(), rest.size()); rest.ends_with('"') && kept >= shortest_secret;
         --kept)
        if (rest.substr(0, rest.size() - 1).ends_with(secret.substr(0, kept)))
            return text::concat(out, rest.substr(0, rest.size() - 1 - kept), url_mask, "\"");
    return out.append(rest);
}

}  // namespace

std::string without_secrets(std::string text, const Url& url) {
    const UrlSecrets secrets{url};
    for (const auto& secret : secrets.longest_first()) text = with_mask_for(secret, text);
    return text;
}

}  // namespace conductor::http
