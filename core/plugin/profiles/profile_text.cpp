#include "core/plugin/profiles/profile_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <vector>

#include "core/config/go_values.hpp"
#include "core/config/options.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/config/tables.hpp"
#include "core/config/toml.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::plugin {
namespace {

using Names = std::vector<std::string>;

// The other facts are the numbers of rollup.json.
constexpr std::array text_facts{"name", "display_name", "superchain", "data_availability", "genesis_l2_hash"};

ErrorText at(const config::Place& place, const std::string& problem) {
    return {config::to_string(place) + ": " + problem};
}

std::optional<std::string> text_of(const config::TomlNode& node) {
    if (const auto* text = node.as<std::string>()) return *text;
    if (const auto* number = node.as<std::int64_t>()) return std::to_string(*number);
    if (const auto* flag = node.as<bool>()) return *flag ? "true" : "false";
    const auto* items = node.as<config::TomlArray>();
    if (items == nullptr) return std::nullopt;
    Names texts;
    for (const auto& item : *items) {
        const auto* one = item.as<std::string>();
        if (one == nullptr || one->find(',') != std::string::npos) return std::nullopt;
        texts.push_back(*one);
    }
    return text::join(texts, ",");
}

// Unknown facts are allowed as notes. A near miss of a known name is rejected, because the typo would silently
// disable a comparison.
Result<void, ErrorText> check_fact(const std::string& name, const config::TomlEntry& entry) {
    const bool is_number = entry.node.as<std::int64_t>() != nullptr;
    const bool is_text = std::ranges::count(text_facts, name) != 0;
    const bool number =
        name.starts_with(config::fork_prefix) ||
        (!is_text && std::ranges::count(config::rollup_keys, name, &config::RollupKey::fact) != 0);
    if (number && !is_number)
        return at(entry.node.place, (config::fact_of_rollup_key(entry.key) == name ? entry.key : name) +
                                        " is " + std::string{entry.node.kind()} +
                                        ", and must be a whole number");
    if (entry.node.as<config::TomlArray>() != nullptr)
        return at(entry.node.place, name + " is an array, which no fact takes");
    if (number || is_text) return {};
    Names known;
    for (const auto& key : config::rollup_keys) known.emplace_back(key.fact);
    known.insert(known.end(), text_facts.begin(), text_facts.end());
    known.emplace_back(config::chain_id_key.path);  // or its misspellings would lead to the id of L1
    if (const auto hint = config::suggestion(name, known); !hint.empty())
        return at(entry.key_place, "there is no fact \"" + name + "\"" + hint);
    return {};
}

Result<void, ErrorText> check_policy(const std::string& name, const config::TomlEntry& entry) {
    // These options decide which code may run, and they have already chosen the providers of this profile.
    if (name.starts_with("plugins."))
        return at(entry.key_place,
                  "a profile cannot set " + name + "; set it in the configuration of conductord");
    const auto* option = config::find_option(name);
    if (option == nullptr) {
        Names names;
        for (const auto& known : config::options()) names.emplace_back(known.name);
        return at(entry.key_place, "there is no option \"" + name + "\"" + config::suggestion(name, names));
    }
    if (entry.node.as<config::TomlArray>() != nullptr && option->type != config::Type::list)
        return at(entry.node.place, name + " is an array, but takes one value");
    const auto value = config::parse_value(*option, *text_of(entry.node));
    if (!value) return at(entry.node.place, name + ": " + value.error().reason);
    return {};
}

/// Checks each value of `table`, and stores it in `out` under its full dotted name.
Result<void, ErrorText> flatten(const config::TomlTable& table, const std::string& prefix,
                                decltype(check_fact)& check, config::Profile& out) {
    for (const auto& entry : table.entries) {
        const auto name =
            &check == &check_fact ? config::fact_of_rollup_key(prefix + entry.key) : prefix + entry.key;
        if (name != prefix + entry.key && out.contains(name)) continue;  // our own spelling counts
        if (const auto* inner = entry.node.as<config::TomlTable>()) {
            if (auto flat = flatten(*inner, name + ".", check, out); !flat) return flat;
        } else if (const auto text = text_of(entry.node)) {
            if (auto valid = check(name, entry); !valid) return valid;
            out[name] = *text;
        } else if (const auto* seconds = entry.node.as<double>();
                   seconds != nullptr && name == "block_time_s" && &check == &check_fact) {
            if (!(*seconds >= 0.001 && *seconds <= 86'400))
                return at(entry.node.place, name + " must be between 0.001 and 86400");
            std::array<char, 32> digits{};
            out[name].assign(
                digits.data(),
                std::to_chars(digits.begin(), digits.end(), *seconds, std::chars_format::fixed).ptr);
        } else if (entry.node.as<config::TomlArray>() != nullptr) {
            return at(entry.node.place, name + " is an array, whose items must be strings without commas");
        } else {
            return at(entry.node.place,
                      name + " is " + std::string{entry.node.kind()} + ", which no option takes");
        }
    }
    return {};
}

}  // namespace

Result<ProfileContent, ErrorText> read_profile_text(std::string_view text, const std::string& file) {
    const auto table = config::parse_toml(text, file);
    if (!table) return table.error();
    ProfileContent out;
    for (const auto& entry : table->entries) {
        const bool facts = entry.key == "facts";
        if (!facts && entry.key != "policy")
            return at(entry.key_place,
                      "\"" + entry.key + "\" is not part of a profile, which has [facts] and [policy]");
        const auto* inner = entry.node.as<config::TomlTable>();
        if (inner == nullptr) return at(entry.node.place, entry.key + " is not a table");
        const auto read =
            facts ? flatten(*inner, "", check_fact, out.facts) : flatten(*inner, "", check_policy, out.policy);
        if (!read) return read.error();
    }
    return out;
}

}  // namespace conductor::plugin
