#include "core/plugin/loading/secret_values.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

#include "core/config/load.hpp"
#include "core/config/options.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/percent.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"
#include "core/lib/base/url.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

using Secrets = std::vector<std::string>;
constexpr auto nowhere = std::string_view::npos;

constexpr std::size_t shortest_named_secret = 4;
constexpr std::size_t shortest_part = 6;
constexpr std::size_t shortest_unnamed_secret = 8;
constexpr std::size_t longest_word = 11;
constexpr std::size_t longest_known_word = 16;  ///< in a sentence or a host name
constexpr std::size_t shortest_passphrase = 20;
constexpr std::size_t file_limit = std::size_t{64} * 1024;

constexpr std::string_view decimal_digits = "0123456789";
constexpr std::string_view lower_case = "abcdefghijklmnopqrstuvwxyz";
constexpr std::string_view upper_case = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::string_view spaces = " \t\r\n";

bool consists_of(std::string_view value, std::string_view characters) {
    return value.find_first_not_of(characters) == nowhere;
}

template <class Separates>
std::vector<std::string_view> parts_of(std::string_view value, Separates separates) {
    std::vector<std::string_view> parts;
    while (!value.empty()) {
        const std::string_view part{value.begin(), std::ranges::find_if(value, separates)};
        if (!part.empty()) parts.push_back(part);
        value.remove_prefix(std::min(part.size() + 1, value.size()));
    }
    return parts;
}

std::vector<std::string_view> split_at(std::string_view value, std::string_view separators) {
    return parts_of(value, [separators](char c) { return separators.find(c) != nowhere; });
}

std::vector<std::string_view> words_of(std::string_view value) {
    return parts_of(value, [](char c) { return !text::is_letter(c) && !text::is_digit(c); });
}

// ---- what is harmless

bool is_lower_case_word(std::string_view word) {
    return word.size() <= longest_word && consists_of(word, lower_case);
}

/// `sequencer-1`, `eth`
bool is_lower_case_name(std::string_view name) {
    return std::ranges::all_of(text::split(name, '-'), [](std::string_view word) {
        return is_lower_case_word(word) || (word.size() <= 2 && consists_of(word, decimal_digits));
    });
}

bool has_form_of_word(std::string_view word, std::size_t longest) {
    return !word.empty() && word.size() <= longest && text::is_letter(word.front()) &&
           (consists_of(word.substr(1), lower_case) || consists_of(word, upper_case));
}

/// `mainnet`, `Berlin`, `WARNING`, `8545`, `ext4`, `500ms`
bool is_ordinary_word(std::string_view word) {
    if (word.size() <= 3 || (word.size() <= longest_word && consists_of(word, decimal_digits))) return true;
    return has_form_of_word(word.size() <= 5 ? text::trim(word, decimal_digits) : word, longest_word);
}

// A key in base64 or the path of a URL may begin with a slash too.
bool is_local_path(std::string_view value) {
    const auto top = value.substr(0, value.find_first_of("/:", 1));
    std::error_code absent;
    return top.size() > 1 && top.front() == '/' && std::filesystem::exists(top, absent);
}

bool is_host_name(std::string_view value) {
    return value.find('.') != nowhere && std::ranges::all_of(words_of(value), [](std::string_view word) {
               return word.size() <= longest_known_word &&
                      consists_of(text::trim(word, decimal_digits), lower_case);
           });
}

bool is_account(std::string_view value) {
    return value.size() == 42 && value.starts_with("0x");
}

/// A namespace, `_`, and words in camel case. A random key has digits, or capitals in a row.
bool is_rpc_method(std::string_view value) {
    const auto parts = text::split(value, '_');
    if (parts.size() != 2 || !is_lower_case_word(parts[0])) return false;
    const auto words = split_at(parts[1], upper_case);
    const auto capitals = std::ranges::count_if(parts[1], [](char c) { return upper_case.find(c) != nowhere; });
    return std::ssize(words) == capitals + 1 && std::ranges::all_of(words, is_lower_case_word);
}

bool is_harmless(std::string_view value) {
    if (value.size() < shortest_unnamed_secret || consists_of(value, decimal_digits) || is_host_name(value) ||
        is_account(value) || is_rpc_method(value))
        return true;
    const bool passphrase = value.size() >= shortest_passphrase && value.find_first_of("/.,:") == nowhere;
    return !passphrase && std::ranges::all_of(words_of(value), is_ordinary_word);
}

