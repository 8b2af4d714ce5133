#include "core/lib/auth/policy.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <map>

#include "core/lib/base/check.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"

namespace conductor::auth {

namespace {

constexpr std::size_t most_errors = 20;
constexpr std::string_view blanks{" \t\r"};
// What a URL's password and a header carry unescaped, without three characters: `,` separates op-batcher's
// URLs, `:` ends the user, and `$` is the sign of a variable that nobody has replaced.
constexpr std::string_view token_punctuation{"-._~!&'()*+;="};

// The words before the comment; at most four, because the fourth is already an error.
std::vector<std::string_view> words_of(std::string_view line) {
    std::vector<std::string_view> words;
    for (line = text::trim(line, blanks); !line.empty() && line.front() != '#' && words.size() < 4;) {
        words.push_back(line.substr(0, line.find_first_of(blanks)));
        line = text::trim(line.substr(words.back().size()), blanks);
    }
    return words;
}

bool fits_token(char c) {
    return text::is_letter(c) || text::is_digit(c) || token_punctuation.find(c) != std::string_view::npos;
}

// An error quotes no word, because on a line with the wrong order any word may be the token.
Result<Credential, ErrorText> read_line(const std::vector<std::string_view>& words) {
    if (words.size() != 3)
        return ErrorText{
            text::concat(words.size() < 3 ? "a word is missing" : "too many words", "; write NAME ROLE TOKEN")};
    const auto name = words[0];
    const auto token = words[2];
    if (name.size() > longest_name || !std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; }))
        return ErrorText{"the name must be at most " + std::to_string(longest_name) +
                         " printable ASCII characters"};
    const auto role = role_named(words[1]);
    if (!role) return ErrorText{"the second word must be a role: " + any_role.text()};
    const std::string_view cure{"; `openssl rand -hex 32` makes a token"};
    if (token.size() < shortest_token)
        return ErrorText{
            text::concat("the token is shorter than ", std::to_string(shortest_token), " characters", cure)};
    if (token.size() > longest_token)
        return ErrorText{
            text::concat("the token is longer than ", std::to_string(longest_token), " characters", cure)};
    if (!std::ranges::all_of(token, fits_token))
        return ErrorText{text::concat("the token must fit into a URL: use only letters, digits and ",
                                      token_punctuation, cure)};
    return Credential{std::string{name}, *role, std::string{token}, digest_of(token)};
}

}  // namespace

Digest digest_of(std::string_view token) {
    Digest digest{};
    const int done = ::EVP_Digest(token.data(), token.size(), digest.data(), nullptr, ::EVP_sha256(), nullptr);
    CONDUCTOR_CHECK(done == 1);
    return digest;
}

Result<std::vector<Credential>, std::vector<std::string>> read_credentials(std::string_view text,
                                                                           const std::string& path) {
    const auto as_text = text::as_text(text);
    text = text::without_byte_order_mark(text);

    std::vector<Credential> credentials;
    std::vector<std::string> errors;
    std::map<std::string_view, std::size_t> line_of_token;
    for (std::size_t number = 1; !text.empty() && errors.size() < most_errors; ++number) {
        // A lone carriage return ends a line too. Otherwise a comment would hide the lines after it.
        const auto line = text.substr(0, text.find_first_of("\r\n"));
        text.remove_prefix(line.size());
        text.remove_prefix(std::min<std::size_t>(text.starts_with("\r\n") ? 2 : 1, text.size()));
        const auto words = words_of(line);
        if (words.empty()) continue;
        const auto fail = [&](const std::string& why) {
            errors.push_back(text::concat(path, ":", std::to_string(number), ": ", why));
        };
        if (credentials.size() == most_credentials) {
            fail("more than " + std::to_string(most_credentials) + " credentials");
            break;
        }
        auto credential = read_line(words);
        if (!credential) {
            fail(credential.error().text);
        } else if (const auto [first, is_new] = line_of_token.emplace(words[2], number); !is_new) {
            fail("line " + std::to_string(first->second) + " has the same token; each line needs its own");
        } else {
            credentials.push_back(std::move(*credential));
        }
    }
    // A comment in another encoding does no harm, so the encoding counts only as the cause of an error.
    if (!errors.empty() && !as_text) errors.insert(errors.begin(), path + ":" + as_text.error().text);
    if (!errors.empty()) return errors;
    return credentials;
}

std::string first_token(const std::vector<Credential>& credentials, Role role) {
    const auto found = std::ranges::find(credentials, role, &Credential::role);
    return found == credentials.end() ? std::string{} : found->token;
}

}  // namespace conductor::auth
