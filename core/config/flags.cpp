#include "core/config/flags.hpp"

#include <algorithm>

#include "core/base/go_text.hpp"
#include "core/base/text.hpp"
#include "core/config/raw_value.hpp"

namespace conductor::config {
namespace {

void add_flag(std::vector<Assignment>& given, const Option& option, Value value) {
    const auto before = std::ranges::find(given, &option, &Assignment::option);
    if (before != given.end()) {
        if (auto* list = std::get_if<std::vector<std::string>>(&value)) {
            const auto& earlier = std::get<std::vector<std::string>>(before->value);
            list->insert(list->begin(), earlier.begin(), earlier.end());
        }
        given.erase(before);
    }
    given.push_back({&option, std::move(value), Source::flag, "--" + std::string{option.name}});
}

// Removes one flag and its value from `words`. Returns the error, if any.
std::optional<std::string> take_flag(std::span<const std::string>& words, Flags& out) {
    // --help and --version are not in the option table, because only the command line can set them.
    static constexpr Option plain_switch{"", Type::boolean, "false", ""};
    const auto& word = words.front();
    words = words.subspan(1);
    const auto equals = word.find('=');
    const auto name = word.substr(0, equals).substr(word[1] == '-' ? 2 : 1);
    if (name.empty() || name.front() == '-') return "bad flag syntax: " + word;
    const bool help = name == "help" || name == "h";
    const auto* option = help || name == "version" || name == "v" ? &plain_switch : find_option(name);
    if (option == nullptr) return "flag provided but not defined: -" + name;

    const bool boolean = option->type == Type::boolean;
    std::string written = equals == std::string::npos ? "true" : word.substr(equals + 1);
    if (equals == std::string::npos && !boolean) {
        if (words.empty()) return "flag needs an argument: -" + name;
        written = words.front();
        words = words.subspan(1);
    }
    auto value = parse_value(*option, check_raw_value(*option, "--" + name, written, out.malformed));
    if (!value && boolean)
        return "invalid boolean value " + go_quote(written) + " for -" + name + ": parse error";
    if (!value) return "invalid value " + go_quote(written) + " for flag -" + name + ": " + value.error().brief;
    if (option == &plain_switch)
        (help ? out.help : out.version) = std::get<bool>(*value);
    else
        add_flag(out.given, *option, std::move(*value));
    return std::nullopt;
}

bool is_flag(const std::string& word) {
    return word.size() > 1 && word.front() == '-' && word != "--";
}

std::string stray_message(const std::string& word, const Flags& flags) {
    auto out = "unexpected argument " + quoted_value(word);
    const auto* last = flags.given.empty() ? nullptr : &flags.given.back();
    if (last != nullptr) out += " after " + last->origin;
    out += flags.flags_ignored ? ": all flags after it are ignored" : ": it is ignored";
    if (last == nullptr) return out;
    if (last->option->type == Type::boolean && parse_bool(word)) out += "; write " + last->origin + "=" + word;
    if (last->option->name.starts_with("consensus.ad"))
        out += "; give one address (`hostname -i` may print several)";
    return out;
}

}  // namespace

Flags parse_flags(std::span<const std::string> words) {
    Flags out;
    while (!out.problem && !words.empty() && is_flag(words.front())) out.problem = take_flag(words, out);
    if (words.empty() || (words.size() == 1 && words.front() == "--")) return out;
    out.help = out.help || words.front() == "help" || words.front() == "h";
    out.flags_ignored = std::ranges::any_of(words, is_flag);
    out.stray = stray_message(words.front(), out);
    // A command that was meant as a check must never start the daemon.
    for (const auto& word : words)
        if (const auto flag = text::trim(word, "-"); flag == "check-config" || flag == "check-config=true")
            add_flag(out.given, *find_option("check-config"), Value{true});
    return out;
}

}  // namespace conductor::config