/// `API_KEY`, `--password`, `X-Auth-Token:`, `Bearer`
bool names_secret(std::string_view name) {
    const auto lower = text::lower(text::trim(name, ":"));
    return std::ranges::any_of(
        std::array{"key", "token", "secret", "pass", "password", "passwd", "passphrase", "pw", "pwd", "pin",
                   "auth", "authorization", "bearer", "credential", "credentials", "cookie", "jwt", "mnemonic"},
        [&lower](const char* end) { return lower.ends_with(end); });
}

/// As in `curl -u USER:PASSWORD`.
bool names_user(std::string_view name) {
    return name == "-u" || name.ends_with("user");
}

// ---- what is added

void add_once(Secrets& secrets, std::string_view secret) {
    if (!secret.empty() && std::ranges::find(secrets, secret) == secrets.end()) secrets.emplace_back(secret);
}

void add_with_words(Secrets& secrets, std::string_view secret) {
    add_once(secrets, secret);
    // No text is longer, and each further word costs time in each text.
    for (const auto word : words_of(secret.substr(0, detail_bound)))
        if (word.size() >= shortest_part && !is_ordinary_word(word)) add_once(secrets, word);
}

/// False if this piece of a URL has only ordinary names.
bool add_keys(Secrets& secrets, std::string_view piece) {
    auto parts = split_at(piece, "/&=#");
    std::erase_if(parts, [](auto part) { return part.size() < shortest_part || is_lower_case_name(part); });
    for (const auto part : parts) add_with_words(secrets, part);
    return !parts.empty();
}

// Only the decoded form is added, because mask_secret() finds the escaped one too.
void add_url(Secrets& secrets, std::string_view written) {
    const auto url = parse_url(written);
    if (url.fault == UrlFault::ambiguous) return add_with_words(secrets, written.substr(url.scheme.size() + 3));
    const auto user_info = text::percent_decode_leniently(url.user_info.value_or(""));
    const auto path = text::percent_decode_leniently(url.path),
               query = text::percent_decode_leniently(url.query.value_or(""));
    const auto colon = std::min(user_info.find(':'), user_info.size());
    const auto password = user_info.substr(std::min(colon + 1, user_info.size()));
    if (password.size() >= shortest_named_secret) add_with_words(secrets, password);
    if (!password.empty() && (password.size() < shortest_part || is_lower_case_word(password)))
        add_once(secrets, user_info);
    add_keys(secrets, user_info.substr(0, colon));
    add_keys(secrets, url.fragment);
    // A key that is an ordinary word is masked only beside its neighbours. `/health` is no key.
    if (!add_keys(secrets, path) && split_at(path, "/").size() > 1 && path.size() > longest_word)
        add_once(secrets, path.substr(1));
    if (!add_keys(secrets, query) && query.size() >= shortest_unnamed_secret) add_once(secrets, query);
    for (const auto pair : split_at(query, "&"))
        if (const auto equals = pair.find('='); equals != nowhere && names_secret(pair.substr(0, equals)) &&
                                                pair.size() > equals + shortest_named_secret)
            add_once(secrets, pair.substr(equals + 1));
}

void add_urls(Secrets& secrets, std::string_view value) {
    for (const auto word : split_at(value, spaces))
        for (const auto url : split_before_urls(text::trim(word, "\"'")))
            if (url.find("://") != nowhere) add_url(secrets, url);
}

/// The position of the `=` in `NAME=value` or `--name=value`. A key in base64 may end with that sign too.
std::size_t end_of_name(std::string_view argument) {
    const auto equals = argument.find('=');
    if (equals == nowhere || consists_of(argument.substr(equals), "=")) return nowhere;
    return argument.substr(0, equals).find_first_of(" \t\r\n:/?") == nowhere ? equals : nowhere;
}

/// `name` is what precedes the value in a program's arguments or variables.
void add_value(Secrets& secrets, std::string_view name, std::string_view value) {
    const bool one_word = value.find_first_of(spaces) == nowhere;
    if (const auto equals = end_of_name(value); equals != nowhere && name.empty())
        return add_value(secrets, value.substr(0, equals), value.substr(equals + 1));
    if (one_word && value.find("://") != nowhere) return add_urls(secrets, value);
    if (one_word && (is_local_path(value) || value == "true" || value == "false")) return;
    if (names_secret(name) && value.size() >= shortest_named_secret) add_with_words(secrets, value);
    if (const auto colon = value.find(':'); colon != nowhere && names_user(name))
        add_value(secrets, "password", value.substr(colon + 1));
    if (one_word && !is_harmless(value)) add_with_words(secrets, value);
}

/// An argument with spaces may be a header, a sentence or the command line of a shell. Its words are added too.
void add_arguments(Secrets& secrets, const std::vector<std::string_view>& arguments, bool are_words = false) {
    std::string_view name;
    for (const auto argument : arguments) {
        const auto lower = text::lower(argument);
        if (names_secret(name) && (lower == "bearer" || lower == "basic")) continue;
        const bool is_flag = argument.starts_with('-') && is_lower_case_name(argument);
        const bool is_variable = are_words && argument.starts_with('$');
        const bool is_prose = are_words && has_form_of_word(text::trim(argument, ".,:!?"), longest_known_word);
        if (!is_flag && !is_variable && !is_prose) add_value(secrets, {}, argument);
        if (!is_flag && !is_variable && (names_secret(name) || names_user(name)))
            add_value(secrets, name, argument);
        name = is_flag || argument.ends_with(':') || lower == "bearer" ? argument : std::string_view{};
        if (are_words || argument.find_first_of(spaces) == nowhere) continue;
        auto words = split_at(argument, spaces);
        for (auto& word : words) word = text::trim(word, "\"'`;()<>");
        add_arguments(secrets, words, true);
    }
}

// A pipe is not read, because its content would be missing afterwards.
std::string content_of(const std::string& file) {
    std::error_code absent;
    if (!std::filesystem::is_regular_file(file, absent)) return {};
    const auto bytes = config::disk_files().read(file);
    return bytes ? std::string{text::trim(text::without_byte_order_mark(bytes->text).substr(0, file_limit))}
                 : "";
}

std::span<const config::TomlNode> items_of(const config::TomlNode& node) {
    const auto* list = node.as<config::TomlArray>();
    return list != nullptr ? std::span<const config::TomlNode>{*list} : std::span{&node, 1};
}

void add_instance(Secrets& secrets, const config::PluginInstance& instance,
                  const config::Environment& variables) {
    for (const auto& option : instance.options.entries) {
        add_secrets_of_option(secrets, option);
        for (const auto& item : items_of(option.node)) {
            const auto* table = item.as<config::TomlTable>();
            if (table == nullptr || table->entries.size() != 1) continue;
            const auto& source = table->entries.front();
            const auto* name = source.node.as<std::string>();
            if (name == nullptr) continue;
            if (source.key == "file") add_secret(secrets, content_of(*name));
            if (source.key == "env" && variables.contains(*name)) add_secret(secrets, variables.at(*name));
        }
    }
}

}  // namespace

void add_secret(Secrets& secrets, std::string_view value) {
    if (value.find("://") == nowhere) return add_with_words(secrets, value);
    add_once(secrets, value);
    add_urls(secrets, value);
}

// A plugin declares its secrets, but it cannot know which arguments and variables of a program are secret.
void add_secrets_of_option(Secrets& secrets, const config::TomlEntry& option) {
    std::vector<std::string_view> values;
    for (const auto& item : items_of(option.node))
        if (const auto* value = item.as<std::string>()) values.emplace_back(*value);
    if (option.key == "command" || option.key == "environment") return add_arguments(secrets, values);
    for (const auto value : values) add_urls(secrets, value);
}

// Secrets are masked in the driver's texts too, and the daemon recognises a node's errors by their words.
bool is_maskable(std::string_view secret) {
    return secret.size() >= shortest_named_secret && !is_lower_case_word(secret);
}

Secrets configured_secrets(const config::Settings& settings, const config::Environment& variables) {
    Secrets secrets;
    for (const auto& option : config::options())
        add_urls(secrets, config::write_value(option, settings.values.value(option.name)));
    const auto credentials = content_of(settings.values.text("auth.file"));
    for (const auto line : text::split(credentials, '\n'))
        if (const auto words = split_at(line, spaces); words.size() >= 3 && !words.front().starts_with('#'))
            add_secret(secrets, words[2]);
    const auto add_server = [&secrets](const auto& server) {
        add_urls(secrets, server.url);
        const auto token = content_of(server.token_file);
        add_secret(secrets, text::trim(std::string_view{token}.substr(0, token.find('\n'))));
    };
    const auto& tables = settings.plugins;
    std::ranges::for_each(settings.peers.rpc, add_server);
    std::ranges::for_each(tables.endpoints, add_server);
    for (const auto* list : {&tables.health, &tables.observers, &tables.profiles})
        for (const auto& instance : *list) add_instance(secrets, instance, variables);
    if (tables.driver) add_instance(secrets, *tables.driver, variables);
    if (tables.transfer) add_instance(secrets, *tables.transfer, variables);
    std::erase_if(secrets, std::not_fn(is_maskable));
    return secrets;
}

}  // namespace conductor::plugin
